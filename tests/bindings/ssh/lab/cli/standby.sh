# shellcheck shell=bash
# Sourced after tracked_world.sh by the tests of --journal-copy: the machine `standby` is a login at the lab's sshd, with
# journals of its own in $standby/state. With a file $standby/down it is out of order; with a number in $standby/dies_at
# it gets so at that kill point of its receiver.
: "${home:?tracked_world.sh sets it}" "${world:?tracked_world.sh sets it}"
standby=$(mktemp -d "$home/standby.XXXXXX")
trap 'rm -rf "$world" "$standby"' EXIT
cp "$OPSHOST" "$standby/program"
cat >"$standby/opshost" <<SH
#!/bin/sh
cd "$standby"
if [ -e down ]; then echo "out of order" >&2; exit 1; fi
echo "a login may greet"
export OPSHOST_STATE="$standby/state"
[ -e dies_at ] || exec "$standby/program" "\$@"
OPSHOST_KILL_AT=\$(cat dies_at) "$standby/program" "\$@" || touch down
SH
chmod 755 "$standby" "$standby/opshost"
chown "$LAB_SSH_KEY_USER:" "$standby"
# shellcheck disable=SC2034  # for the tests
copy=standby:$standby/opshost

# ssh reads no ~/.ssh/config of a test.
mkdir bin
cat >ssh_config <<CONFIG
Host standby
  HostName 127.9.0.1
  User $LAB_SSH_KEY_USER
  Port $LAB_SSH_PORT
  IdentityFile $LAB_SSH_KEY
  UserKnownHostsFile $LAB_SSH_KNOWN_HOSTS
  KexAlgorithms curve25519-sha256
CONFIG
printf '#!/bin/sh\nexec %s -F %s "$@"\n' "$(command -v ssh)" "$PWD/ssh_config" >bin/ssh
chmod 755 bin/ssh
export PATH=$PWD/bin:$PATH

fresh_machines() {
  fresh
  rm -rf "$standby"/{state,down,dies_at}
}
# there WORDS...: `run` with the journals of the standby.
there() { OPSHOST_STATE=$standby/state run "$@"; }
# No receiver is left, not even one that is just logging in.
copy_is_free() { ! pgrep -f "$standby/(opshost|program) journal-copy" >/dev/null; }
run_id() { basename "$OPSHOST_STATE"/runs/*; }
