-- The shards of a fleet roll back in parallel, so the page of that rollback lists the undos host by host. Any other
-- rollback runs its undos one after the other, and its page keeps that order.
local native = ...

local sharing = native.internal("plan/sharing")
local text = native.internal("front/text")

---@param model plan.Builder
return function(model)
  -- The lines of guards have no step, so they are found by the group of their host.
  local host_by_group = {}
  for _, line in ipairs(model.lines) do
    local host = (line.step or line.unplanned or {}).host
    local group = host and text.map(line.groups, function(path) return path:match("[^/]*$") == host and path end)[1]
    if group then host_by_group[group] = host end
  end
  local function host_of(line) return text.map(line.groups, function(group) return host_by_group[group] end)[1] end
  local lines = {}
  for _, run in ipairs(sharing.runs(model.lines, function(line) return host_of(line) ~= nil end)) do
    local fork, by_name = { pace = "shards in parallel" }, {}
    for _, line in ipairs(run.key and run.lines or {}) do
      local name = host_of(line)
      by_name[name] = by_name[name] or { branch = { fork = fork, name = name } }
      line.branch = by_name[name].branch
      table.insert(by_name[name], line)
    end
    for _, name in ipairs(sharing.sorted(text.keys(by_name))) do text.append(lines, by_name[name]) end
    if not run.key then text.append(lines, run.lines) end
  end
  model.lines, model.has_shards = lines, true
end
