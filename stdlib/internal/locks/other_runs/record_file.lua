-- The file on an ssh host in which the runs of one procedure note their work. docs/internals/formats.md has its format.
--
-- A run appends its entry first, and then reads the file. So if two runs begin together, one sees the other.
local native = ...

local frames = native.internal("process/frame")
local text = native.internal("front/text")

local record_file = {
  --- Seconds, for an exchange whose failure does no harm.
  SHORT_WAIT = 5,
}

--- Anybody with the account can write an entry, so its texts are untrusted.
---@class others.Entry
---@field run string
---@field process string  a random word; a resume has a new one
---@field session string?  see record_setup.session_of
---@field is_taken_over boolean?  the process has got the run from another machine
---@field plan string?  the run has sent an unrepeatable change of this saved plan
---@field procedure string
---@field summary string  a hash of the procedure's summary
---@field user string
---@field machine string
---@field copy string?  the machine that has a copy of the run's journal
---@field time string  by the operator's clock, and only for people
---@field age number?  seconds since the start of the run; nil in a resume
---@field host string  the run's name for this host
---@field state "working"|"ended"|"rolled back"|"withdrawn"  "withdrawn" cancels the process's last entry
---@field begins boolean?  the run is about to make changes
---@field locks boolean?  see others.Run; nil: 0.7.0 has written the entry
---@field blocks string[]  in effect
---@field subjects string[]  that the run has changed on this host
---@field has_all_subjects boolean?
---@field ended_by string?  the entry is written for the run by another one, or by "abandon"
---@field left string[]  0.7.0: the blocks that the run has left since its last entry
---@field dropped string[]  the runs after which the entries of a run were deleted
---@field has_remains boolean?  the rollback has left changes
---@field boot string  this field and the next one are from its line
---@field uptime number

---@class others.Reading
---@field entries others.Entry[]  in the order of the file
---@field commands table<string, string?>  the id of a run -> the pid of its tracked command that is running
---@field boot string
---@field uptime number
---@field received number  as native.now() counts

local MOST_BYTES, LONGEST_NAME = 256 * 1024, 200
local STATES = { working = true, ended = true, ["rolled back"] = true, withdrawn = true }
local RUN_ID = "^%w[%w_-]*$"

--- The input has a line with the entry, and one with a pattern for the lines to delete; each may be empty. The usual
--- path starts only `tail`. The places are those of tracked commands (bindings/ssh/exec/job_script.cpp).
--- - Hosts may share a home, so the file has the hostname. A renamed host keeps the file that it had.
--- - `-e` comes before `-f`, because another run may create the file between the two tests.
--- - The uptime comes last, so that it is fresh when it arrives.
local SCRIPT = [[
umask 077; IFS= read -r entry; IFS= read -r outdated; key=$2 most=$3 fences=$4
base=${HOME:-/nonexistent}/.opshost/runs; jobs=${base%/*}/jobs
[ -z "$entry" ] || [ -d "$base" ] || mkdir -p "$base"
if [ ! -O "$base" ] || [ ! -w "$base" ]; then
  base=/var/tmp/opshost-$(id -u); jobs=$base
  [ -z "$entry" ] || [ -d "$base" ] || mkdir "$base"
  [ ! -L "$base" ] && [ -O "$base" ] || exit 0
fi
for fence in $fences; do find "$base" -name 'taken.*' -mtime +7 -exec rm -f {} +; true >"$base/taken.$fence"; done
read -r host </proc/sys/kernel/hostname || host=$(uname -n)
read -r machine </etc/machine-id; read -r boot </proc/sys/kernel/random/boot_id; read -r uptime idle </proc/uptime
is_own() {
  name=${1##*/runs.}; name=${name%.*}
  case $host. in "$name".*) return 0 ;; esac
  case $name in "$host".*) return 0 ;; esac
  [ -n "$machine" ] && grep -q -F "\"machine_id\":\"$machine\"" "$1"
}
file=$base/runs.$host.$key
[ -e "$file" ] || for old in "$base"/runs.*.$key; do
  [ -f "$old" ] && is_own "$old" || continue
  if [ "$key" = '*' ]; then echo; tail -c "$most" "$old"; else file=$old; fi
done
[ ! -e "$file" ] || [ -f "$file" ] || exit 0
[ -z "$entry" ] ||
  printf '\n%s %s {"machine_id":"%s",%s\n' "${boot:--}" "${uptime:-0}" "$machine" "${entry#?}" >>"$file"
if [ -n "$outdated" ]; then
  LC_ALL=C grep -a -v -E "$outdated" "$file" >"$file.$$" && mv "$file.$$" "$file" || rm -f "$file.$$"
fi
[ "$most" != 0 ] || exit 0
echo; tail -c "$most" "$file"
for job in "$jobs"/*/opshost.*; do
  [ -f "$job/pid" ] && [ ! -f "$job/code" ] || continue
  read -r pid <"$job/pid" && read -r start <"$job/start" && read -r its_boot <"$job/boot" || continue
  read -r stat <"/proc/$pid/stat" && set -- ${stat##*) } || continue
  [ "$its_boot" != "$boot" ] || [ "${20}" != "$start" ] || printf '\nrunning %s %s\n' "${job##*/}" "$pid"
