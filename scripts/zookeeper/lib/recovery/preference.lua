-- The raised epoch with which zookeeper.recover makes one member win the election. It must not outlive a recovery that
-- fails: in a later election that member would win against newer data.
local disk = require "zookeeper.lib.survey.disk"
local times = require("zookeeper.library").settings.times

local preference = {}

-- Arguments: dataDir, the epoch, the member's id. A server does not start if acceptedEpoch is below currentEpoch, so
-- that comes first.
local WRITE_EPOCH = [[
set -eu
cd "$1/version-2"
for name in acceptedEpoch currentEpoch; do
  printf %s "$2" >"$name.opshost"
  chown "$(stat -Lc %u:%g .)" "$name.opshost"
  sync "$name.opshost"
  mv "$name.opshost" "$name"
  sync .
done
grep -qs '^ *[0-9]' "$1/myid" || [ -z "$3" ] || { echo "$3" >"$1/myid" && chmod 0644 "$1/myid"; }]]

-- Arguments: dataDir, the raised epoch, then the earlier currentEpoch and acceptedEpoch. Any other value is from an
-- election, and stays.
local LOWER_EPOCH = [[
set -eu
cd "$1/version-2"
raised=$2
lower() {
  [ "$(cat "$1" 2>/dev/null)" = "$raised" ] || return 0
  printf %s "$2" >"$1.opshost"
  chown "$(stat -Lc %u:%g .)" "$1.opshost"
  sync "$1.opshost"
  mv "$1.opshost" "$1"
  sync .
}
lower currentEpoch "$3"
lower acceptedEpoch "$4"]]

--- The step that raises the epoch. It leaves the member stopped.
---@param ctx ops.procedure.Context
---@param member zookeeper.Member
---@param epoch integer
function preference.raise(ctx, member, epoch)
  ctx:step("raise the epoch", { repeatable = true, impact = "none",
    title = ("set the epoch to %d, so that it wins the election"):format(epoch),
    run = function()
      -- A reboot may have started it, and a running server does not read its epoch files again.
      member:stop()
      member.host:run({ "sh", "-c", WRITE_EPOCH, "sh", member.layout.data_dir, ("%d"):format(epoch),
        member.layout.id or "" }, { timeout = times.start })
    end })
end

--- Stops the member and restores its epochs, unless an election has replaced the raised one.
---@param member zookeeper.Member
---@param epoch integer  the raised one
---@param before zookeeper.Disk  the files from which it starts
function preference.withdraw(member, epoch, before)
  local epochs, raised = disk.probe(member).epochs, ("%d"):format(epoch)
  if epochs.currentEpoch ~= raised and epochs.acceptedEpoch ~= raised then return end
  member:stop()
  member.host:run({ "sh", "-c", LOWER_EPOCH, "sh", member.layout.data_dir, raised, ("%d"):format(before.epoch),
    ("%d"):format(before.accepted) }, { timeout = times.start, repeatable = true })
end

return preference
