-- A rollback interleaves the undos of items that ran in parallel. Its page lists them item by item, as the page
-- of a run does, so that equal hosts can share their lines. All other lines keep their order.
local native = ...

local text = native.internal("front/text")

---@param line plan.Line
---@param depth integer
---@return string?  nil: the line is not an undo, or not in a group of this depth
local function group_of(line, depth) return line.step and line.step.is_undo and line.groups[depth] or nil end

--- Takes the lines from `first` on, until every group that has begun among them has ended.
---@param lines plan.Line[]
---@param first integer
---@param depth integer
---@param last_of table<string, integer>  group -> the position of its last undo
---@return plan.Line[][]? items  nil: there are other lines among them
---@return integer last
---@return integer most_open  how many items are partly undone at the same time
local function overlapping(lines, first, depth, last_of)
  local items, by_group, open, most_open, last, has_others = {}, {}, 0, 0, first - 1, false
  repeat
    last = last + 1
    local group = group_of(lines[last], depth)
    if group then
      if not by_group[group] then
        by_group[group], open = {}, open + 1
        table.insert(items, by_group[group])
      end
      table.insert(by_group[group], lines[last])
      most_open = math.max(most_open, open)
      if last_of[group] == last then open = open - 1 end
    else
      has_others = true
    end
  until open == 0
  return not has_others and items or nil, last, most_open
end

---@param lines plan.Line[]
---@param depth integer
---@param model plan.Builder
---@return plan.Line[]
local function by_item(lines, depth, model)
  local ordered, last_of, first = {}, {}, 1
  for position, line in ipairs(lines) do
    local group = group_of(line, depth)
    if group then last_of[group] = position end
  end
  while lines[first] do
    local items, last, most_open = overlapping(lines, first, depth, last_of)
    for _, item in ipairs(items or {}) do
      model.notes.limits[item[1].groups[depth]] = most_open
      model.is_interleaved = model.is_interleaved or most_open > 1
      text.append(ordered, by_item(item, depth + 1, model))
    end
    if not items then table.move(lines, first, last, #ordered + 1, ordered) end
    first = last + 1
  end
  return ordered
end

---@param model plan.Builder
return function(model)
  model.lines, model.has_shards = by_item(model.lines, 1, model), native.fleet_of_run() ~= nil
end
