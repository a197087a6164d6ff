#!/usr/bin/env bash
# A journal that was edited on the machine with the copies runs no file and no program on the machine that takes it over.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
source "$OPSHOST_SOURCE/tests/cli/team/team.sh"
world=$(mktemp -d "$LAB_SSH_DISK/edited.XXXXXX")
trap 'rm -rf "$world"' EXIT
chmod 777 "$world"

# Each of these leaves the file `ran`.
mkdir -p origin/.git outside
printf '#!/bin/sh\ntouch %s/ran\necho "{}"\n' "$team" | tee origin/tool.sh >outside/tool.sh
chmod 755 origin/tool.sh outside/tool.sh
echo "require('local').read { 'touch', '$team/ran' }" | tee origin/plain.lua outside/site.lua >outside/deploy.lua
echo 'return require("ops.procedure").define { summary = "x", uses = {}, run = function() end }' >>outside/deploy.lua

printf 'journal_copy = "ops1"\ninventory = "hosts.ini"\n' >origin/opshost.toml
echo "web1 ansible_host=${LAB_SSH_ADDRESS_PREFIX}1 ansible_port=$LAB_SSH_PORT ansible_user=$LAB_SSH_KEY_USER" \
  "ansible_ssh_private_key_file=$LAB_SSH_KEY ansible_ssh_common_args='-o UserKnownHostsFile=$LAB_SSH_KNOWN_HOSTS'" \
  >origin/hosts.ini
cat >origin/deploy.lua <<LUA
local ensure, machine, procedure, ssh = require "ops.ensure", require "local", require "ops.procedure", require "ssh"
return procedure.define {
  summary = "Deploy", uses = { ssh = "change", ["local"] = "change" },
  params = { token = procedure.param.string { default = "env:HOME" }, file = procedure.param.path { optional = true } },
  run = function(ctx, p)
    require("ops.secret").from(p.token)
    local host = ssh.connect(ctx:fact("host", function() return require("ops.inventory").hosts()[1] end))
    ensure.on(ctx, machine, { backups = "$team/backups" }):file("$team/note", "new\n")
    ctx:step("command", { undo = function() end, run = function() host:run { "cat", "$world/gate" } end })
    ctx:step("last", function() ssh.connect("web1"):run { "true" } end)
  end,
}
LUA

unset OPSHOST_HOST_RECORDS
new_team
as alice
echo old >"$team/note"
mkfifo -m 666 "$world/gate"
"$OPSHOST" run deploy.lua &
exec 7>"$world/gate"
kill -KILL $!
{ wait $! || true; } 2>/dev/null
exec 7>&-
id=$(newest_run)
wait_until is_disconnected "$id"
rm "$world/gate"
touch "$world/gate"
cp -a "$team/ops1" "$team/unedited"
as bob

# edited WHAT EXIT_CODE PYTHON [OPTION...]
edited() {
  rm -rf "$team/ops1" "$team/bob.state"
  cp -a "$team/unedited" "$team/ops1"
  # The host would show that this copy is outdated.
  sed -i "/\"is_taken_over\":true.*\"run\":\"$id\"/d" "$(getent passwd "$LAB_SSH_KEY_USER" | cut -d: -f6)"/.opshost/runs/runs.*
  /usr/bin/python3 -B "$OPSHOST_SOURCE/tests/stdlib/teams/edit_journal.py" "$team/ops1/runs/$id/journal.jsonl" \
    "import hashlib; outside = '$team/outside'; tool = outside + '/tool.sh'; checkout = '$team/alice'
def as_script(path, real): start.update(script=path, procedure=path, files=[
    {'name': path, 'origin': 'disk', 'sha256': hashlib.sha256(open(real, 'rb').read()).hexdigest()}])
$3"
  if [[ ${4:-} == abandon ]]; then
    run abandon "$id" --take-over --reason edited
  elif [[ ${4:-} == plan ]]; then
    run plan --rollback "$id"
  else
    run resume "$id" --take-over --in-doubt retry "${@:4}"
  fi
  exits "$2" "$1"
  holds "$1: nothing has run" test ! -e "$team/ran"
  rm -f "$team/ran"
}

edited "no edit" 0 pass
edited "a procedure outside of the checkout" 5 "as_script(outside + '/deploy.lua', outside + '/deploy.lua')" --edited
edited "the same by .." 5 "as_script(checkout + '/../outside/deploy.lua', outside + '/deploy.lua')" --edited
edited "the same by a move" 5 "as_script('/x/deploy.lua', outside + '/deploy.lua')
add('session', mode='resume', copy='ops1', who=start['who'], setup={'move': {'from': '/x', 'to': outside + '/../outside'}})" --edited
edited "a plain script of the checkout" 5 "as_script(checkout + '/plain.lua', checkout + '/plain.lua')"
edited "a script folder" 0 "start['setup']['script_folders'].insert(0, outside)"
edited "a working directory" 0 "start['cwd'] = outside"
edited "a vault password program" 0 "start['setup']['vault_password_file'] = tool"
edited "an inventory program" 5 "start['inventory']['file'] = tool"
edited "one in the checkout" 5 "start['inventory']['file'] = checkout + '/tool.sh'"
edited "a directory with one" 5 "start['inventory']['file'] = checkout"
edited "the machine of the copy" 0 "start['copy'] = 'ops1:' + tool"
hostile="{'vars': {'ssh_options': ['ProxyCommand=' + tool]}, 'password': 'command:' + tool}"
edited "the login of a host" 0 "start['hosts'][0].update($hostile)" --edited
edited "that of a host in a fact" 0 "[r['value'].update($hostile) for r in records if r['k'] == 'fact' and r['path'] == 'host']"
edited "that of a running command" 0 "[r['value'].update(options=['ProxyCommand=' + tool]) for r in records if r.get('key') == 'tracked']"
in_record="[r['login'].update(options=['ProxyCommand=' + tool]) for r in records if 'login' in r][0]"
edited "that of a record on a host" 7 "$in_record" --rollback
edited "the same for abandon" 0 "$in_record" abandon
edited "an inventory program for abandon" 0 "start['inventory']['file'] = tool" abandon
without_script="start['api'] = 1; start['uses']['plain'] = 'observe'"
edited "a module for the rollback of an old run" 5 "$without_script" --rollback
edited "the same in its plan" 5 "$without_script" plan
edited "a reference in a parameter" 3 "start['params']['token'] = 'command:' + tool"
edited "a path in a parameter" 3 "start['params']['file'] = tool"
edited "which the operator can accept" 0 "start['params']['file'] = tool" --answer "parameter file=$team/outside/tool.sh"
edited "a value in another file" 2 "start['params'] = {'\$file': '../../../outside/tool.sh', 'sha256': ''}"
edited "the undo of a file of the first machine" 7 pass --rollback
same "leaves the file of this one" new "$(cat "$team/note")"

finish
