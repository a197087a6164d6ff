-- Adds the last log lines of a systemd unit to the error of its start. systemctl itself only points to the journal.
local native = ...

local in_place = native.internal("place")

local service_log = {}

--- systemd writes about six lines of its own for each attempt, and five more when it gives up.
local LINES = 20
local LONGEST_LINE, TIMEOUT = 400, 10

--- ". Its last log lines:" and the lines; empty if the journal has none, or this user cannot read it.
---@param unit start_limit.Unit
---@return string
function service_log.tail(unit)
  local command = { "journalctl", "--quiet", "--no-pager", "--output=short", "--lines=" .. LINES,
    "--unit=" .. unit.name }
  -- The caller reports a failure of its own, which a missing journalctl or a refusal of sudo must not replace.
  local ok, result = native.pcall(in_place.call, unit.place, "read", command, { as_user = unit.options.as_user,
    as_user_password = unit.options.as_user_password, timeout = TIMEOUT, accept = "any" })
  local lines = {}
  for line in (ok and result.stdout or ""):gmatch("[^\n]+") do
    local without_host = native.redact((line:gsub("^(%S+ +%d+ [%d:]+) %S+", "%1")))
    lines[#lines + 1] = "\n  " .. native.printable(without_host:sub(1, LONGEST_LINE))
  end
  return lines[1] and ". Its last log lines:" .. table.concat(lines) or ""
end

--- Calls `fn`. The error of a failed command or of a timeout keeps its code and fields, and gets the log.
---@param unit start_limit.Unit
---@param verb string  "start"
---@param fn function
---@return any
function service_log.on_failure(unit, verb, fn)
  if native.is_plan() then return fn() end
  local ok, result = native.pcall(fn)
  if ok then return result end
  local code = native.is_error(result) and result.code:match("%.(%l+)$")
  local hints = code and type(result.detail) == "table" and (result.detail.internal or {}).hints or {}
  if (code == "exit" or code == "timeout") and not hints.has_service_log then
    local internal = { hints = { has_service_log = true }, without_log = result.message }
    result.message = ("%s\nThe service %s did not %s%s%s"):format(result.message, unit.name, verb,
      code == "timeout" and " in time" or "", service_log.tail(unit))
    result.detail = result.detail or {}
    result.detail.internal = internal
  end
  error(result, 0)
end

return service_log
