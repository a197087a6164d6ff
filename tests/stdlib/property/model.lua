-- How a case ends: its steps done one after the other on files that are words in a table. Every gate is open.
local model = {}

-- What a change or a step has of the points at which opshost can be killed (host/runtime/base/os/fault_point.hpp).
local POINTS = 8

local function copy(world)
  local made = {}
  for key, value in pairs(world) do made[key] = value end
  return made
end

local function holds(run, condition)
  if condition.gate then return true end
  if condition.line then
    return run.world[condition.line]:find(condition.of .. "\n", 1, true) ~= nil
  end
  return run.world[condition.file] == condition.is
end

local function all_hold(run, conditions)
  for _, condition in ipairs(conditions) do
    if not holds(run, condition) then return false end
  end
  return true
end

local function stop(reason, node) error({ model = reason, node = node }, 0) end

-- A guard is asked before every change.
local function ask_guards(run)
  for _, guard in ipairs(run.guards) do
    if not holds(run, guard.condition) then stop("refused", guard) end
  end
end

local function apply(run, step, action)
  local kind, file, what = action[1], action[2], action[3]
  if kind == "look" then return end
  if kind == "miss" then stop("missed", step) end
  if kind == "copy" then what = run.world[what] end
  if kind == "recall" then
    what = run.facts[what]
    if not what then stop("no such fact", step) end
  end
  ask_guards(run)
  run.points = run.points + POINTS
  if kind == "edit" or kind == "run" then
    file = kind == "edit" and "list" or "log"
    run.world[file] = run.world[file] .. step.name .. "\n"
  else
    run.world[file] = what
  end
end

local NODES = {}

local function run_body(run, body)
  for _, node in ipairs(body) do NODES[node.kind](run, node) end
end

local function clean_up(run, cleanups)
  local guards = run.guards
  run.guards = {}
  for i = #cleanups, 1, -1 do
    run.points = run.points + 2 * POINTS
      run.world[cleanups[i].file] = cleanups[i].value or cleanups[i].was
  end
  run.guards = guards
end

-- A group's clean-ups run whatever happened.
local function run_group(run, body)
  local outer = run.cleanups
  run.cleanups = {}
  local ok, failure = pcall(run_body, run, body)
  clean_up(run, run.cleanups)
  run.cleanups = outer
  if not ok then error(failure, 0) end
end

local function changes_something(step)
  for _, action in ipairs(step.actions) do
    if action[1] ~= "look" and action[1] ~= "miss" then return true end
  end
  return false
end

function NODES.step(run, step)
  step.before = copy(run.world)
  run.points = run.points + POINTS
  run.changed[step.name] = false
  if not (step.done and all_hold(run, step.done)) then
    run.changed[step.name] = changes_something(step)
    -- Its first attempt fails before what must happen once, or else before its last action.
    for i, action in ipairs(step.retry and step.actions or {}) do
      if action[1] == "edit" or action[1] == "run" or i == #step.actions then break end
      apply(run, step, action)
    end
    for _, action in ipairs(step.actions) do apply(run, step, action) end
    if step.done and not all_hold(run, step.done) then stop("goal", step) end
  end
  if step.value then run.facts[step.name] = run.world[step.value] end
end

function NODES.group(run, node) run_group(run, node.body) end

function NODES.try(run, node)
  local ok, failure = pcall(run_group, run, node.body)
  if not ok and not (type(failure) == "table" and failure.model == "missed") then error(failure, 0) end
end

function NODES.guard(run, node)
  run.guards[#run.guards + 1] = node
  local ok, failure = pcall(run_body, run, node.body)
  run.guards[#run.guards] = nil
  if not ok then error(failure, 0) end
end

function NODES.require(run, node)
  if not holds(run, node.condition) then stop("refused", node) end
end

function NODES.fact(run, node) run.facts[node.name] = run.world[node.file] end

function NODES.when(run, node)
  if run.facts[node.fact] == nil then stop("no such fact", node) end
  if run.facts[node.fact] == node.is then run_body(run, node.body) end
end

function NODES.changed(run, node)
  if run.changed[node.step] == nil then stop("no such fact", node) end
  if run.changed[node.step] then run_body(run, node.body) end
end

-- The files of items that go on at the same time are their own, so that one after the other comes to the same.
function NODES.each(run, node) run_body(run, node.body) end
NODES.rolling = NODES.each

function NODES.item(run, node) run_group(run, node.body) end

function NODES.call(run, node)
  run.facts[node.param] = node.value or run.facts[node.from]
  if run.facts[node.param] == nil then stop("no such fact", node) end
  run_group(run, node.body)
end

function NODES.ask(run, node) run.facts[node.name] = node.answer end

function NODES.cleanup(run, node)
  node.was = run.world[node.file]
  run.cleanups[#run.cleanups + 1] = node
end

--- { state = "done" | "refused" | "goal" | "no such fact" | "missed", node = where, world = the files by then,
--- points = at about how many it can be killed }. Notes at each step what it found, for its undo, and at each clean-up
--- what it puts back.
function model.run(case)
  local run = { world = copy(case.files), facts = {}, changed = {}, guards = {}, cleanups = {}, points = POINTS }
  local ok, failure = pcall(run_group, run, case.body)
  if not ok and not (type(failure) == "table" and failure.model) then error(failure, 0) end
  return { state = ok and "done" or failure.model, node = not ok and failure.node or nil, world = run.world,
    points = run.points }
end

--- Mends a random case until it comes to its end: a goal that its step does not reach is dropped, and a sane case asks
--- for what is there. A wild one may be refused. Returns as `run`.
function model.settle(case)
  while true do
    local ended = model.run(case)
    local condition = ended.node and ended.node.condition
    if ended.state == "goal" then
      ended.node.done = nil
    elseif ended.state == "refused" and case.sane then
      condition.is = ended.world[condition.file]
    else
      return ended
    end
  end
end

return model
