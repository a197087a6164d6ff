#!/usr/bin/env bash
# The command lines of the tutorial and the guides that need ssh hosts. ../commands_slow_test.sh checks that none is missing.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
enter_mount_namespace
source "$OPSHOST_SOURCE/tests/project/manual/guide.sh"
source "$OPSHOST_SOURCE/tests/cli/commands/lab/help_machines.sh"

# --- the tutorial's real hosts

tutorial_file() { sed -n "/^[-#]* $1\$/,/^\`/p" "$OPSHOST_SOURCE/docs/start/tutorial.md" | sed '$d' >"$1"; }
tutorial_file workers.lua
tutorial_file hosts.ini
sed -Ei 's/^(web.) address=\S+/\1/' hosts.ini
for host in web1 web2; do
  on "$host" "printf '[shop]\nworkers = 2\n' >/etc/shop.ini; mkdir -p /var/lib /etc/nginx; echo $host >/etc/nginx/nginx.conf"
done
state() { on "$1" 'tail -n 1 /etc/shop.ini; cat /tmp/systemctl.log; : >/tmp/systemctl.log'; }

guide <<'END'
0 opshost hosts read --inventory hosts.ini @web -- uptime
0 opshost hosts read -i hosts.ini @web -- uptime
10 opshost plan --inventory hosts.ini workers.lua --hosts @web --workers 8
0 opshost run --inventory hosts.ini workers.lua --hosts @web --workers 8
END
for host in web1 web2; do same "$host" $'workers = 8\nroot restart -- shop' "$(state "$host")"; done
guide <<'END'
0 opshost resume last --rollback
END
for host in web1 web2; do same "$host" $'workers = 2\nroot restart -- shop' "$(state "$host")"; done

# --- an Ansible project

mkdir ansible
cd ansible
printf '[defaults]\ninventory = production\n' >ansible.cfg
printf '[web]\nweb1\n' >production
printf '[web]\nweb2\n' >staging
guide <<'END'
0 opshost inventory -i ansible.cfg
0 opshost hosts read -i ansible.cfg @web -- uptime
0 opshost hosts read -i ansible.cfg -i staging @web -- uptime
END
shows web2
cd ..

# --- one-liners; web3 is another name of web1

cat hosts.ini - >production <<<'web3 address=web1'
docker exec -d web2 socat TCP-LISTEN:2222,fork,reuseaddr TCP:127.0.0.1:22
wait_until listens web2 2222
guide ADDRESS web1 /data /dev <<'END'
0 opshost hosts read web1 -- true
0 opshost hosts scan ADDRESS
0 opshost hosts read web1,admin@web2:2222 --json -- 'df -h | grep /data'
0 opshost hosts run --inventory production '@web,!web3' --as-user root --parallel 2 -- systemctl reload nginx
0 opshost hosts read --inventory production @web -- uptime
0 opshost hosts read --inventory production @web --diff -- cat /etc/nginx/nginx.conf
END
shows '\+web2'
same "one reload" "root reload nginx" "$(on web1 'cat /tmp/systemctl.log')"
finish
