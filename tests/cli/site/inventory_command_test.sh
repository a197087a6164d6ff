#!/usr/bin/env bash
# `opshost inventory`: the settings of each host with their sources, and its variables without secrets.
# opshost: not portable
# shellcheck disable=SC2016  # Ansible's and ssh's own syntax
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
unset OPSHOST_SSH_TRANSPORT
field() { jq -c "$1" "$TMPDIR/stdout"; }

run inventory
exits 1 "without an inventory"
says <<'END'
opshost: no inventory was given; name it with -i FILE, or with `inventory` in opshost.toml
`opshost inventory --help` shows the usage.
END

# --- an inventory file and ssh_config

mkdir -p "$HOME/.ssh" plain/host_vars
printf '%s\n' 'Host db1' '  HostName 10.0.1.1' '  Port 2200' '  IdentityFile /keys/db' '  ProxyJump ops@gate:2022' \
  'Host *' '  User fallback' >"$HOME/.ssh/config"
chmod 600 "$HOME/.ssh/config"
cd plain
cat >hosts.ini <<'END'
gw address=192.0.2.1 password=env:GW_LOGIN
db1 mysql_via=ssh mysql_port=3307 ssh_as_user=mysql
cloud ansible_ssh_common_args='-p 2022 -o ProxyCommand="tunnel %h --token=hunter2-proxy"' ssh_transport=openssh
[web]
web[1:2]
[web:vars]
via=gw
END
for i in 1 2; do printf 'address: 10.0.0.%s\nuser: deploy\n' "$i" >"host_vars/web$i.yml"; done
run inventory -i hosts.ini
exits 0 "hosts of an inventory file"
says_nothing
prints "$(cat <<'END'
gw
  address    192.0.2.1     hosts.ini:1
  port       22            default
  user       fallback      ~/.ssh/config:7
  password   env:GW_LOGIN  hosts.ini:1
  transport  libssh2       default

db1
  address      10.0.1.1       ~/.ssh/config:2
  port         2200           ~/.ssh/config:3
  user         fallback       ~/.ssh/config:7
  key          /keys/db       ~/.ssh/config:4
  jump host    ops@gate:2022  ~/.ssh/config:5
  transport    libssh2        default
  sudo user    mysql          hosts.ini:2
  sudo method  sudo           default
  mysql_via    ssh            hosts.ini:2
  mysql_port   3307           hosts.ini:2

cloud
  address    cloud                          its name
  port       2022                           hosts.ini:3
  user       fallback                       ~/.ssh/config:7
  key        the agent's keys, ~/.ssh/id_*  default
  proxy      tunnel %h --token=***          hosts.ini:3
  transport  openssh                        hosts.ini:3

