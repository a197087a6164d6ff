-- The shards of a fleet roll back in parallel, so the page of that rollback lists the undos host by host. Any other
-- rollback runs its undos one after the other, and its page keeps that order.
local native = ...

local sharing = native.internal("plan/sharing")
local text = native.internal("front/text")

---@param line plan.Line
---@return string?  the group of its host, which is inside that of its shard
local function host_of(line)
  return text.map(line.groups, function(group) return not group:find("^shard %d+$") and group end)[1]
end

---@param model plan.Builder
return function(model)
  local lines = {}
  for _, run in ipairs(sharing.runs(model.lines, function(line) return host_of(line) ~= nil end)) do
    local fork, by_name = { pace = "shards in parallel" }, {}
    for _, line in ipairs(run.key and run.lines or {}) do
      local name = (host_of(line) or ""):gsub("^shard %d+/", "")
      by_name[name] = by_name[name] or { branch = { fork = fork, name = name } }
      line.branch = by_name[name].branch
      table.insert(by_name[name], line)
    end
    for _, name in ipairs(sharing.sorted(text.keys(by_name))) do text.append(lines, by_name[name]) end
    if not run.key then text.append(lines, run.lines) end
  end
  model.lines, model.has_shards = lines, true
end
