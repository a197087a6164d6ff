-- Finds the passes of a plan: hosts or items that go through similar lines, or that run at the same time. Everything
-- else stays in the order of the run, so the page can be read from top to bottom.
local native = ...

local sharing = native.internal("plan/sharing")
local text = native.internal("front/text")

--- Items that run at the same time; the next batch begins when all have ended. Lines without an item are `nodes`.
---@class plan.Batch
---@field items plan.Item[]?
---@field nodes plan.Node[]?
---@field limit integer?
---@field pace string?

-- A placeholder for anything but a host has to save this many lines.
local WORTH_A_PLACEHOLDER = 6

---@type table<string, { is_rolling: boolean? }>  see notes.lua
local fan_outs
local batches_of

--- The branch of the line that begins directly in `outer`.
---@param line plan.Line
---@param outer plan.Branch?
---@return plan.Branch?
local function branch_in(line, outer)
  local branch = line.branch
  while branch and branch.fork.parent ~= outer do branch = branch.fork.parent end
  return branch
end

---@param lines plan.Line[]
---@param key_of fun(line: plan.Line): any
---@return any  nil: they differ
local function shared(lines, key_of)
  local key = key_of(lines[1])
  for _, line in ipairs(lines) do
    if key_of(line) ~= key then return nil end
  end
  return key
end

---@param lines plan.Line[]
---@param name string
---@return boolean
local function is_host(lines, name)
  return (text.find(lines, name, "machine") or text.find(lines, name, "target")) ~= nil
end

--- A title hides the arguments by which the lines of two items differ.
---@param items plan.Item[]
local function name_ambiguous_lines(items)
  local first, ambiguous = {}, {}
  for _, item in ipairs(items) do
    for _, line in ipairs(item.nodes) do
      local key = text.join("\0", line.target, line.label, line.detail)
      local other = first[key] or { item = item, line = line }
      first[key] = other
      if other.item ~= item and line.step and line.step.title then
        ambiguous[line], ambiguous[other.line] = item.name, other.item.name
      end
    end
  end
  for line, name in pairs(ambiguous) do line.detail = text.join(" ", line.detail, "(in " .. name .. ")") end
end

