-- The check web.backends: the servers that HAProxy itself considers down.
local format, list = require "triage.lib.format", require "ops.list"
local servers, settings = require "triage.lib.web.servers", require("triage.library").settings

---@param state triage.HaproxyState
---@return boolean
local function is_deliberate(state)
  return state.status:find("^DRAIN") ~= nil or state.status:find("^MAINT") ~= nil and not state.status:find("resol")
end

--- The checks of database balancers fail on purpose for each server that does not have the wanted role.
---@param backend triage.HaproxyProxy
---@param state triage.HaproxyState
---@return boolean
local function may_be_standby(backend, state)
  return backend.mode ~= "http" and (state.check:find("L7[SR]") or state.check:find("PROCERR")
    or state.check:find("L7TOUT") and state.reason:find("expect")) ~= nil
end

---@param server triage.WebServer
---@param backend triage.HaproxyProxy
---@param down triage.HaproxyState[]
---@return triage.Problem
local function problem_of(server, backend, down)
  local is_out = backend.state ~= nil and backend.state.status == "DOWN"
  local evidence, needs, age = {}, {}, math.huge
  local is_chosen = #list.filter(down, is_deliberate) == #backend.states
  for index, state in ipairs(down) do
    local place = state.upstream and (" (%s)"):format(state.upstream:gsub("^address:", ""):gsub("^(%a+):", "%1 "))
    evidence[index] = ("%s%s is %s for %s%s"):format(state.name, place or "", state.status, format.age(state.age or 0),
      state.reason ~= "" and ": " .. state.reason or "")
    needs[#needs + 1] = not is_deliberate(state) and state.upstream or nil
    age = math.min(age, state.age or math.huge)
  end
  local names = table.concat(list.map(down, function(state) return state.name end), ", ", 1, math.min(#down, 5))
  return { stage = "symptom", evidence = evidence, needs = needs, harms = is_out or nil,
    since = age < math.huge and os.time() - age or nil, subjects = { "backend:" .. backend.name },
    text = is_out and ("HAProxy has no server left in the backend %s%s"):format(backend.name,
        is_chosen and ": all were disabled or drained" or "")
      or ("HAProxy has lost %d of %s in the backend %s: %s"):format(#down, format.count(#backend.states, "server"),
        backend.name, names),
    next = { logs = server.unit or "haproxy.service" } }
end

---@param server triage.WebServer
---@param backend triage.HaproxyProxy
---@param report triage.Report
local function judge(server, backend, report)
  local is_out, down = backend.state ~= nil and backend.state.status == "DOWN", {}
  for _, state in ipairs(backend.states) do
    local name = backend.name .. "/" .. state.name
    local is_down = state.status:find("^DOWN") or is_out and state.status:find("^MAINT")
    if format.matches(settings.web.ignore, name) then
      is_down = false
    elseif is_deliberate(state) and is_out and backend.is_used then
      is_down = true
    elseif is_deliberate(state) then
      is_down = false
      report:note(("HAProxy's server %s is in %s"):format(name, state.status))
    elseif is_down and not backend.is_used then
      is_down = false
      report:note(("HAProxy's server %s is DOWN, but no frontend uses its backend"):format(name))
    elseif is_down and not is_out and may_be_standby(backend, state) then
      is_down = false
      report:note(("HAProxy's server %s answers, but fails its check, as a standby does"):format(name))
    end
    down[#down + 1] = is_down and state or nil
  end
  if down[1] then report:problem(problem_of(server, backend, down)) end
end

---@param host triage.Host
---@param report triage.Report
return function(host, report)
  for _, server in ipairs(servers.of(host)) do
    if server.backends and not server.has_states then
      report:not_seen(("the backends of HAProxy (%s)"):format(
        (server.socket or server.unread) and not host.is_root and "needs root"
        or server.socket and ("no answer from %s; it needs socat, perl, python3 or nc -U"):format(server.socket)
        or "needs a Unix `stats socket` in its configuration"))
    end
    for _, backend in ipairs(server.backends or {}) do judge(server, backend, report) end
  end
end
