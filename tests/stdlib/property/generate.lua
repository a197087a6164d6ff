-- Random procedures, as data: `property.source` writes them out as Lua, `property.model` knows how they end.
--
-- A case works on a few files. In a, b, c and d is one word, which is replaced; `list` gets lines by edits and `log` by
-- commands, which must happen once. A look at the file "okN" fails until the test makes it: that is the fault which is
-- injected and repaired.
--
--   { seed =, sane =, undo =, web =, files = { a = "0", ... }, body = { node, ... } }
--
--   step      name, actions, done = {condition, ...}, verify = {condition, ...}, undo = true, repeatable = true,
--             value = the file whose word is its value, retry = true: its first attempt fails
--   group     name, body
--   guard     name, condition, body
--   require   name, condition
--   try       name, body                    goes on where a file is missing
--   fact      name, file                    remembers the file's word
--   when      fact, is, body                a branch on a fact
--   changed   step, body                    a branch on whether a step changed something
--   cleanup   name, file, value             value nil: what was there when it was registered
--   each      parallel, body                a fan-out; its body has an `item` for each, with a name and a body
--   rolling   serial, body                  the same in batches
--   call      name, param, value | from, body   another procedure, of a file of its own; `from`: a fact of the caller
--   ask       name, how, answer, assume     a question: "confirm", "choose", "input" or "manual"
--
-- What a fact is called may be a step with a value, a parameter or an answer as well: all are words that are known.
--
--   actions   { "write" | "set", file, value }   by write_file, by a command that is repeatable, or its step is
--             { "copy", file, from }             what another file says by then
--             { "recall", file, fact }
--             { "edit" }, { "run" }              the step's own line, once
--             { "look", gate }                   fails without the file
--             { "miss" }                         looks for a file that nobody makes: only in a `try`, at its end
--   condition { file =, is = } | { line = "list" | "log", of = step } | { gate = }
--
-- A node with a body may have a `lock` around it, and a guard may say `in_rollback`. With `overrides` one of the words
-- is a setting from a folder that only the first command names. With `secrets` commands get their words as secrets.
--
-- With `web`, words are read from a web server that has the same files, and it does what commands do elsewhere.
--
-- A sane case is what a resume can promise something of: a step's goal is all it changes, what must happen once comes
-- last in its step, clean-ups put back what was there, and a guard asks about nothing that the procedure changes under
-- it. Others are wild, which a plan has to stand all the same. Items that go on at the same time change files of their
-- own, and read those and what all of them only read: nobody could tell the order of the rest.
local generate = {}

local WORDS, FILES = { "0", "1", "2", "3" }, { "a", "b", "c", "d" }

