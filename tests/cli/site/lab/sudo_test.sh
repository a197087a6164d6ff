#!/usr/bin/env bash
# --sudo and ssh_as_user: which setting wins, and that a run keeps its user.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
said() { holds "it says: $1" grep -qF -- "$1" "$TMPDIR/stderr"; }
printed() { holds "it prints: $1" grep -qF -- "$1" "$TMPDIR/stdout"; }

# Logins have a /tmp of their own.
files=$(mktemp -d /dev/shm/opshost-sudo.XXXXXX)
trap 'rm -rf "$files"' EXIT
chmod 755 "$files"
mkdir -p ~/.ssh
printf '%s\n' "Port $LAB_SSH_PORT" "User keyonly" "IdentityFile $LAB_SSH_KEY" "UserKnownHostsFile $LAB_SSH_KNOWN_HOSTS" \
  >~/.ssh/config
cat >hosts.ini <<'END'
plain ansible_host=127.9.0.1
admin ansible_host=127.9.0.2 ssh_as_user=true
other ansible_host=127.9.0.3 ssh_as_user=mon
gate ansible_host=127.9.0.4 ansible_user=mon ssh_as_user=lab
behind ansible_host=127.9.0.5 via=gate ssh_as_user=root
here ansible_connection=local ssh_as_user=nobody
END
users() {
  run hosts read --json "$@" -- id -un
  jq -r '[.[] | .stdout // .error.message | rtrimstr("\n")] | join(" ")' "$TMPDIR/stdout"
}

same "the inventory" "keyonly root mon root" "$(users -i hosts.ini plain,admin,other,behind)"
same "--sudo wins" "root root root" "$(users -i hosts.ini --sudo plain,other,behind)"
same "--sudo-user" "lab lab" "$(users -i hosts.ini --sudo-user lab plain,admin)"
same "--as-user wins" "mon" "$(users -i hosts.ini --sudo --as-user mon admin)"
same "without an inventory" "root" "$(users --sudo 127.9.0.1)"

TERM=dumb on_terminal repl -i hosts.ini <<<$':sh other id -un\n:sh here id -un\n:sh other -u root id -un\n\4'
same "the prompt" "other: mon here: nobody other: root" "$(grep -E '^(other|here): ' "$TMPDIR/stdout" | xargs)"

# as_login USER ARGUMENT...: opshost on this machine, for a user other than root.
as_login() {
  (cd "$files" && setpriv --reuid "$1" --regid "$(id -g "$1")" --init-groups env -i "PATH=$PATH" ./opshost "${@:2}") \
    >"$TMPDIR/stdout" 2>&1 || true
}
install "$OPSHOST" "$files/opshost"
install -m 600 <(seq -f "$(date '+%F %T') FATAL row %g is lost" 12) "$files/app.log"
echo "return { settings = { triage = { timeout = '40s', logs = { files = { '$files/app.log' } } } } }" >"$files/site.lua"
as_login keyonly triage --scripts . --only logs
same "a user does not see root's log" 0 "$(grep -c 'is lost' "$TMPDIR/stdout")"
as_login keyonly triage --scripts . --only logs --sudo
printed "is lost"
as_login nobody triage --scripts . --only logs --sudo
printed "sudo has failed, so the checks ran as the login"

cat >off.lua <<LUA
local ssh = require "ssh"
local host = ssh.connect "admin"
local off = { as_user = false }
host:write_file("/tmp/sudo-off", "a", off)
host:edit("/tmp/sudo-off", function() return "b" end, { as_user = false, backup = ".old" })
print(host:read({ "stat", "-c", "%U", "/tmp/sudo-off.old" }).stdout .. host:read({ "id", "-un" }, { as_user = false }).stdout
  .. ssh.connect { host = "admin", as_user = false }:read({ "id", "-un" }).stdout .. ssh.default_user(host))
print(require("ops").try(function() host:edit("$files/private", string.upper, off) end, { "ssh.permission" }) == nil)
host:run { "rm", "/tmp/sudo-off", "/tmp/sudo-off.old" }
LUA
install -m 600 /etc/hostname "$files/private"
run run -i hosts.ini --sudo off.lua
exits 0 "as_user = false"
prints $'keyonly\nkeyonly\nkeyonly\nroot\ntrue'
run run -i hosts.ini off.lua --sudo
exits 0 "--sudo after the name of a script without arguments"
prints $'keyonly\nkeyonly\nkeyonly\nroot\ntrue'

