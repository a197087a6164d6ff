#!/usr/bin/env bash
# `opshost bundle`: a site runs from its bundle as it does at home, and no secret of it is in there.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
here=$(pwd -P)
export OPSHOST_STATE=$here/state

# Each secret has the word HUSH.
mkdir -p north/{.git,keys,lib,sql,group_vars/db,group_vars/web,host_vars} south/group_vars libraries/ark
cat >north/hosts.ini <<'END'
# the old password was HUSH1
lonely
[web]
web[2-3]:2222 password=env:WEB_LOGIN
web1 address=10.0.0.1 via=db1 user=first
[db]
db1 password=HUSH2 key=~/.ssh/id db_pw=HUSH3 pin=123456 rack=r7 opshost_production=True
db2 password=file:login docker_endpoint=tcp://me:HUSH5@db2:2375 api_token='command:echo HUSH6'
[db:vars]
user=of_db
ansible_group_priority=5
ansible_ssh_common_args=-o ProxyCommand="sshpass -p HUSH7 ssh -W %h:%p gw"
[backup]
db1
[backup:vars]
user=of_backup
[locked]
locked1
[odd]
odd1 key=HUSH4 db_address='root:HUSH16@tcp(db:3306)/x' ora_user=scott/HUSH17 dsn=file:a.db?pw=HUSH18 url=mysql://a:HUSH19@db/x
[servers:children]
web
db
backup
[servers:vars]
user=of_servers
END
printf 'mysql_port: 3307\nlimits: {open: [1, "no", 2.5]}\nlogins: {root_password: HUSH8}\n' >north/group_vars/db/vars.yml
# shellcheck disable=SC2016  # the first line of Ansible's files
printf '$ANSIBLE_VAULT;1.1;AES256\nHUSH9\n' | tee north/group_vars/db/vault.yml >north/group_vars/locked.yml
echo 'zk_port: 1 # HUSH10' >north/group_vars/web/a.yml
echo 'zk_port: 2' >north/group_vars/web/b.yml
echo 'user: from_file' >north/host_vars/web1.yml
echo 'user: HUSH11' >north/host_vars/of_another_inventory.yml
echo HUSH12 | tee north/{login,.env,.git/hook.lua,keys/deploy,sql/users.sql} >outside
ln -s ../outside north/link
echo 'SELECT 1;' >north/sql/upgrade.sql
printf 'all:\n  hosts:\n    far:\n' >south/hosts.yml
echo 'user: of_south' >south/group_vars/all.yml
echo 'return "of the site"' >north/lib/own.lua
echo 'return "of the libraries"' >libraries/ark/site.lua
echo HUSH13 >libraries/notes.txt
cat >north/look.lua <<'LUA'
print(require "lib.own", require "ark.site", (require("local").read_file("sql/upgrade.sql"):gsub("\n", "")))
for _, host in ipairs(require("ops.inventory").hosts()) do
  print(host.name, host.address, host.port, host.user, host.via and host.via.name, table.concat(host.groups, ","),
    rawget(host.vars, "mysql_port"), rawget(host.vars, "zk_port"), rawget(host.vars, "rack"),
    rawget(host.vars, "opshost_production"), rawget(host.vars, "limits") and require("data").to_json(host.vars.limits))
end
LUA
export OPSHOST_SCRIPTS=$here/libraries

# bundle WORDS...: without the warning about a build for tests, which is not static.
bundle() {
  run bundle --program "$OPSHOST" "$@"
  sed -i "/ needs shared libraries, and runs only where they are installed$/d; s|$here|HERE|g" "$TMPDIR"/{stderr,stdout}
}
# far WORDS...: the bundle, from another folder and without the libraries of this machine.
far() { OPSHOST_SCRIPTS='' OPSHOST=$here/far/north/opshost run "$@"; }

bundle --inventory north/hosts.ini --inventory south/hosts.yml --variables rack,limits,logins,url \
  --with north/sql/upgrade.sql north north.tar
exits 0 "a bundle"
prints "wrote HERE/north.tar
Left out, unless --with names the file:
  .env
  .git/
  group_vars/db/vault.yml
  group_vars/locked.yml
  host_vars/of_another_inventory.yml
  keys/
  link (a link)
  login
  sql/users.sql
  HERE/libraries/notes.txt
Left out of hosts.ini, as secrets:
  docker_endpoint,logins,password,url
Left out of hosts.ini, unless --variables names them:
  ansible_ssh_common_args,api_token,db_address,db_pw,dsn,key,ora_user,pin
It runs in its folder site/, wherever it is called:
  north/opshost run --inventory hosts.ini.yml SCRIPT
  north/opshost run --inventory ../inventories/1/hosts.yml SCRIPT"
mkdir far
tar -xf north.tar -C far
same files "./README ./bin/opshost ./inventories/1/group_vars/all/vars.json ./inventories/1/hosts.yml ./opshost \
./scripts/1/ark/site.lua ./site/group_vars/db/vars.json ./site/group_vars/db/vault.yml \
./site/group_vars/locked/vault.yml ./site/group_vars/web/vars.json ./site/host_vars/web1/vars.json \
./site/hosts.ini.yml ./site/lib/own.lua ./site/look.lua ./site/sql/upgrade.sql" \
  "$(cd far/north && find . ! -type d | LC_ALL=C sort | xargs)"