2 hosts with the same settings
  port       22                             default
  user       deploy                         host_vars/*.yml
  key        the agent's keys, ~/.ssh/id_*  default
  jump host  gw                             hosts.ini:7
  transport  libssh2                        default

  HOST  ADDRESS   FROM
  web1  10.0.0.1  host_vars/web1.yml:1
  web2  10.0.0.2  host_vars/web2.yml:1
END
)"
run inventory -i hosts.ini --json --limit '!web1' @web db1
same "HOSTS and --limit select" '["db1","web2"]' "$(field 'map(.name)')"
same "a setting as JSON" '{"value":"deploy","source":"host_vars/web2.yml","line":2}' "$(field '.[1].settings.user')"
run inventory -i hosts.ini wep1
exits 1 "an unknown host"
holds "with a similar name" grep -q 'did you mean.*web1' "$TMPDIR/stderr"

printf '%s\n' '[db]' 'db1 address=10.0.1.1' 'db2 address=10.0.1.2' '[db:vars]' mysql_via=ssh mysql_host=10.0.1.1 >db.ini
run inventory -i db.ini --json
same "a mysql_host that leads to another member" '[null,"db1, so changes are refused"]' \
  "$(field 'map(.settings.mysql_server.value)')"

# --- a project: variables beside ansible.cfg, a directory of inventories, settings and the environment

mkdir -p ../project/{inventory,group_vars/all}
cd ../project
printf '%s\n' '[defaults]' 'inventory = inventory' $'remote_user =\302\240deploy' '[privilege_escalation]' \
  'become = true' >ansible.cfg
cat >inventory/hosts.yml <<'END'
app:
  hosts:
    app1: { ansible_host: 10.0.0.1, user: www-data }
    app2: { ansible_user: "{{ lookup('pipe', 'whoami') }}" }
    app3: { ansible_host: "{{ net | ipaddr('1') }}" }
END
cat >group_vars/all/vars.yml <<'END'
net: 10.0.0.0/24
workers: "{{ 4 * 8 }}"
gateway: "{{ net | ipaddr('1') }}"
family: "{{ ansible_os_family | default('Debian') }}"
END
ANSIBLE_REMOTE_PORT=2222 run inventory -i ansible.cfg
exits 1 "hosts of a project; a problem hides no other host"
prints "$(cat <<'END'
app1  @app
  address      10.0.0.1                       inventory/hosts.yml:3
  port         2222                           $ANSIBLE_REMOTE_PORT
  user         deploy                         ansible.cfg:3
  key          the agent's keys, ~/.ssh/id_*  default
  transport    libssh2                        default
  sudo user    root                           ansible.cfg:5
  sudo method  sudo -H                        default

2 hosts with a problem
  app2: inventory/hosts.yml:4:13: ansible_user of "app2" cannot be evaluated: the lookup pipe is not supported; write the value into the inventory: `ansible app2 -m debug -a var=ansible_user` prints it
  app3: inventory/hosts.yml:5:13: ansible_host of "app3" cannot be evaluated: the filter ipaddr is not supported; write the value into the inventory: `ansible app3 -m debug -a var=ansible_host` prints it
END
)"
says <<<'opshost: 2 of 3 hosts cannot be reached with these settings'
run inventory -i ansible.cfg app1 --vars
exits 0 "variables; one without a value is no failure"
prints "$(cat <<'END'
app1  @app
  address      10.0.0.1                       inventory/hosts.yml:3
  port         22                             default
  user         deploy                         ansible.cfg:3
  key          the agent's keys, ~/.ssh/id_*  default
  transport    libssh2                        default
  sudo user    root                           ansible.cfg:5
  sudo method  sudo -H                        default
  variables from ansible.cfg
    ansible_become: true
    ansible_user: "deploy"
  variables from group_vars/all/vars.yml
    family: "{{ ansible_os_family | default('Debian') }}"
      no value: ansible_os_family is a fact or a variable of a running Ansible, which opshost does not have; write the value into the inventory
    gateway: "{{ net | ipaddr('1') }}"
      no value: the filter ipaddr is not supported; write the value into the inventory: `ansible app1 -m debug -a var=gateway` prints it
    net: "10.0.0.0/24"
    workers: 32
  variables from inventory/hosts.yml
    ansible_host: "10.0.0.1"
    user: "www-data"
END
)"

run eval -i ansible.cfg --limit '!app3' 'local hosts = require("ops.inventory").hosts() return #hosts, hosts[2].vars.workers'
exits 0 "templates without a value do not stop a script that needs none of them"
needs() {
  run eval -i ansible.cfg "local inventory = require 'ops.inventory' $2"
  exits 2 "$1"
  holds "names the cause" grep -qF "$3" "$TMPDIR/stderr"
}
needs "reading such a variable" 'return inventory.host("app1").vars.gateway' \
  'gateway of "app1" cannot be evaluated: the filter ipaddr is not supported; write the value into the inventory: `ansible app1 -m debug -a var=gateway` prints it'
needs "reading such a login" 'return inventory.host("app2").user' 'the lookup pipe is not supported'
needs "connecting with it" 'require("ssh").connect("app2")' 'the lookup pipe is not supported'
run eval -i ansible.cfg --limit app1 \
  'print(require("ops.template").render("{{ family }}", { ansible_os_family = "Suse" }, { host = "app1" }))'
prints Suse

# --- secrets

cat >group_vars/all/secrets.yml <<'END'
db_password: hunter2-plain
api_token_v2: hunter2-token
gossip_key: hunter2-gossip
by_reference: { password: "env:DB_PASSWORD" }
database: { port: 5432, password: hunter2-nested, url: "pg://app:hunter2-url@db/shop", next: "{{ database.port + 1 }}" }
environment_list: [{ name: SMTP_PASSWORD, value: hunter2-pair }, { name: TZ, value: UTC }]
forms: ["root:hunter2-dsn@tcp(db)/shop", "amqp://app:a/hunter2@mq", "https://hooks.slack.com/services/T0/hunter2",
  "ncat --proxy-auth me:hunter2 %h", "https://git:8443/a@b", --password, hunter2-argv, --verbose]
passwords: { alice: hunter2-alice }
repository: https://hunter2-login@git.example.org/shop.git
encoded: ["{{ api_token_v2 | b64encode }}", "{{ database.url | b64encode }}", "{{ sealed | upper }}", "{{ net }}"]
from_environment: "{{ lookup('env', 'DEPLOY_TOKEN_2') }}"
missing_item: "{{ database[gossip_key] }}"
sealed: !vault |
  $ANSIBLE_VAULT;1.1;AES256
  36323463623533366365313563393564633631633733613635353761613637663665303132633166
  6466313835376137663138393639366133613335346432640a343631393638626566303464393366
  38366331363764633036316661306438623736323762363266643265616165636463613837663366
  3136626639353838630a323562336464393262333964336264313064396565363339313535626263
  3431
END
echo open-sesame >../password
masked='api_token_v2 "***"
by_reference {"password":"env:DB_PASSWORD"}
database {"next":5433,"password":"***","port":5432,"url":"pg://app:***@db/shop"}
db_password "***"
encoded ["***","***","***","10.0.0.0/24"]
environment_list [{"name":"SMTP_PASSWORD","value":"***"},{"name":"TZ","value":"UTC"}]
forms ["root:***@tcp(db)/shop","amqp://app:***@mq","https://hooks.slack.com/services/***","ncat --proxy-auth me:*** %h","https://git:8443/a@b","--password","***","--verbose"]
from_environment "***"
gossip_key "***"
missing_item "***"
passwords {"alice":"***"}
repository "https://***@git.example.org/shop.git"
sealed "***"'
for given in "" --vault-password-file=../password; do
  DEPLOY_TOKEN_2=hunter2-env run inventory -i ansible.cfg app1 --vars --json ${given:+"$given"}
  exits 0 "variables with secrets ${given:+and the password of the vault}"
  same "only the secrets are masked" "$masked" \
    "$(jq -rS '.[0].vars | to_entries[] | select(.value.source | test("secrets")) | "\(.key) \(.value.value | tojson)"' "$TMPDIR/stdout")"
  DEPLOY_TOKEN_2=hunter2-env run inventory -i ansible.cfg app1 --vars ${given:+"$given"}
  same "the text has no secret" "" "$(cat "$TMPDIR/stdout" "$TMPDIR/stderr" | grep -i -e hunter2 -e aHVudGVy)"
done

cat >inventory/more.yml <<'END'
other:
  hosts:
    proxied: { ansible_ssh_common_args: "-o ProxyCommand='tunnel {{ sealed }} %h'", note: "a\u009b31m\u202e\u2066" }
    here: { ansible_connection: local }
END
ANSIBLE_BECOME=no run inventory -i ansible.cfg proxied --vars --json --vault-password-file=../password
same "a vault value in a proxy command; no method without sudo" '["tunnel ***",null]' \
  "$(field '.[0].settings | [.proxy.value, .sudo_method]')"
holds "JSON escapes what a terminal would obey" grep -qF '"a\u009b31m\u202e\u2066"' "$TMPDIR/stdout"
run inventory -i ansible.cfg here --json
same "sudo on this machine" '{"value":"root","source":"ansible.cfg","line":5}' "$(field '.[0].settings.sudo_user')"
run inventory -i ansible.cfg app1 --json --sudo-user app
same "the option wins" '{"value":"app","source":"--sudo"}' "$(field '.[0].settings.sudo_user')"

echo 'beside: "{{ database.port }}"' >>group_vars/all/vars.yml
run eval -i ansible.cfg 'print(require("ops.inventory").host("app1").vars.beside)'
exits 0 "a template may use what is beside a plain-text password"
prints 5432
echo 'from_plain: "{{ database.password }}"' >>group_vars/all/vars.yml
run eval -i ansible.cfg 'print(type(require("ops.inventory").host("app1").vars.from_plain))'
exits 0 "with the password it is a secret"
prints userdata

finish