# --- a run keeps its user

cat >deploy.lua <<LUA
return require("ops.procedure").define { summary = "x", uses = { ssh = "destroy" }, run = function(ctx)
  local host = require("ssh").connect "127.9.0.1"
  require("ops.ensure").on(ctx, host, { backups = "$files/backups" }):file("$files/conf", "new\n")
  ctx:step("check", { run = function()
    host:read { "test", "-e", "$files/ready" }
    host:run { "touch", "$files/last" }
  end, undo = function() host:run { "rm", "-f", "$files/last" } end })
end }
LUA
echo old >"$files/conf"
run plan --save plan.json deploy.lua --sudo
exits 10 "a plan"
printed "Host:run({\"touch\", \"$files/last\"}, {as_user = \"root\"})"
run run --as-planned plan.json
exits 2 "the saved plan has the option"
same "the file" new "$(cat "$files/conf")"
run resume last --sudo-user mon
said "began with --sudo, and all its steps run as the same user; omit --sudo and --sudo-user, or begin a new run"
touch "$files/ready"
run resume last
exits 0 "a resume"
same "its user" root "$(stat -c %U "$files/last")"
run resume last --rollback
exits 0 "a rollback"
same "the old file" old "$(cat "$files/conf")"
holds "the undo ran as root" test ! -e "$files/last"

run run --sudo --record deploy.rec deploy.lua
exits 0 "a recording"
echo 'require("ops.test").test("x", function(site) site:replay "deploy.rec" site:run "deploy.lua" end)' >deploy_test.lua
run test deploy_test.lua
exits 0 "its replay has the option"

cat >own.lua <<'LUA'
local procedure = require "ops.procedure"
return procedure.define { summary = "x", uses = { ssh = "observe" },
  params = { sudo = procedure.param.boolean { default = false, doc = "x" } },
  run = function(_, p) io.write(tostring(p.sudo), " ", require("ssh").connect("127.9.0.1"):read({ "id", "-un" }).stdout) end }
LUA
run run own.lua --sudo
prints "true keyonly"
run run --sudo own.lua
prints "false root"
sed '1i local _ = require("ssh").connect "127.9.0.1"' deploy.lua >early.lua
run run early.lua --sudo
said "connects to a host while it is loaded, so --sudo and --sudo-user have no effect after its name; put them before the name"

# --- Ansible's variables

cat >become.ini <<'END'
off ansible_become=no ansible_become_user=mon
on ansible_become=Yes
own ansible_become=1 ssh_as_user=false
old ansible_become=True ansible_become_user=lab ansible_sudo_user=mon
login ansible_become=on ansible_become_user=mon ansible_become_flags='-H -S -n -i'
su ansible_become=t ansible_become_user=mon ansible_become_method=su ansible_become_exe='sudo su -'
odd ansible_become=maybe
flag ansible_become=y ansible_become_flags=-b
pbrun ansible_become=y ansible_become_method=community.general.pbrun
[all:vars]
ansible_host=127.9.0.1
END
cat >become.lua <<'LUA'
for _, host in ipairs(require("ops.inventory").hosts()) do
  local ok, result = pcall(function()
    return require("ssh").connect { host = host, follow_become = true }:read { "sh", "-c", 'echo "$(id -un) ${PWD##*/}"' }
  end)
  io.write(ok and result.stdout or result.message .. "\n")
end
LUA
run run -i become.ini become.lua
prints 'keyonly keyonly
root keyonly
keyonly keyonly
mon keyonly
mon mon
mon mon
ansible_become of the host "odd" is "maybe": write true or false
ansible_become_flags of the host "flag" is "-b": "-b" is not supported after sudo; set ssh_as_user_method to sudo, su or doas
ansible_become_method of the host "pbrun" is "pbrun", which is not supported; set ssh_as_user_method to sudo, su or doas'
run eval -i become.ini 'local ssh, port = require "ssh", { "printenv", "SSH_CLIENT" }
  local plain, following = ssh.connect "off", ssh.connect { host = "off", follow_become = true }
  print(plain:read(port).stdout == following:read(port).stdout)'
prints true
same "other inventories do not follow them" keyonly "$(users -i become.ini on)"
finish
