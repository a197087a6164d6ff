-- The workloads of the cluster as plain data, and what differs between two such lists. Changes nothing.
local M = {}

--- "deployment/web in default"
function M.name(one) return ("%s/%s in %s"):format(one.kind, one.name, one.namespace) end

--- Reads all workloads: a list of {kind, name, namespace, replicas, ready, images, rolled_out, problem, restarts}.
function M.read(cluster)
  local restarts, list = {}, {}
  for _, pod in ipairs(cluster:pods { all_namespaces = true }) do
    local owner = ("%s in %s"):format(pod.owner or "none", pod.namespace)
    restarts[owner] = (restarts[owner] or 0) + pod.restarts
  end
  for i, one in ipairs(cluster:workloads { all_namespaces = true }) do
    list[i] = {
      kind = one.kind, name = one.name, namespace = one.namespace, replicas = one.replicas, ready = one.ready,
      images = one.images, rolled_out = one.rolled_out, problem = one.problem, restarts = restarts[M.name(one)] or 0,
    }
  end
  return list
end

local function shown(one) return ("%d of %d ready"):format(one.ready, one.replicas) end

local function compare_images(old, new, add)
  local names = {}
  for name in pairs(old.images) do names[#names + 1] = name end
  for name in pairs(new.images) do
    if not old.images[name] then names[#names + 1] = name end
  end
  table.sort(names)
  for _, name in ipairs(names) do
    if old.images[name] ~= new.images[name] then add("image of " .. name, old.images[name], new.images[name]) end
  end
end

local function compare_one(old, new, add)
  compare_images(old, new, add)
  if old.replicas ~= new.replicas then add("replicas", old.replicas, new.replicas) end
  if old.rolled_out and not new.rolled_out then add("broke", shown(old), new.problem) end
  if not old.rolled_out and new.rolled_out then add("recovered", old.problem, shown(new)) end
  if not old.rolled_out and not new.rolled_out then add(M.NOT_READY, old.problem, new.problem) end
  if new.restarts > old.restarts then add("restarts", old.restarts, new.restarts) end
end

--- What a row says of a workload that was not ready before either: no difference.
M.NOT_READY = "not ready, as before"

--- Compares two lists: rows of {workload, change, before, after}, by the workload's name. `change`: "gone", "new",
--- "image of CONTAINER", "replicas", "broke", "recovered", "restarts" or `NOT_READY`.
function M.compare(before, after)
  local now, rows = {}, {}
  local function adder(one)
    return function(change, was, is)
      rows[#rows + 1] = { workload = M.name(one), change = change, before = was, after = is }
    end
  end
  for _, new in ipairs(after) do now[M.name(new)] = new end
  for _, old in ipairs(before) do
    local new = now[M.name(old)]
    now[M.name(old)] = nil
    if new then compare_one(old, new, adder(old)) else adder(old)("gone", shown(old)) end
  end
  for _, new in ipairs(after) do
    if now[M.name(new)] then adder(new)("new", nil, shown(new)) end
  end
  table.sort(rows, function(one, other)
    if one.workload ~= other.workload then return one.workload < other.workload end
    return one.change < other.change
  end)
  return rows
end

-- Whether a workload that is not rolled out is a new problem. `old`: the same one before, or nil. A DaemonSet that fits
-- no machine has no replicas, which is no problem where it was so before, or for a new one.
local function is_newly_broken(old, new)
  if old and old.rolled_out then return true end
  return (not old or old.replicas == 0) and new.replicas > 0
end

--- The workloads that are not rolled out now but were before, or are new, as a list of texts with the reasons.
function M.broken(before, now)
  local was, texts = {}, {}
  for _, old in ipairs(before) do was[M.name(old)] = old end
  for _, new in ipairs(now) do
    if not new.rolled_out and is_newly_broken(was[M.name(new)], new) then
      texts[#texts + 1] = ("%s: %s"):format(M.name(new), new.problem)
    end
  end
  return texts
end

--- Whether rows of `compare` have a difference.
function M.differ(rows)
  for _, row in ipairs(rows) do
    if row.change ~= M.NOT_READY then return true end
  end
  return false
end

--- Rows of `compare` as text, one a line.
function M.text(rows)
  local lines = {}
  for i, row in ipairs(rows) do
    lines[i] = ("%s: %s"):format(row.workload, row.change)
    if row.before ~= nil and row.after ~= nil then
      lines[i] = ("%s: %s -> %s"):format(lines[i], row.before, row.after)
    elseif row.before ~= nil or row.after ~= nil then
      lines[i] = ("%s (%s)"):format(lines[i], row.before == nil and row.after or row.before)
    end
  end
  return table.concat(lines, "\n")
end

return M
