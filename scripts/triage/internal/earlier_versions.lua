-- What recordings, stubs and unfinished runs of earlier versions lack. See docs/internals/recordings.md.

---@type library.EarlierVersions
local earlier = {}

earlier.added_checks = { ["triage.lib.mysql_pair"] = "is_declared" }

--- True for the commands for logs, web servers, trust, changes, timers, /etc/hosts, PostgreSQL and Redis.
---@param call test.Call
---@param is_from library.IsFrom
---@return boolean
local function is_added_command(call, is_from)
  local argv = type(call.args[1]) == "table" and call.args[1] or {}
  if argv[4] == "opshost-changes" then return true end
  if argv[4] ~= "opshost-triage" then return false end
  if tostring(argv[3]):find("^getent ") then return true end
  local checks_trust = tostring(argv[3]):find(" -verify_hostname ", 1, true) ~= nil
  for _, place in ipairs { "lib/logs/", "lib/web/servers", "checks/services/timers", "checks/%l+/servers" } do
    if is_from("triage/" .. place) then return true end
  end
  return checks_trust
end

---@param call test.Call
---@param is_from library.IsFrom
---@return library.DefaultAnswer?
function earlier.default_answer(call, is_from)
  if is_added_command(call, is_from) then return { empty = { stdout = "end\n" } } end
  if is_from "triage/checks/kubernetes/routes%.lua" then return { error_code = "k8s.no_kind" } end
  -- Triage skips a container or a pod that is gone.
  if is_from "triage/lib/%l+/containers%.lua" then return { error_code = call.module .. ".not_found" } end
  return nil
end

--- Each triage begins with the survey of lib/survey_script.lua. An older one has fewer kinds of lines, which triage
--- accepts.
---@param argv any
---@return boolean
function earlier.is_growing_command(argv)
  return type(argv) == "table" and argv[4] == "opshost-triage" and #argv == 6
    and tostring(argv[3]):find("program=$1 percent=$2", 1, true) ~= nil
end

return earlier
