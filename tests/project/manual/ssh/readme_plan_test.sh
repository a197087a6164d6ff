#!/usr/bin/env bash
# The README shows the real plan of its procedure, made over ssh.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
readme=$OPSHOST_SOURCE/README.md

# The lab's ssh hosts share this machine's /etc, so a temporary directory replaces /etc/nginx. Logins have their own /tmp.
etc=$(mktemp -d /dev/shm/opshost-readme.XXXXXX)
trap 'rm -rf "$etc"' EXIT
printf 'events {\n    worker_connections 768;\n}\n' >"$etc/nginx.conf"
ln -s /bin/true "$etc/nginx"
chmod -R a+rX "$etc"
sed s/768/4096/ "$etc/nginx.conf" >nginx.conf
sed -n '/^-- nginx.lua/,/^```/p' "$readme" | sed "\$d; s|/etc/nginx|$etc|; s|\"nginx\", \"-t\"|\"$etc/nginx\", \"-t\"|" >nginx.lua

mkdir -p ~/.ssh
cat >~/.ssh/config <<END
Host web1
  HostName ${LAB_SSH_ADDRESS_PREFIX}1
Host web2
  HostName ${LAB_SSH_ADDRESS_PREFIX}2
Host *
  Port $LAB_SSH_PORT
  User $LAB_SSH_KEY_USER
  IdentityFile $LAB_SSH_KEY
  UserKnownHostsFile $LAB_SSH_KNOWN_HOSTS
END

sed -n '/^\$ opshost plan /,/^```/p' "$readme" | sed '$d' >shown
read -ra command <shown
run "${command[@]:2}"
exits 10 "${command[*]}"
# The width of a column depends on the length of the path.
unpadded() { sed -E "s|$etc|/etc/nginx|; s/([^ ]) {3,}([a-z])/\1   \2/"; }
same "the plan" "$(tail -n +2 shown | unpadded)" "$(unpadded <"$TMPDIR/stdout")"
finish
