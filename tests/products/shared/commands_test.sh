#!/usr/bin/env bash
# The commands in the settings of the libraries: placeholders, the plan, older copies, and values that cannot work.
# shellcheck disable=SC2016  # no shell may expand these texts
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
export OPSHOST_STATE=$PWD/state OPSHOST_SCRIPTS=$PWD/scripts
mkdir -p scripts/tianqing
commands() { echo "return { settings = { $1 = { commands = { $2 } } } }" >scripts/site.lua; }

cat >send.lua <<'END'
local library, machine = require "tianqing.library", require "local"
return require("ops.procedure").define {
  summary = "Send one command in both forms", uses = { ["local"] = "change" },
  run = function(ctx)
    ctx:step("send", { run = function()
      machine.run(library:command("commands.unit_start", { UNIT = "%1 UNIT" }))
      machine.run { "sh", "-c", library:shell_command("commands.unit_start", { UNIT = "$1" }), "sh", "%1 UNIT" }
    end })
  end,
}
END
commands tianqing 'unit_start = { "sh", "-c", [[printf "<%s>" "$@" >>log]], "sh", "a UNIT;UNIT", "UNITS", "$HOME", "" }'
long run send.lua
words='<a %1 UNIT;%1 UNIT><UNITS><$HOME><>'
same "the arguments" "$words$words" "$(cat log)"
long plan --details send.lua
same "the setting in the details" 2 "$(grep -cx '  *uses settings.tianqing.commands.unit_start' "$TMPDIR/stdout")"
long plan --page send.lua
same "the setting on the page" 0 "$(grep -c 'uses settings' "$TMPDIR/stdout")"

rm scripts/site.lua
sed '/^site.commands = {/,/^}/d' "$OPSHOST_SOURCE/scripts/tianqing/site.lua" >scripts/tianqing/site.lua
long plan --details send.lua
holds "a full copy without commands has the defaults" grep -qF '"systemctl", "start", "--"' "$TMPDIR/stdout"

refused() {
  commands "$1" "$2"
  long plan send.lua
  exits 1 "$2"
  holds "it says: $3" grep -qF -- "$3" "$TMPDIR/stderr"
}
refused hotdb 'node_start = { "systemctl", "start", "hotdb" }' "do not name the same systemd unit"
refused hotdb 'node_stop = {}' '"commands.node_stop" is empty'
refused hotdb 'dump = { "mysqldump" }, dump_options = { "--quick" }' 'does not apply to "commands.dump"'
refused hotdb 'dump_options = { "-d" }' "write each option as --NAME"
for option in --no-data --loose_no_da --where=1 --skip-triggers --add-drop-table=0 --master-data=1; do
  refused hotdb "dump_options = { '$option' }" "has $option, with which a rollback could not restore"
done
refused tianqing 'install = { "bash", "update.sh" }' "must begin with the file name of a shell script"
refused tianqing 'install = { "update.sh", "-d", "BACKUP" }' "lacks the placeholder PASSWORD"
refused tianqing 'platform_check = { "./darwin-client", "install" }' "would install the services"
refused ark 'container_stop = { "docker", "stop" }' "lacks CONTAINER"
commands hotdb 'dump_options = { "--master-data=2", "--skip-extended-insert", "--max-allowed-packet=64M" },
  node_start = { "sudo", "/bin/systemctl", "start", "a.service" }, node_stop = { "systemctl", "-q", "stop", "a" }'
long plan send.lua
exits 10 "commands that work"

for page in "$OPSHOST_SOURCE"/docs/libraries/*.zh.md; do
  sed -n '/^return { settings/,/^} } }/p' "$page" >scripts/site.lua
  holds "${page##*/} has a site.lua" test -s scripts/site.lua
  long plan send.lua
  exits 10 "its settings are valid"
done
finish
