#!/usr/bin/env bash
# opshost hosts read and hosts run, and a second factor that a person types.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"

cat >hosts.ini <<END
[web]
web[1:3] address="127.9.0.{{ inventory_hostname[-1] }}"
[other]
down address=127.9.0.1 port=1
[all:vars]
port=$LAB_SSH_PORT
user=root
key=$LAB_SSH_KEY
known_hosts=$LAB_SSH_KNOWN_HOSTS
END
hosts() { run hosts --inventory hosts.ini "$@"; }

hosts read @web --parallel 2 -- printf '%s\033\n' '--json; id'
exits 0 "equal outputs are folded, and arguments stay text"
prints $'web1, web2, web3 (3):\n  --json; id\\x1b'
# shellcheck disable=SC2016  # for the host's shell
hosts read @web --diff -- 'echo same; case $SSH_CONNECTION in *" 127.9.0.1 "*) echo odd;; esac'
exits 0 "--diff"
prints $'web1 (1):\n  @@ -1 +1,2 @@\n   same\n  +odd\nweb2, web3 (2):\n  [the most common output]'
hosts read web1 -- 'echo x{a,b}; sh -c "exit 2" | wc -l >/dev/null; echo skipped'
exits 2 "a line runs in bash, and its pipelines are checked"
prints "web1 (1):
  xa xb
  opshost: sh failed with exit code 2 in a pipeline, so the line was ended. To allow that, write { COMMAND || true; } | ...
  [exit code 125]"
hosts read web1,down -- true
exits 4 "an unreachable host"
hosts read web1,down -- false
exits 2 "a command that fails"
for wrong in "read @web" "read @web --parallel 0 -- true" "read @web --timeout soon -- true" "scan --diff"; do
  # shellcheck disable=SC2086  # several words
  hosts $wrong
  exits 1 "$wrong"
done
run runs
prints "no runs"
hosts run web2 --as-user "$LAB_SSH_KEY_USER" --json -- id -un
exits 0 "run"
prints '[{"exit_code":0,"host":"web2","stderr":"","stdout":"'"$LAB_SSH_KEY_USER"'\n"}]'
run show last
holds "it is journaled" grep -qF '"id", "-un"' "$TMPDIR/stdout"
hosts run web2 --json -- 'echo begun; (exit 3); echo skipped'
exits 2 "a failed statement ends the line"
holds "with its own exit code" grep -qE '^\[\{"exit_code":3,.*"stdout":"begun\\n"\}\]$' "$TMPDIR/stdout"

# The server wants a key, and then the answer to PAM's question.
readonly PORT=12299
/usr/sbin/sshd -D -e -f /dev/null -p "$PORT" -h "$LAB_SSH_KEYS/host_ed25519" -o PidFile=none -o StrictModes=no -o UsePAM=yes \
  -o "AuthorizedKeysFile=$LAB_SSH_KEYS/authorized_keys" -o AuthenticationMethods=publickey,keyboard-interactive 2>sshd.log &
server=$!
trap 'kill "$server"' EXIT
wait_until grep -qs 'listening on 0.0.0.0' sshd.log
echo "* $(cut -d ' ' -f 1,2 "$LAB_SSH_KEYS/host_ed25519.pub")" >known
printf 'port=%s\nuser=%s\nknown_hosts=known\n' "$PORT" "$LAB_SSH_PASSWORD_USER" >>hosts.ini
asked() { (($(grep -c ') Password: ' "$TMPDIR/stdout") == $1)); }
answers() { for count in 1 2; do wait_until asked "$count" && echo "$LAB_SSH_PASSWORD"; done; }
with_person answers hosts read --inventory hosts.ini web1,web2 -- echo in
exits 0 "two hosts ask one after the other"
same "what follows the questions" $'web1, web2 (2):\n  in' "$(grep -v ') Password: $' "$TMPDIR/stdout")"
declines() { wait_until asked 1 && echo; }
with_person declines hosts read --inventory hosts.ini web1 -- true
exits 2 "no answer"
holds "it says so" grep -qF 'the question for the second factor was not answered' "$TMPDIR/stdout"
interrupts() { wait_until asked 1 && printf '\003' && wait_until grep -qF '[interrupted]' "$TMPDIR/stdout"; }
with_person interrupts hosts read --inventory hosts.ini web1 -- true
exits 130 "Ctrl-C at the question"
finish
