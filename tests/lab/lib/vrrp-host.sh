#!/bin/bash
# Usage: vrrp-host.sh DIR HOST COMMAND... Runs the command on the small host HOST: in its network namespace, with
# DIR/etc as /etc/keepalived, DIR/tmp as /tmp (for keepalived's dumps, which have fixed names), DIR/run as /run and
# DIR/sbin as /usr/local/sbin, and DIR/keepalived, if there is one, in place of the machine's keepalived.
set -euo pipefail
if [[ ${VRRP_HOST_ENTERED:-} != yes ]]; then
  VRRP_HOST_ENTERED=yes exec nsenter --net="/run/netns/vrrp-$2" unshare --mount --uts bash "$0" "$@"
fi
unset VRRP_HOST_ENTERED
dir=$1
hostname "$2"
# sudo resolves the name of its host, and would wait for a name server that the lab cannot reach. This is the lab's copy.
grep -qxF "127.0.1.1 $2" /etc/hosts || echo "127.0.1.1 $2" >>/etc/hosts
shift 2
mount --bind "$dir/etc" /etc/keepalived
mount --bind "$dir/tmp" /tmp
mount --bind "$dir/run" /run
mount --bind "$dir/sbin" /usr/local/sbin
[[ ! -e $dir/keepalived ]] || mount --bind "$(readlink -f "$dir/keepalived")" /usr/sbin/keepalived
mkdir -p /run/sshd
exec "$@"
