#!/usr/bin/env bash
# ProxyCommand, the user's ControlMaster, Kerberos, one-time codes, new algorithms and agent forwarding, beside ssh.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"

sockets=$(mktemp -d /tmp/ways-in.XXXXXX)
agent=
talker=
trap 'ssh -F config -O exit code 2>/dev/null || :; kill $agent $talker || :; rm -r "$sockets"' EXIT
echo "* $(cut -d ' ' -f 1,2 "$LAB_SSH_KEYS/host_ed25519.pub")" >known
cat >config <<END
Host proxied*
  ProxyCommand socat - TCP:127.9.0.1:%p
Host talking
  ProxyCommand sh talking.sh %p
Host talking-*
  HostName 127.9.0.1
  Port 12291
Host talking-behind
  ProxyJump 127.9.0.2
Host ending
  ProxyCommand sh -c 'echo; echo starting; echo no SSH-agent there'
Host endless
  ProxyCommand yes
Host failing
  ProxyCommand sh -c 'echo no session for %h >&2'
Host hanging
  ProxyCommand sh -c 'echo open your browser; echo \$\$ >proxy.pid; exec sleep 600'
  ConnectTimeout 3
Host named*
  ProxyCommand echo %h
Host newest
  HostName 127.9.0.1
  Port $LAB_SSH_NEWEST_PORT
Host kerberos
  HostName $LAB_SSH_KERBEROS_HOST
  Port $LAB_SSH_KERBEROS_PORT
  User lab
  GSSAPIAuthentication yes
Host code
  HostName 127.9.0.1
  Port $LAB_SSH_CODE_PORT
  User lab
  ControlPath $sockets/%C
Host behind
  HostName 127.9.0.2
  ProxyJump code
Host forwarding
  HostName 127.9.0.1
  ForwardAgent yes
Host *
  Port $LAB_SSH_PORT
  User $LAB_SSH_KEY_USER
  IdentityFile $LAB_SSH_KEY
  UserKnownHostsFile $PWD/known
END
# Lines before the identification: empty, with CRLF, long, similar to it, and in pieces.
cat >talking.sh <<'END'
printf '\n\r\nthe SSH-session begins\r\n%05000d\nSS' 0
printf 'H\n\n'
exec socat -b 3 - "TCP:127.9.0.1:$1"
END
cat >in.lua <<'END'
local host, transport, line, extra = unpack(require("ops").args)
local options = { host = host, transport = transport, config = "config" }
if extra == "password" then options.password = require("ops.secret").env "LAB_SSH_PASSWORD" else options.host_key = extra end
io.write(require("ssh").connect(options):read({ "sh", "-c", line or "id -un" }).stdout)
END
# gets_in HOST TRANSPORT USER
gets_in() {
  same "ssh to $1" "$3" "$(ssh -F config -o BatchMode=yes "$1" id -un)"
  run run in.lua "$1" "$2"
  exits 0 "$1 with $2"
  prints "$3"
}
# refused TEXT ARGUMENT...
refused() {
  run run in.lua "${@:2}"
  holds "$2 with $3: $1" grep -qF "$1" "$TMPDIR/stderr"
}
has_ended() { [[ $(ps -o stat= -p "$1") != [^Z]* ]]; }

socat -d -d TCP-LISTEN:12291,bind=127.9.0.1,reuseaddr,fork "EXEC:sh talking.sh $LAB_SSH_PORT" 2>talker.log &
talker=$!
wait_until grep -q listening talker.log
for transport in libssh2 openssh; do
  gets_in proxied "$transport" keyonly
  for host in talking talking-server talking-behind; do gets_in "$host" "$transport" keyonly; done
  refused "no SSH-agent there" ending "$transport"
  refused "no session for failing" failing "$transport"
  refused "which a shell or the program would interpret" 'named;x' "$transport"
  refused "open your browser" hanging "$transport"
  holds "the proxy has ended" wait_until has_ended "$(<proxy.pid)"
done

refused 'the proxy printed 128 KiB without a line that begins with "SSH-": check its command' endless libssh2
run eval 'require("ssh").host_keys({ host = "talking", config = "config" }).keys[1].status'
prints known

refused 'transport = "openssh"' newest libssh2
gets_in newest openssh keyonly
pin=$(ssh-keygen -lf "$LAB_SSH_KEYS/host_ed25519.pub" | cut -d ' ' -f 2)
run run in.lua newest openssh "id -un" "$pin"
exits 0 "a pinned key"
refused "host_key asks for SHA256:other" newest openssh true SHA256:other
cp known right
echo "* $(cut -d ' ' -f 1,2 "$LAB_SSH_KEY.pub")" >known
refused "its host key changed" newest openssh
: >known
refused "its host key is unknown" newest openssh
cp right known

export KRB5_CONFIG=$LAB_SSH_KERBEROS_CONFIG KRB5CCNAME=FILE:$PWD/tickets
refused "check the ticket with klist" kerberos openssh
kinit lab <<<"$LAB_SSH_PASSWORD" >/dev/null
refused "for Kerberos, use the OpenSSH client" kerberos libssh2
gets_in kerberos openssh lab

