# shellcheck shell=bash
# Sourced after help_examples.sh, in a mount namespace: gives the names in the examples of help their machines.
#
#   web1, web2      containers with sshd, with their own /etc, /opt, sudo and ports; web2 is also jump and standby
#   db1, db2, gw    for ssh, the hosts a, b and c of the group keepalived
#
# The folder `site` has the same path in the containers.
unset DOCKER_CONTEXT DOCKER_CONFIG DOCKER_TLS DOCKER_TLS_VERIFY DOCKER_CERT_PATH SSH_AUTH_SOCK
export DOCKER_HOST=unix://$LAB_DOCKER_SOCKET
keys=${LAB_KEEPALIVED_SSH_KEY%/*}

mkdir site programs
cp "$OPSHOST" programs/opshost
# The containers have no systemd. The stand-in records who asked for which change.
cat >programs/systemctl <<'SH'
#!/bin/sh
[ "$2" != show ] || { echo Result=success; echo NRestarts=0; exit; }
if [ "$1" = show ]; then
  printf 'LoadState=loaded\nActiveState=active\nSubState=running\n'
else
  echo "$(id -un) $*" >>/tmp/systemctl.log
fi
SH
cat >programs/boot <<'SH'
#!/bin/sh -e
mkdir -p /run/sshd /run/systemd/system /etc/pam.d /opt
install -m 666 /dev/null /tmp/systemctl.log
# The name service of systemd would report root as locked.
echo 'hosts: files' >/etc/nsswitch.conf
echo 'admin:x:7100:7100::/tmp:/bin/sh' >>/etc/passwd
printf '%s required pam_permit.so\n' auth account session >/etc/pam.d/sudo
printf 'Defaults secure_path=/usr/local/bin:/usr/bin\nadmin ALL=(ALL) NOPASSWD: ALL\n' >/etc/sudoers
install -m 644 /keys/authorized_keys /etc/authorized_keys
exec /usr/sbin/sshd -D -e -f /dev/null -h /keys/host_ed25519 -o AuthorizedKeysFile=/etc/authorized_keys \
  -o 'Subsystem sftp internal-sftp'
SH
chmod 755 programs programs/*

remove_containers() { docker ps -aq --filter label=help-examples | xargs -r docker rm -f >/dev/null; }
trap remove_containers EXIT

cp /etc/hosts hosts
for name in web1 web2; do
  docker run -d --label help-examples --name "$name" --hostname "$name" --network "$LAB_DOCKER_NETWORK" \
    -v /usr:/usr:ro -v "$PWD/programs:/usr/local/bin:ro" -v "$keys:/keys:ro" -v "$PWD/site:$PWD/site" \
    "$LAB_DOCKER_HOST_IMAGE" /usr/local/bin/boot >/dev/null
  echo "$(docker inspect -f '{{range .NetworkSettings.Networks}}{{.IPAddress}}{{end}}' "$name") $name" >>hosts
done
mount --bind hosts /etc/hosts

mkdir -m 700 ~/.ssh
echo "* $(cut -d ' ' -f 1,2 "$keys/host_ed25519.pub")" >~/.ssh/known_hosts
# log_in_as USER
log_in_as() {
  cat >~/.ssh/config <<CONFIG
Host db1
  HostName $LAB_KEEPALIVED_A
Host db2
  HostName $LAB_KEEPALIVED_B
Host gw
  HostName $LAB_KEEPALIVED_C
Host jump standby
  HostName web2
Host *
  User $1
  IdentityFile $LAB_KEEPALIVED_SSH_KEY
  UserKnownHostsFile $HOME/.ssh/known_hosts
  KexAlgorithms curve25519-sha256
CONFIG
}
log_in_as root
# OpenSSH takes the home from /etc/passwd, not from HOME.
for program in ssh scp; do
  printf '#!/bin/sh\nexec %s -F %s "$@"\n' "$(command -v "$program")" ~/.ssh/config >"$TMPDIR/bin/$program"
  chmod 755 "$TMPDIR/bin/$program"
done

listens() { (: <>"/dev/tcp/$1/$2") 2>/dev/null; }
wait_until listens web1 22
wait_until listens web2 22

# on HOST LINE: a line for the shell of web1 or web2, without opshost and ssh.
on() { docker exec -e PATH=/usr/local/bin:/usr/sbin:/usr/bin "$1" sh -c "$2"; }
cd site || exit