--- random(n): 1 to n; random(list): one of it; the same for the same seed on every machine.
function generate.random(seed)
  local state = (seed * 48271 + 11) % 2147483647
  local function next_number(limit)
    state = state * 16807 % 2147483647
    return math.floor(state / 2147483647 * limit) + 1
  end
  for _ = 1, 5 do next_number(2) end
  return function(choice)
    if type(choice) == "table" then return choice[next_number(#choice)] end
    return next_number(choice)
  end
end

local function chance(g, percent) return g.random(100) <= percent end

local function new_name(g, kind)
  g.last = g.last + 1
  return kind .. g.last
end

local function new_gate(g)
  if g.gates == 2 or g.trying then return nil end
  g.gates = g.gates + 1
  return "ok" .. g.gates
end

-- Of `d` guards and preconditions ask, so a sane case changes it only where none of them and no clean-up is around.
local function word_files(g)
  if g.own then return g.own end
  if not g.sane then return FILES end
  -- Few of them, so that steps and clean-ups meet.
  return g.covered and { "a", "b" } or g.guarded and { "a", "b", "c" } or FILES
end

local function read_files(g)
  if not g.own then return FILES end
  local files = { unpack(g.own) }
  files[#files + 1] = "d"
  return files
end

local function word_condition(g)
  return { file = g.sane and "d" or g.random(read_files(g)), is = g.random(WORDS) }
end

local function condition(g)
  local gate = chance(g, 20) and new_gate(g)
  return gate and { gate = gate } or word_condition(g)
end

local function word_action(g, file)
  if g.facts[1] and chance(g, 15) then return { "recall", file, g.random(g.facts) } end
  if not g.sane and chance(g, 15) then return { "copy", file, g.random(read_files(g)) } end
  return { chance(g, 60) and "write" or "set", file, g.random(WORDS) }
end

local function actions(g)
  local list, files = {}, { unpack(word_files(g)) }
  for _ = 1, math.min(g.random(3) - 1, #files) do
    list[#list + 1] = word_action(g, table.remove(files, g.random(#files)))
  end
  -- Two edits at the same time would lose a line.
  if #list == 0 or chance(g, 30) then list[#list + 1] = { not g.own and chance(g, 50) and "edit" or "run" } end
  local gate = chance(g, 30) and new_gate(g)
  if gate then table.insert(list, g.random(#list + 1), { "look", gate }) end
  return list
end

local function is_once(action) return action[1] == "edit" or action[1] == "run" end

local function has_once(step)
  for _, action in ipairs(step.actions) do
    if is_once(action) then return true end
  end
  return false
end

--- All that the step changes.
local function whole_goal(step)
  local goal = {}
  for _, action in ipairs(step.actions) do
    if is_once(action) then
      goal[#goal + 1] = { line = action[1] == "edit" and "list" or "log", of = step.name }
    elseif action[1] == "recall" or action[1] == "copy" then
      return nil
    elseif action[1] ~= "look" then
      goal[#goal + 1] = { file = action[2], is = action[3] }
    end
  end
  return goal
end

local function only_once(list)
  local kept = {}
  for _, action in ipairs(list) do
    if is_once(action) or action[1] == "look" then kept[#kept + 1] = action end
  end
  return kept
end

local function new_goal(g, step)
  if g.sane then return whole_goal(step) end
  return chance(g, 60) and whole_goal(step) or { word_condition(g) }
end

local function new_step(g)
  local step = { kind = "step", name = new_name(g, "s"), actions = actions(g), undo = g.undo }
  if chance(g, 50) then step.done = new_goal(g, step) end
  -- What a clean-up reopens runs again, one step after the other: of a step that writes a word, too, nobody could say
  -- then whether it is done. One at a time is in doubt, so that the operator has one answer.
  if g.sane and g.covered and has_once(step) then
    step.actions = only_once(step.actions)
    if step.done or g.doubtful then step.done = whole_goal(step) else g.doubtful = true end
  end
  -- Of items that go on at the same time an operator could answer for one alone.
  if g.sane and g.own and has_once(step) then
    step.actions = only_once(step.actions)
    step.done = whole_goal(step)
  end
  if not has_once(step) and chance(g, 20) then step.repeatable = true end
  if not g.trying and chance(g, 8) then step.retry = true end
  local gate = chance(g, 10) and new_gate(g)
  if gate then step.verify = { { gate = gate } } end
  -- A step that an operator takes as done has no value, and a clean-up may have made another one of it.
  if not g.covered and (step.done or not has_once(step)) and chance(g, 20) then
    step.value = g.random(read_files(g))
    g.facts[#g.facts + 1] = step.name
  end
  if not g.covered then g.steps[#g.steps + 1] = step.name end
  return step
end

local body

-- What is true of the place only inside of it.
local function inside(g, change, make)
  local before = { covered = g.covered, guarded = g.guarded, trying = g.trying, own = g.own, facts = g.facts,
    steps = g.steps }
  g.facts, g.steps = { unpack(g.facts) }, { unpack(g.steps) }
  for key, value in pairs(change) do g[key] = value end
  g.depth = g.depth + 1
  local made = make(g)
  g.depth = g.depth - 1
  for _, key in ipairs { "covered", "guarded", "trying", "own", "facts", "steps" } do g[key] = before[key] end
  return made
end

-- The files of each item, where they go on at the same time; nil: they go on one after the other. What a wild guard
-- around them asks about nobody could tell then.
local SHARES = { { { "a" }, { "b", "c" } }, { { "b" }, { "a" } }, { { "a" }, { "b" }, { "c" } } }
local function shares(g)
  if g.own or g.guarded and not g.sane or chance(g, 30) then return nil end
  if g.covered then return SHARES[2] end
  return g.random(SHARES)
end

local function items(g)
  local own, list = shares(g), {}
  for i = 1, own and #own or g.random(3) do
    list[i] = { kind = "item", name = new_name(g, "i"), body = inside(g, { own = own and own[i] }, body) }
  end
  return list, own ~= nil
end

local NODES = {
  group = function(g) return { kind = "group", name = new_name(g, "g"), body = inside(g, {}, body) } end,
  try = function(g)
    local node = { kind = "try", name = new_name(g, "t"), body = inside(g, { trying = true }, body) }
    local last = node.body[#node.body]
    if last.kind == "step" and not has_once(last) and chance(g, 50) then
      last.done = nil
      last.actions[#last.actions + 1] = { "miss" }
    end
    return node
  end,
  guard = function(g)
    local asked = condition(g)
    return { kind = "guard", name = new_name(g, "w"), condition = asked, body = inside(g, { guarded = true }, body) }
  end,
  require = function(g) return { kind = "require", name = new_name(g, "r"), condition = condition(g) } end,
  fact = function(g)
    local name = new_name(g, "f")
    g.facts[#g.facts + 1] = name
    return { kind = "fact", name = name, file = g.random(read_files(g)) }
  end,
  when = function(g)
    if #g.facts == 0 then return new_step(g) end
    return { kind = "when", fact = g.random(g.facts), is = g.random(WORDS), body = inside(g, {}, body) }
  end,
  changed = function(g)
    if #g.steps == 0 then return new_step(g) end
    return { kind = "changed", step = g.random(g.steps), body = inside(g, {}, body) }
  end,
  cleanup = function(g)
    g.covered = true
    local value = not g.sane and chance(g, 60) and g.random(WORDS) or nil
    return { kind = "cleanup", name = new_name(g, "c"), file = g.random(g.own or { "a", "b" }), value = value }
  end,
  each = function(g)
    local list, at_once = items(g)
    return { kind = "each", parallel = at_once and #list or 1, body = list }
  end,
  rolling = function(g)
    local list, at_once = items(g)
    return { kind = "rolling", serial = at_once and 2 or 1, body = list }
  end,
  call = function(g)
    local node = { kind = "call", name = new_name(g, "p"), param = new_name(g, "w") }
    if g.facts[1] and chance(g, 50) then node.from = g.random(g.facts) else node.value = g.random(WORDS) end
    node.body = inside(g, { facts = { node.param }, steps = {} }, body)
    return node
  end,
  ask = function(g)
    local node = { kind = "ask", name = new_name(g, "q"), how = g.random { "confirm", "choose", "input", "manual" } }
    if node.how == "choose" or node.how == "input" then
      node.answer = g.random(WORDS)
      node.assume = node.how == "choose" and chance(g, 60) or nil
      g.facts[#g.facts + 1] = node.name
    end
    return node
  end,
}
local INNER = { "group", "group", "try", "guard", "require", "fact", "when", "changed", "cleanup", "cleanup", "each",
  "rolling", "call", "ask" }

function body(g)
  local nodes = {}
  for _ = 1, g.random(3) do
    local kind = g.depth < 3 and chance(g, 50) and g.random(INNER)
    nodes[#nodes + 1] = kind and NODES[kind](g) or new_step(g)
  end
  return nodes
end

local CAN_BE_LOCKED = { group = true, try = true, guard = true, each = true, rolling = true }

-- Two blocks may have the same lock, but not one inside the other, or in items that run at the same time.
local function add_enclosures(random, nodes, free_locks)
  for _, node in ipairs(nodes) do
    local free = { unpack(free_locks) }
    if node.kind == "guard" then node.in_rollback = random(2) == 1 or nil end
    if CAN_BE_LOCKED[node.kind] and free[1] and random(2) == 1 then node.lock = table.remove(free, random(#free)) end
    if node.body then add_enclosures(random, node.body, (node.parallel or node.serial or 1) > 1 and {} or free) end
  end
end

--- A case for a seed. Whether it comes to its end, the model tells.
function generate.case(seed)
  local random = generate.random(seed)
  local g = { random = random, last = 0, gates = 0, depth = 0, facts = {}, steps = {},
    sane = random(3) > 1 }
  g.undo = g.sane and chance(g, 50) or nil
  local files = { list = "", log = "" }
  for _, file in ipairs(FILES) do files[file] = random(WORDS) end
  local case = { seed = seed, sane = g.sane, undo = g.undo, files = files, web = random(5) == 1 or nil, body = body(g) }
  add_enclosures(random, case.body, { "first", "second" })
  case.overrides, case.secrets = random(2) == 1 or nil, random(2) == 1 or nil
  return case
end

return generate
