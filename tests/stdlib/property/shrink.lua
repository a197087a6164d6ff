-- Makes a case that shows a fault smaller, as long as it shows one of the same kind.
local shrink = {}

local function copy(value)
  if type(value) ~= "table" then return value end
  local made = {}
  for key, element in pairs(value) do made[key] = copy(element) end
  return made
end

-- Every body of a case, outer ones first.
local function bodies(body, list)
  list[#list + 1] = body
  for _, node in ipairs(body) do
    if node.body then bodies(node.body, list) end
  end
  return list
end

shrink.copy, shrink.bodies = copy, bodies

local function has_once(step)
  for _, action in ipairs(step.actions) do
    if action[1] == "edit" or action[1] == "run" then return true end
  end
  return false
end

-- Each is asked for the number of its ways to make the case smaller, and makes the copy it is given smaller in one.
-- A step's `done` stays where it tells whether something happened that must happen once: a sane case needs it.
local function ways_at(body, index)
  local node = body[index]
  local ways = { function(at) table.remove(at, index) end }
  -- A fan-out has only items, so the body of an item cannot take its place.
  if node.body and node.kind ~= "item" then
    ways[#ways + 1] = function(at)
      table.remove(at, index)
      for i = #node.body, 1, -1 do table.insert(at, index, copy(node.body[i])) end
    end
  end
  if node.kind ~= "step" then return ways end
  if node.retry then ways[#ways + 1] = function(at) at[index].retry = nil end end
  if node.verify then ways[#ways + 1] = function(at) at[index].verify = nil end end
  if node.done and not has_once(node) then ways[#ways + 1] = function(at) at[index].done = nil end end
  for i, action in ipairs(node.actions) do
    if #node.actions > 1 and (action[1] == "look" or not node.done) then
      ways[#ways + 1] = function(at) table.remove(at[index].actions, i) end
    end
    if action[1] == "set" then ways[#ways + 1] = function(at) at[index].actions[i][1] = "write" end end
  end
  return ways
end

--- Every case that is smaller by one thing, the smallest first.
function shrink.smaller(case)
  local list = {}
  if case.web then
    list[1] = copy(case)
    list[1].web = nil
  end
  if case.undo then
    local made = copy(case)
    made.undo = nil
    for _, body in ipairs(bodies(made.body, {})) do
      for _, node in ipairs(body) do node.undo = nil end
    end
    list[#list + 1] = made
  end
  for number, body in ipairs(bodies(case.body, {})) do
    for index = 1, #body do
      for _, way in ipairs(ways_at(body, index)) do
        local made = copy(case)
        way(bodies(made.body, {})[number])
        list[#list + 1] = made
      end
    end
  end
  return list
end

--- `shows(case)` returns what it found, or nil. Returns the smallest case and what was found of it.
--- `candidates` replaces shrink.smaller for another kind of case.
function shrink.smallest(case, found, shows, most, candidates)
  local tries = 0
  local again = true
  while again do
    again = false
    for _, smaller in ipairs((candidates or shrink.smaller)(case)) do
      tries = tries + 1
      if tries > most then return case, found end
      local seen = shows(smaller)
      if seen then
        case, found, again = smaller, seen, true
        break
      end
    end
  end
  return case, found
end

return shrink