readonly SECRET=3132333435363738393031323334353637383930
echo "HOTP lab - $SECRET" >"$LAB_SSH_CODE_USERS"
chmod 600 "$LAB_SSH_CODE_USERS"
refused "there is no terminal to answer" code libssh2 true password
counter=0
types_code() { wait_until grep -q 'One-time password' "$TMPDIR/stdout" && oathtool -c "$counter" "$SECRET"; }
for transport in libssh2 openssh; do
  with_person types_code run in.lua code "$transport" "id -un" password
  exits 0 "a password and a code with $transport"
  counter=$((counter + 1))
done

cat >askpass <<END
#!/bin/sh
case \$1 in *One-time*) oathtool -c $counter $SECRET ;; *) echo "\$LAB_SSH_PASSWORD" ;; esac
END
chmod +x askpass
SSH_ASKPASS=$PWD/askpass SSH_ASKPASS_REQUIRE=force ssh -F config -MNf code >master.log 2>&1
gets_in code openssh lab
gets_in behind openssh keyonly
refused "\`host_key\` cannot be checked through it" code openssh true "$pin"
cat >master.lua <<'END'
local machine, ops, ssh = require "local", require "ops", require "ssh"
local host = ssh.connect { host = "code", transport = "openssh", config = "config" }
local text = ("0123456789"):rep(500000)
local result = host:read({ "sh", "-c", "wc -c; echo said >&2; exit 255" }, { stdin = text, accept = "any" })
assert(result.stdout == "5000000\n" and result.stderr == "said\n" and result.exit_code == 255)
host:write_file("large", text)
host:get("large", "copy")
assert(machine.read_file "copy" == text)
assert(host:read({ "cat" }, { pty = true, stdin = "typed\n" }).stdout:find "typed")
ops.each({ 1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12 }, { parallel = 12 }, function() host:read { "true" } end)
assert(not ssh.connect({ host = "127.9.0.1", port = 1, via = host }):alive())
local _, failure = pcall(host.run, host, { "sh", "-c", "kill -KILL $$" })
assert(failure.code == "ssh.lost" and failure.maybe_applied, tostring(failure))
END
run run master.lua
exits 0 "commands, files and tunnels through the user's master"
holds "the master still runs" ssh -F config -O check code

export SSH_AUTH_SOCK=$sockets/agent
agent=$(ssh-agent -a "$SSH_AUTH_SOCK" | sed -n 's/^SSH_AGENT_PID=\([0-9]*\).*/\1/p')
ssh-add -q "$LAB_SSH_KEY"
run run in.lua forwarding openssh "ssh-add -L"
prints "$(ssh -F config forwarding ssh-add -L)"
echo "h address=127.9.0.1 ssh_config=config ansible_ssh_common_args='-CAL 80:db:80 -o MACs=hmac-sha1,hmac-sha2-256'" >hosts.ini
OPSHOST_SSH_TRANSPORT=openssh run hosts -i hosts.ini read h -- ssh-add -L
holds "-A in an inventory forwards the agent" grep -qF "$(cut -d ' ' -f 2 "$LAB_SSH_KEY.pub")" "$TMPDIR/stdout"
same "only -L is ignored" 1 "$(grep -c 'is ignored' "$TMPDIR/stderr")"
run hosts -i hosts.ini read h -- true
for text in '-L of the host "h" is ignored: opshost opens no forwarding' 'MACs of the host "h" is ignored' \
  'the ssh option -A of the host "h" is ignored: the built-in ssh client lacks it; set ssh_transport=openssh'; do
  holds "the built-in client says: $text" grep -qF -- "$text" "$TMPDIR/stderr"
done

cat >change.lua <<'END'
local host = require("ssh").connect { host = "127.9.0.1", transport = "openssh", config = "config" }
local _, failure = pcall(host.run, host, { "sh", "-c", "echo sent >>" .. require("ops").args[1] .. "; exec sleep 60" })
io.write(failure.code, " ", tostring(failure.maybe_applied))
END
# start_change FILE: sets the pids `client` and `master`.
start_change() {
  "$OPSHOST" run change.lua "$LAB_SSH_DISK/$1" >outcome &
  client=$!
  wait_until test -s "$LAB_SSH_DISK/$1"
  master=$(pgrep -P "$client" -x ssh)
}
start_change first
kill -KILL "$master"
wait "$client" || :
same "a change whose ssh dies is in doubt, and is sent once" "ssh.lost true sent" "$(<outcome) $(<"$LAB_SSH_DISK/first")"
start_change second
kill -KILL "$client"
holds "ssh ends with a killed opshost" wait_until has_ended "$master"

cat >step.lua <<'END'
local procedure, ssh = require "ops.procedure", require "ssh"
return procedure.define { summary = "One command", uses = { ssh = "change" }, run = function(ctx)
  ctx:step("work", { run = function()
    local line = "echo sent >>third; until [ -e go ]; do sleep 0.05; done"
    ssh.connect({ host = "newest", config = "config" }):run({ "sh", "-c", line }, { cwd = os.getenv "LAB_SSH_DISK" })
  end })
end }
END
OPSHOST_SSH_TRANSPORT=openssh "$OPSHOST" run step.lua >outcome 2>&1 &
client=$!
wait_until test -s "$LAB_SSH_DISK/third"
kill -KILL "$client"
wait "$client" 2>/dev/null || :
touch "$LAB_SSH_DISK/go"
run resume last
exits 0 "a resume asks about a command through the transport that sent it"
same "that command is sent once" sent "$(<"$LAB_SSH_DISK/third")"
same "masters that opshost has left" "" "$(pgrep -f 'ControlPath=.*/opshost-ssh-' || :)"
finish