done
read -r uptime idle </proc/uptime; printf '\nnow %s %s\n' "${boot:--}" "${uptime:-0}"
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
  local ok, entry = frames.catch(native.parse_json, json)
  if not ok or type(entry) ~= "table" or entry.format ~= 1 or not STATES[entry.state] then return false end
  for _, field in ipairs { "run", "process", "summary", "user", "machine", "time", "host" } do
    if type(entry[field]) ~= "string" then return false end
  end
  for _, field in ipairs { "user", "machine", "time", "procedure", "copy", "ended_by" } do
    entry[field] = type(entry[field]) == "string" and native.printable(entry[field]:sub(1, LONGEST_NAME)) or nil
  end
  for _, field in ipairs { "blocks", "subjects", "left", "dropped" } do entry[field] = texts_of(entry[field]) end
  entry.age = type(entry.age) == "number" and entry.age or nil
  return entry.run:find(RUN_ID) ~= nil and entry
end

---@param output string
---@return others.Reading
local function reading_of(output)
  local reading = { entries = {}, commands = {}, received = native.now(), boot = "-", uptime = 0 }
  for line in output:gmatch("[^\n]+") do
    local boot, uptime, json = line:match("^(%S+) (%d+%.?%d*) ({.*})$")
    if json and parsed[json] == nil then parsed[json] = parse(json) end
    if json and parsed[json] then
      local entry = { boot = boot, uptime = tonumber(uptime) }
      table.insert(reading.entries, setmetatable(entry, { __index = parsed[json] }))
    end
    local id, pid = line:match("^running opshost%.([^. ]+)%S* (%d+)$")
    if id then reading.commands[id] = pid end
    boot, uptime = line:match("^now (%S+) (%d+%.?%d*)$")
    if boot then reading.boot, reading.uptime = boot, tonumber(uptime) end
  end
  return reading
end

---@param fn function
---@param ... any
---@return any ...
local function call(fn, ...) return fn(...) end

--- Calls fn(...) outside of the script's steps, permissions and recording.
---@param fn function
---@param ... any
---@return any  nil: it has failed
---@return table? failure
function record_file.quietly(fn, ...)
  local scope = { uses = { ssh = "observe", ["local"] = "observe" }, step = false, read_only = true }
  local ok, result = frames.catch(frames.scoped, scope, native.unrecorded or call, fn, ...)
  if ok then return result, nil end
  native.log("debug", "the record of runs on a host is not available: " .. native.to_error(result).message)
  return nil, native.to_error(result)
end

--- The key of a procedure's file, which is the same in each checkout.
---@param procedure string  its path, or its name for `require`
---@return string key
---@return string name
function record_file.key_of(procedure)
  local name = procedure:match("[^/]*$"):gsub("%.lua$", "")
  return native.sha256(name):sub(1, 16), name
end

--- A takeover writes a file with this name beside the record. The ready steps of that process then fail on the host.
---@param run string
---@param session string
---@return string
function record_file.fence_of(run, session) return run .. "." .. session end

--- The first line for the script of a ready step.
---@param fence string
---@return string
function record_file.fence_test(fence)
  return ('for f in "${HOME:-}"/.opshost/runs/taken.%s /var/tmp/opshost-*/taken.%s; do [ ! -O "$f" ] || fail 74'
    .. ' "another machine has taken the run over"; done; unset f\n'):format(fence, fence)
end

---@class others.Request
---@field key string  of the procedure; "*" reads the files of all procedures
---@field account string?  nil: the login
---@field password any  for sudo
---@field entry table?  to append
---@field outdated string[]?  the runs whose entries are to be deleted
---@field fences string[]?  see fence_of
---@field reads boolean?
---@field timeout number?  nil: that of the connection

--- A host that cannot store the file has no entries.
---@param handle any
---@param request others.Request
---@return others.Reading?  nil: the script has not run to its end
---@return table? failure
function record_file.exchange(handle, request)
  local outdated = request.outdated and ('^$|"run":"(%s)"'):format(table.concat(request.outdated, "|"))
  local input = ("%s\n%s\n"):format(request.entry and native.json_text(request.entry) or "", outdated or "")
  -- With this name, the script runs in the open shell of ready steps (bindings/ssh/exec/kept_shell.cpp).
  local argv = { "sh", "-c", SCRIPT, "ops.ensure", "", request.key, tostring(request.reads and MOST_BYTES or 0),
    table.concat(request.fences or {}, " ") }
  local options = { stdin = input, timeout = request.timeout, accept = "any", as_user = request.account or false,
    as_user_password = request.account and request.password or nil }
  local result, failure = record_file.quietly(handle.read, handle, argv, options)
  -- The connection may have been idle since the host's turn, or since its reboot.
  if failure and failure.code == "ssh.lost" then
    result, failure = record_file.quietly(handle.read, handle, argv, options)
  end
  return result and reading_of(result.stdout), failure
end

return record_file
