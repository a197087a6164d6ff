-- opshost run triage.changes [HOSTS] [--since AGE] [--sudo] [--json]: one timeline of what has changed on a site.
-- Exit code 2: a host or a cluster has not answered. Changes nothing. Without an inventory: this machine.
local data, ops = require "data", require "ops"
local timeline = require "triage.internal.changes.timeline"

local words = { ... }
local USAGE = [[usage: opshost run [-i INVENTORY] triage.changes [HOSTS] [--since AGE] [--sudo] [--json]
Lists changes of packages, files in /etc, releases, services and containers, and reboots, rollouts and runs of opshost.
  HOSTS        a selection, such as db1,@web
  --since AGE  the period, such as 30m, 6h or 7d; default: 1d
  --sudo       read as root on all hosts; ssh_as_user and ansible_become are followed without it
  --json       the result as one JSON object, with all files and packages of a merged line]]
local selection, age, as_json, wants_root, index = nil, 86400, false, false, 1
while words[index] do
  local word = words[index]
  local since = word == "--since" and (words[index + 1] or "") or word:match("^%-%-since=(.*)")
  if word == "--help" or word == "-h" then
    print(USAGE)
    return
  elseif word == "--json" then
    as_json = true
  elseif word == "--sudo" then
    wants_root = true
  elseif since then
    local ok, seconds = pcall(ops.seconds, since)
    if not ok or seconds <= 0 or seconds > 3650 * 86400 then
      error(("--since takes an age such as 30m, 6h or 7d; got: %q"):format(since), 0)
    end
    age = seconds
  elseif word == "-i" or word:find("^%-%-inventory") or word:find("^%-%-limit") or word:find("^%-%-sudo%-user") then
    error(("%s is an option of opshost; put it before the name: opshost run %s ... triage.changes"):format(word,
      word), 0)
  elseif word:find("^%-") or selection then
    error("expected [HOSTS] [--since AGE] [--sudo] [--json], such as db1,@web --since 6h; got: " .. word, 0)
  else
    selection = word
  end
  index = index + (word == "--since" and 2 or 1)
end

local result, failure = ops.try(function() return timeline.read(selection, age, wants_root) end, { "inventory.*" })
-- A wrong selection is a mistake in the arguments, which needs no traceback.
if not result then error(("%s [%s]"):format(failure.message, failure.code), 0) end
print(as_json and data.to_json(result) or timeline.text(result))
if result.unknown[1] then os.exit(2) end