same "files with a secret" "" "$(grep -rl --exclude-dir=bin HUSH far || true)"
same README "$(tail -n +2 "$TMPDIR/stdout")" "$(tail -n +2 far/north/README | sed "s|$here|HERE|g")"

cd north
run run --inventory hosts.ini --limit '!locked1,!odd1' look.lua
cd ..
exits 0 "the site at home"
at_home=$(cat "$TMPDIR/stdout")
holds "with all its hosts" test "$(wc -l <"$TMPDIR/stdout")" = 7
far run --inventory hosts.ini.yml --limit '!locked1,!odd1' look.lua
exits 0 "and from its bundle"
prints "$at_home"
holds "it needs no program but sh" env PATH=/nowhere far/north/opshost eval 'require("local").read_file("lib/own.lua")'
ln -s far/north/opshost linked
holds "and may be linked" ./linked eval 'require("local").read_file("lib/own.lua")'

# of_host NAME EXPRESSION
of_host() { far eval --inventory hosts.ini.yml --limit "$1" "local host = require('ops.inventory').hosts()[1] return $2"; }
of_host web2 host.password
prints env:WEB_LOGIN
far eval --inventory ../inventories/1/hosts.yml 'require("ops.inventory").hosts()[1].user'
prints of_south
of_host db1 host.vars.db_pw
exits 2 "a variable that was left out is not taken for nil"
says <<'END'
HH:MM:SS warning: group_vars/db/vault.yml is encrypted by ansible-vault and was skipped; its variables for db1 and other hosts are unknown
opshost: eval:1: hosts.ini.yml:21:9: db_pw of "db1" was left out of this bundle; write its value there [inventory.left_out]
What to do: write the value at the position in the message, or make the bundle with --variables NAME.
END
of_host db1 host.password
exits 2 "nor is a password"
says <<'END'
HH:MM:SS warning: group_vars/db/vault.yml is encrypted by ansible-vault and was skipped; its variables for db1 and other hosts are unknown
opshost: eval:1: hosts.ini.yml:19:9: password of "db1" was left out of this bundle; use a secret reference: env:NAME, file:PATH, command:PROGRAM or input [inventory.left_out]
What to do: write the value at the position in the message, or make the bundle with --variables NAME.
END
of_host db1 'require("ssh").connect(host)'
exits 2 "no host is reached in another way than at home"
holds "for its arguments of ssh" grep -q 'ansible_ssh_common_args of "db1" was left out of this bundle' "$TMPDIR/stderr"
of_host locked1 host.name
holds "a host that depends on an encrypted file is refused there, too" grep -qF '[inventory.encrypted]' "$TMPDIR/stderr"
holds "no password would help" grep -qF 'the content of this vault was left out of the bundle, and may have connection settings for "locked1"; copy the original vault over this file' "$TMPDIR/stderr"

# refused TEXT WORDS...
refused() {
  bundle "${@:2}"
  exits 1 "refused: ${*:2}"
  says <<<"opshost: $1"
  holds "nothing is left" test -z "$(find . -maxdepth 1 -name 'out*' ! -name outside -o -name '.opshost-bundle*')"
}
usage=$'\n`opshost bundle --help` shows the usage.'
refused "HERE/north.tar exists already; delete it, or name another target$usage" north north.tar
refused '--variables names "rak", which no --inventory has'"$usage" --inventory north/hosts.ini --variables rak north out
refused "--with takes a file, and north/keys is not one; name each file separately$usage" --with north/keys north out
refused "--with takes a file of the site, and HERE/outside is outside of HERE/north; copy it there first$usage" \
  --with outside north out
refused "two different files would be site/hosts.yml in the bundle; name only one of them with --inventory or --with" \
  --inventory south/hosts.yml --with south/hosts.yml south out
ln -s ../libraries north/shared
refused "shared is a link to a folder with scripts, so no bundle was made; put a copy of that folder in its place" north out
rm north/shared
as_it_is="so no bundle was made; correct the file, or include it unchanged: --with HERE/north/lib/db.lua"
echo HUSH14 >north/lib/db.lua
refused "lib/db.lua is not valid Lua, $as_it_is" north out
printf 'return {\n  password = "HUSH15" }\n' >north/lib/db.lua
refused "lib/db.lua seems to have a secret in line 2, $as_it_is" north out

bundle --with north/lib/db.lua north out/
exits 0 "a folder, with a file that a person has named"
holds "as it is" cmp north/lib/db.lua out/site/lib/db.lua

run bundle south own
if readelf -l "$OPSHOST" | grep INTERP >/dev/null; then
  exits 1 "an opshost that needs libraries does not pack itself"
  says <<'END'
opshost: this opshost needs shared libraries, which the target machine may not have; name the static one of `make package` with --program FILE
END
else
  exits 0 "the static opshost packs itself"
  holds "as it is" cmp "$OPSHOST" own/bin/opshost
fi

finish
