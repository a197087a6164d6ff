-- Lets hosts and items with the same changes share their lines. Each keeps the order of its own lines.
local native = ...

local text = native.internal("front/text")

local sharing = {}

---@class plan.Item
---@field name string
---@field lines plan.Line[]
---@field after integer?  equal for items that begin together
---@field limit integer?  at most this many items run at the same time
---@field general plan.Line[]?  its lines with the placeholder; nil: they cannot be shared
---@field ambiguous table<plan.Line, true>?  its lines that read the same as a line of another item
---@field placeholder string?  stands for the name in shared lines

--- "web1, web2, db"; more than five names with consecutive numbers as "web[1:200]", as in an inventory.
---@param names string[]
---@return string
function sharing.names(names)
  local parts, i = {}, 1
  while names[i] do
    local prefix, first, suffix = names[i]:match("^(.-)(%d%d?%d?%d?%d?%d?)(%D*)$")
    local function number(offset) return ("%0" .. #first .. "d"):format(first + offset) end
    local count = 1
    while first and names[i + count] == prefix .. number(count) .. suffix do count = count + 1 end
    parts[#parts + 1] = count > 5 and ("%s[%s:%s]%s"):format(prefix, first, number(count - 1), suffix) or names[i]
    i = i + (count > 5 and count or 1)
  end
  return table.concat(parts, ", ")
end

--- Sorts the names in place, with web9 before web10.
---@param names string[]
---@return string[]
function sharing.sorted(names)
  local keys = {}
  for _, name in ipairs(names) do
    keys[name] = name:gsub("%d+", function(digits) return ("%04d%s"):format(#digits, digits) end)
  end
  table.sort(names, function(one, other) return keys[one] < keys[other] end)
  return names
end

--- Gives the item its general lines, each with a `key` that is equal for lines that can be shared.
---@param item plan.Item
local function generalize(item)
  local is_host = text.find(item.lines, item.name, "machine") or text.find(item.lines, item.name, "target")
  local placeholder, is_ambiguous, seen = is_host and "{host}" or "{name}", item.name == "", {}
  local pattern = "()" .. item.name:gsub("%p", "%%%0") .. "()"
  local function general(value, is_hidden)
    if not value then return nil end
    is_ambiguous = is_ambiguous or value:find(placeholder, 1, true) ~= nil
    -- A secret that contains the name would not be found afterwards.
    return ((is_hidden and value or native.redact(value)):gsub(pattern, function(from, to)
      return not (from > 1 and value:find("^%w", from - 1) or value:find("^%w", to)) and placeholder
    end))
  end
  local lines = text.map(item.lines, function(line)
    local copy = setmetatable({ label = general(line.label), detail = general(line.detail),
      target = general(line.target), call = general(line.call, true),
      below = text.map(line.below, function(below) return general(below) end) }, { __index = line })
    seen[copy.label] = (seen[copy.label] or 0) + 1
    copy.slot = seen[copy.label] .. " " .. copy.label
    copy.key = table.concat({ copy.mark, copy.detail or "", copy.target or "", copy.call,
      table.concat(copy.below, "\n") }, "\0")
    return copy
  end)
  item.placeholder, item.general = placeholder, not is_ambiguous and lines or nil
end

--- A block has the `items` that share lines, and is the list of its slots. A slot has the variants of one line.
--- An item joins if it has its slots in the same order, and the block has at least half of its lines.
---@param block table
---@param item plan.Item
---@return boolean
local function can_join(block, item)
  local first, position, equal = block.items[1], 0, 0
  if not (item.general and first.general) or item.placeholder ~= first.placeholder or block.names[item.name] then
    return false
  end
  for _, line in ipairs(item.general) do
    local slot = block.slots[line.slot]
    if slot and slot.position < position then return false end
    if slot then position, equal = slot.position, equal + (slot.by_key[line.key] and 1 or 0) end
  end
  if item.placeholder == "{name}" then return equal == #item.lines and equal == #block end
  return equal > 0 and 2 * equal >= #item.lines
end

---@param block table
---@param item plan.Item
local function join(block, item)
  table.insert(block.items, item)
  block.names[item.name] = true
  local position = 0
  for i, line in ipairs(item.general or {}) do
    local slot = block.slots[line.slot]
    if not slot then
      slot = { by_key = {} }
      block.slots[line.slot] = slot
      table.insert(block, position + 1, slot)
      for later = position + 1, #block do block[later].position = later end
    end
    position = slot.position
    local variant = slot.by_key[line.key] or { own = item.lines[i], line = line, names = {} }
    if #variant.names == 0 then slot.by_key[line.key], slot[#slot + 1] = variant, variant end
    table.insert(variant.names, item.name)
    variant.line.is_uncertain = variant.line.is_uncertain or line.is_uncertain
  end
end

--- The names of items in a rollback, in the order of their undos. They are sorted if that gives a range.
---@param names string[]
---@param items plan.Item[]
---@return string
local function undone_items(names, items)
  local most_open = 1
  for _, item in ipairs(items) do most_open = math.max(most_open, item.limit or 1) end
  local pace = most_open == 1 and "one at a time" or most_open .. " interleaved"
  local in_order, sorted = sharing.names(names), sharing.names(sharing.sorted(text.append({}, names)))
  if native.fleet_of_run() then return sorted .. " (shards in parallel)" end
  return #sorted < #in_order and ("%s (%s; --details has their order)"):format(sorted, pace)
    or ("%s (%s)"):format(in_order, pace)
end

--- How many of the items begin together.
---@param items plan.Item[]
---@param sizes table<integer, integer>  `after` -> the size of that batch, with its items in other blocks
---@return string
local function pace_of(items, sizes)
  local largest, is_one_batch = 1, true
  for _, item in ipairs(items) do
    largest = math.max(largest, math.min(sizes[item.after] or 1, item.limit or math.huge))
    is_one_batch = is_one_batch and item.after == items[1].after
  end
  return is_one_batch and largest >= #items and " (in parallel)"
    or (" (%s at a time)"):format(largest == 1 and "one" or largest)
end

---@param block table
---@param lines plan.Line[]
---@param sizes table<integer, integer>
local function add_block(block, lines, sizes)
  local placeholder, pace = block.items[1].placeholder, pace_of(block.items, sizes)
  -- A few lines are easier to read than a placeholder.
  if #block.items == 1 or placeholder == "{name}" and (#block.items - 1) * #block < 6 then
    for _, item in ipairs(block.items) do
      for _, line in ipairs(item.lines) do
        if item.ambiguous[line] then line.detail = text.join(" ", line.detail, "(in " .. item.name .. ")") end
        lines[#lines + 1] = line
      end
    end
    return
  end
  for _, slot in ipairs(block) do
    for _, variant in ipairs(slot) do
      local line = variant.line
      local is_undo = line.step and line.step.is_undo and block.items[1].limit
      local names = is_undo and undone_items(variant.names, block.items)
        or sharing.names(variant.names) .. pace
      line.target = line.target == placeholder and names
        or text.join(", ", line.target, ("for each %s of %s"):format(placeholder, names))
      lines[#lines + 1] = #variant.names > 1 and line or variant.own
    end
  end
end

--- Splits lines into runs with the same key.
---@param lines plan.Line[]
---@param key_of fun(line: plan.Line): string?
---@return { key: string?, lines: plan.Line[] }[]
function sharing.runs(lines, key_of)
  local runs = {}
  for i, line in ipairs(lines) do
    local key = key_of(line)
    if i == 1 or runs[#runs].key ~= key then runs[#runs + 1] = { key = key, lines = {} } end
    table.insert(runs[#runs].lines, line)
  end
  return runs
end

--- A title hides the arguments by which the lines of two items differ.
---@param items plan.Item[]
local function mark_ambiguous(items)
  local first = {}
  for _, item in ipairs(items) do
    item.ambiguous = {}
    for _, line in ipairs(item.name ~= "" and item.lines or {}) do
      local key = text.join("\0", line.target, line.label, line.detail)
      local other = first[key] or { item = item, line = line }
      first[key] = other
      if other.item ~= item and line.step and line.step.title then
        item.ambiguous[line], other.item.ambiguous[other.line] = true, true
      end
    end
  end
end

---@param items plan.Item[]
---@return plan.Line[]
local function share(items)
  if #items == 1 then return items[1].lines end
  mark_ambiguous(items)
  local blocks, lines, sizes = {}, {}, {}
  for _, item in ipairs(items) do
    if item.after then sizes[item.after] = (sizes[item.after] or 0) + 1 end
    if item.name ~= "" then generalize(item) end
    if #blocks == 0 or not can_join(blocks[#blocks], item) then
      blocks[#blocks + 1] = { items = {}, slots = {}, names = {} }
    end
    join(blocks[#blocks], item)
  end
  for _, block in ipairs(blocks) do add_block(block, lines, sizes) end
  return lines
end

--- Shares the lines of the groups at this depth, and those of a step that works on several targets.
---@param lines plan.Line[]
---@param depth integer
---@param starts table<string, integer>  see plan.Builder
---@return plan.Line[]
function sharing.fold(lines, depth, starts)
  local function by_target(step)
    return share(text.map(sharing.runs(step, function(line) return line.target end), function(run)
      return { name = run.key or "", lines = run.lines, after = run.lines[1].after }
    end))
  end
  local runs = sharing.runs(lines, function(line) return line.groups[depth] or ("\0" .. line.path) end)
  return share(text.map(runs, function(run)
    local groups = run.lines[1].groups
    if not groups[depth] then return { name = "", lines = by_target(run.lines) } end
    return { name = groups[depth]:sub(depth > 1 and #groups[depth - 1] + 2 or 1),
      lines = sharing.fold(run.lines, depth + 1, starts), after = starts[groups[depth]],
      limit = native.internal("plan/notes").limits[groups[depth]] }
  end))
end

return sharing
