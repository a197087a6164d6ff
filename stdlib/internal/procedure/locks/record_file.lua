-- The file on an ssh host in which the runs of one procedure note their work. docs/internals/formats.md has its format.
--
-- A run appends its entry first, and then reads the file. So if two runs begin together, one sees the other.
local native = ...

local frames = native.internal("procedure/frame")
local text = native.internal("front/text")

local record_file = {}

---@class procedure.RecordEntry
---@field run string
---@field process string  a random word; a resume has a new one
---@field procedure string
---@field summary string  a hash of the procedure's summary
---@field user string
---@field machine string
---@field time string  by the operator's clock
---@field host string  the run's name for this host
---@field state "working"|"ended"|"rolled back"|"withdrawn"  "withdrawn" cancels the process's last entry
---@field begins boolean?  the run is about to make changes
---@field blocks string[]  in effect
---@field left string[]  the blocks that the run has left since its last entry
---@field dropped string[]  the latest runs whose entries were deleted
---@field earliest number?  the earliest time at which it can have been appended, as native.now() counts; nil: unknown
---@field latest number?  the latest such time
---@field has_remains boolean?  the rollback has left changes

--- Seconds. A record is only a hint, so a slow host must not hold up a run.
local TIMEOUT = 5
--- Seconds. Neither os.time() nor the time of an entry has a fraction.
local CLOCK_RESOLUTION = 1
local MOST_BYTES = 256 * 1024
local STATES = { working = true, ended = true, ["rolled back"] = true, withdrawn = true }
local RUN_ID = "^%w[%w_-]*$"

--- The input has a line with the entry, and one with a pattern for the lines to delete; each may be empty. The usual
--- path starts only `tail`. The place is that of tracked commands (bindings/ssh/exec/job_script.cpp).
--- `-e` comes before `-f`, because another run may create the file between the two tests.
local SCRIPT = [[
umask 077; IFS= read -r entry; IFS= read -r outdated; base=${HOME:-/nonexistent}/.opshost/runs
[ -z "$entry" ] || [ -d "$base" ] || mkdir -p "$base"
if [ ! -O "$base" ] || [ ! -w "$base" ]; then
  base=/var/tmp/opshost-$(id -u)
  [ -z "$entry" ] || [ -d "$base" ] || mkdir "$base"
  [ ! -L "$base" ] && [ -O "$base" ] || exit 0
fi
read -r host </proc/sys/kernel/hostname || host=$(uname -n)
read -r boot </proc/sys/kernel/random/boot_id; read -r uptime idle </proc/uptime
file=$base/runs.$host.$2
[ ! -e "$file" ] || [ -f "$file" ] || exit 0
[ -z "$entry" ] || printf '\n%s %s %s\n' "${boot:--}" "${uptime:-0}" "$entry" >>"$file"
if [ -n "$outdated" ]; then
  LC_ALL=C grep -a -v -E "$outdated" "$file" >"$file.$$" && mv "$file.$$" "$file" || rm -f "$file.$$"
fi
printf '\nnow %s %s\n' "${boot:--}" "${uptime:-0}"
[ "$3" = 0 ] || tail -c "$3" "$file"
]]

---@param value any
---@return string[]
local function texts_of(value)
  return text.map(type(value) == "table" and value or {}, function(one) return type(one) == "string" and one end)
end

--- By their text. Several names of one machine share a file.
---@type table<string, table|false|nil>
local parsed = {}

---@param json string
---@return table|false  false: it is damaged, or of a later format
local function parse(json)
  local ok, entry = native.pcall(native.parse_json, json)
  if not ok and native.is_stop(entry) then error(entry, 0) end
  if not ok or type(entry) ~= "table" or entry.format ~= 1 or not STATES[entry.state] then return false end
  for _, field in ipairs { "run", "process", "summary", "user", "machine", "time", "host" } do
    if type(entry[field]) ~= "string" then return false end
  end
  for _, field in ipairs { "blocks", "left", "dropped" } do entry[field] = texts_of(entry[field]) end
  return entry.run:find(RUN_ID) ~= nil and entry
end

--- When an entry was appended. The host's uptime tells that best, but it starts again with the host or its container.
---@param entry procedure.RecordEntry
---@param age_by_uptime number?  seconds; nil: the entry is from an earlier boot
---@param now number
---@return { earliest: number?, latest: number? }
local function time_range(entry, age_by_uptime, now)
  if age_by_uptime and age_by_uptime >= 0 then
    return { earliest = now - age_by_uptime, latest = now - age_by_uptime }
  end
  local time = native.parse_timestamp(entry.time)
  local age = time and os.time() - time
  if not age or age < 0 then return {} end
  return { earliest = now - age - CLOCK_RESOLUTION, latest = now - age + CLOCK_RESOLUTION }
end

---@param output string
---@return procedure.RecordEntry[]
local function entries_of(output)
  local received, entries = native.now(), {}
  local boot, uptime, content = output:match("\nnow (%S+) ([%d.]+)\n(.*)")
  for line in (content or ""):gmatch("[^\n]+") do
    local then_boot, then_uptime, json = line:match("^(%S+) (%d+%.?%d*) ({.*})$")
    if json and parsed[json] == nil then parsed[json] = parse(json) end
    if json and parsed[json] then
      local age = then_boot == boot and boot ~= "-" and (tonumber(uptime) or 0) - tonumber(then_uptime) or nil
      entries[#entries + 1] = setmetatable(time_range(parsed[json], age, received), { __index = parsed[json] })
    end
  end
  return entries
end

---@param fn function
---@param ... any
---@return any ...
local function call(fn, ...) return fn(...) end

--- Calls fn(...) outside of the script's steps, permissions and recording. Returns nil if it fails.
---@param fn function
---@param ... any
---@return any
function record_file.quietly(fn, ...)
  local scope = { uses = { ssh = "observe", ["local"] = "observe" }, step = false, read_only = true }
  local ok, result = native.pcall(frames.scoped, scope, native.unrecorded or call, fn, ...)
  if ok then return result end
  if native.is_stop(result) then error(result, 0) end
  native.log("debug", "the record of runs on a host is not available: " .. native.to_error(result).message)
  return nil
end

---@class procedure.RecordRequest
---@field key string  of the procedure
---@field account string?  nil: the login
---@field password any  for sudo
---@field entry table?  to append
---@field outdated string[]?  the runs whose entries are to be deleted
---@field reads boolean?

--- Returns the entries in the order of the file; nil: the host has not answered.
---@param handle any
---@param request procedure.RecordRequest
---@return procedure.RecordEntry[]?
function record_file.exchange(handle, request)
  local outdated = request.outdated and ('^$|"run":"(%s)"'):format(table.concat(request.outdated, "|"))
  local input = ("%s\n%s\n"):format(request.entry and native.json_text(request.entry) or "", outdated or "")
  -- With this name, the script runs in the open shell of ready steps (bindings/ssh/exec/kept_shell.cpp).
  local argv = { "sh", "-c", SCRIPT, "ops.ensure", "", request.key, tostring(request.reads and MOST_BYTES or 0) }
  local result = record_file.quietly(handle.read, handle, argv, { stdin = input, timeout = TIMEOUT, accept = "any",
    as_user = request.account or false, as_user_password = request.account and request.password or nil })
  return result and entries_of(result.stdout)
end

return record_file