--- "web1, web2 (one at a time)"
---@param batches plan.Batch[]
---@return string
local function names_and_pace(batches)
  local all, size, is_regular = {}, #batches[1].items, true
  local lists = text.map(batches, function(batch, i)
    local names = text.map(batch.items, function(item) return item.name end)
    text.append(all, names)
    is_regular = is_regular and (#names == size or i == #batches and #names < size)
    return sharing.names(names)
  end)
  if not is_regular then return table.concat(lists, "; then ") .. " (in these batches)" end
  local limit = batches[1].limit
  return ("%s (%s)"):format(sharing.names(all), batches[1].pace or limit and limit .. " at a time"
    or size == 1 and "one at a time" or #batches == 1 and "in parallel" or "in batches of " .. size)
end

---@class plan.Candidate
---@field merger plan.Merger
---@field batches plan.Batch[]
---@field names table<string, true>

---@param candidate plan.Candidate
---@param batch plan.Batch
---@return boolean
local function can_join(candidate, batch)
  local last, first, item = candidate.batches[#candidate.batches], candidate.merger.items[1], batch.items[1]
  if last.limit or last.pace or batch.limit or batch.pace then return false end
  if text.map(batch.items, function(one) return candidate.names[one.name] end)[1] then return false end
  local fan_out = fan_outs[item.group]
  if fan_out and fan_out == fan_outs[first.group] and (fan_out.is_rolling or item.is_host) then return true end
  if item.is_host ~= first.is_host then return false end
  local _, matched, equal = candidate.merger:match(item)
  if item.is_host then return matched > 0 and 2 * matched >= #item.nodes end
  return equal == #item.nodes and equal == #candidate.merger.slots
end

---@param candidate plan.Candidate
---@return boolean
local function is_worth_a_pass(candidate)
  local merger = candidate.merger
  if #merger.items > #candidate.batches then return true end
  if merger.matches == 0 then return false end
  local first = merger.items[1]
  return first.is_host or (fan_outs[first.group] or {}).is_rolling
    or merger.lines - #merger:variants() >= WORTH_A_PLACEHOLDER
end

---@param batches plan.Batch[]
---@return plan.Node[]
local function nodes_of(batches)
  if #batches == 1 and #(batches[1].items or {}) < 2 then return batches[1].nodes or batches[1].items[1].nodes end
  local nodes, unfolded, candidate = {}, {}, nil
  local function close()
    if candidate and is_worth_a_pass(candidate) then
      table.insert(nodes, candidate.merger:pass(names_and_pace(candidate.batches)))
    elseif candidate then
      for _, item in ipairs(candidate.merger.items) do text.append(nodes, item.nodes) end
      text.append(unfolded, candidate.merger.items)
    end
    candidate = nil
  end
  for _, batch in ipairs(batches) do
    if candidate and not (batch.items and can_join(candidate, batch)) then close() end
    if batch.items then
      candidate = candidate or { merger = sharing.merger(), batches = {}, names = {} }
      table.insert(candidate.batches, batch)
      for _, item in ipairs(batch.items) do
        candidate.merger:add(item)
        candidate.names[item.name] = true
      end
    else
      text.append(nodes, batch.nodes)
    end
  end
  close()
  name_ambiguous_lines(unfolded)
  return nodes
end

--- The item of lines that are all in one group at this depth.
---@param lines plan.Line[]
---@param depth integer
---@param outer plan.Branch?
---@return plan.Item
---@return plan.Batch[]  its parts
local function item_of_group(lines, depth, outer)
  local groups = lines[1].groups
  local name = groups[depth]:sub(depth > 1 and #groups[depth - 1] + 2 or 1)
  local parts = batches_of(lines, depth + 1, outer)
  return { name = name, group = groups[depth], is_host = is_host(lines, name), nodes = nodes_of(parts) }, parts
end

--- The items that one branch adds to its batch. `may_split`: the batch has no limit.
---@param lines plan.Line[]
---@param depth integer
---@param branch plan.Branch
---@param may_split boolean
---@return plan.Item[]
local function items_of_branch(lines, depth, branch, may_split)
  local item, parts
  if shared(lines, function(line) return line.groups[depth] end) then
    item, parts = item_of_group(lines, depth, branch)
  else
    parts = batches_of(lines, depth, branch)
    item = { name = branch.name, is_host = is_host(lines, branch.name), nodes = nodes_of(parts),
      target = shared(lines, function(line) return line.target end) }
  end
  -- A shard of a fleet, or the rest of an ops.group, only holds further items.
  local inner = #parts == 1 and not parts[1].limit and parts[1].items
  local holds_hosts = inner and inner[1].is_host and inner[1].group and not item.is_host
  local splits = inner and (#inner == 1 or may_split) and (holds_hosts or branch.owner and not item.group)
  return splits and inner or { item }
end

--- Gives the items of a batch distinct names: those of their hosts, if each works on one of its own.
---@param items plan.Item[]
local function name_items(items)
  local hosts = text.unique(text.map(items, function(item) return (item.target or ""):match("^%S+$") end))
  local counts = {}
  for i, item in ipairs(items) do
    if #hosts == #items then item.name, item.is_host = hosts[i], true end
    counts[item.name] = (counts[item.name] or 0) + 1
  end
  for i, item in ipairs(items) do
    if counts[item.name] > 1 then item.name, item.is_host = item.name .. " #" .. i, false end
    item.general = nil
  end
end

---@param branches { key: plan.Branch, lines: plan.Line[] }[]
---@param depth integer
---@return plan.Batch
local function parallel_batch(branches, depth)
  local fork, items = branches[1].key.fork, {}
  local limit = fork.limit and fork.limit < #branches and fork.limit or nil
  for _, branch in ipairs(branches) do
    text.append(items, items_of_branch(branch.lines, depth, branch.key, not limit))
  end
  name_items(items)
  return { items = items, limit = limit, pace = fork.pace }
end

--- A step that works on several targets, one after the other.
---@param lines plan.Line[]
---@return plan.Node[]
local function by_target(lines)
  return nodes_of(text.map(sharing.runs(lines, function(line) return line.target end), function(run)
    if (run.key or "") == "" then return { nodes = run.lines } end
    return { items = { { name = run.key, nodes = run.lines, is_host = true } } }
  end))
end

--- Splits lines that are inside the branch `outer`, and inside the same groups above `depth`.
---@param lines plan.Line[]
---@param depth integer
---@param outer plan.Branch?
---@return plan.Batch[]
function batches_of(lines, depth, outer)
  local owners = {}
  for _, run in ipairs(sharing.runs(lines, function(line) return (branch_in(line, outer) or {}).fork end)) do
    local branches = run.key and sharing.runs(run.lines, function(line) return branch_in(line, outer) end)
    -- A fan-out inside one group is a part of that group.
    local owner = branches and not shared(run.lines, function(line) return line.groups[depth] end) and branches
    for _, line in ipairs(run.lines) do owners[line] = owner or line.groups[depth] or "\0" .. line.path end
  end
  local batches = {}
  for _, run in ipairs(sharing.runs(lines, function(line) return owners[line] end)) do
    if type(run.key) == "table" then
      text.append(batches, run.key[2] and { parallel_batch(run.key, depth) }
        or batches_of(run.lines, depth, run.key[1].key))
    elseif run.lines[1].groups[depth] then
      table.insert(batches, { items = { (item_of_group(run.lines, depth, outer)) } })
    else
      table.insert(batches, { nodes = by_target(run.lines) })
    end
  end
  return batches
end

---@param lines plan.Line[]
---@param known table<string, table>  `fan_outs` of notes.lua
---@return plan.Node[]
return function(lines, known)
  fan_outs = known
  return nodes_of(batches_of(lines, 1, nil))
end
