-- Goes through the properties of many random cases, and makes each violation small.
local generate = require "stdlib.property.generate"
local machine = require "local"
local model = require "stdlib.property.model"
local ops = require "ops"
local properties = require "stdlib.property.properties"
local shrink = require "stdlib.property.shrink"
local source = require "stdlib.property.source"
local world = require "stdlib.property.world"

-- `zk`: set it to the servers of a ZooKeeper, and the procedures take real locks there.
local search = { zk = nil }

local PARALLEL = 2

-- What a case that shows a fault is made smaller with, at most; and after how many of those the search ends.
local MOST_TRIES, MOST_FOUND = 300, 5

local function usable(case)
  local ended = model.run(case)
  return ended.state == "done" or ended.state == "refused" and not case.sane
end

-- A shrunk case passes other points: of those it has, each is tried.
local function at_any_point(case, back, again)
  for number = 1, 2 * model.run(case).points do
    local found, script = properties.killed(case, number, back, again)
    if found then return { found, script } end
  end
end

-- kind -> function(case, again): what shows it in a smaller case.
local KINDS = {
  undisturbed = function(case)
    local problem, script = properties.undisturbed(case)
    return problem and { problem, script }
  end,
  resumed = function(case, again) return at_any_point(case, false, again) end,
  ["rolled back"] = function(case, again) return at_any_point(case, true, again) end,
  repaired = function(case, again)
    local problem, script = properties.failed(case, false, again)
    return problem and { problem, script }
  end,
  ["failed and rolled back"] = function(case, again)
    local problem, script = properties.failed(case, true, again)
    return problem and { problem, script }
  end,
}

local function small(case, found)
  local smallest, shown = shrink.smallest(case, { found.problem, found.script }, function(smaller)
    if not usable(smaller) then return nil end
    return KINDS[found.kind](smaller) or found.again and KINDS[found.kind](smaller, found.again)
  end, MOST_TRIES)
  model.run(smallest)
  return source.script(smallest, shown[1], shown[2])
end

local function disturb(case, random)
  local points = model.run(case).points
  local back = case.undo and random(2) == 1
  local again = random(3) == 1 and random(points) or nil
  if random(3) == 1 then
    return again, back and "failed and rolled back" or "repaired", properties.failed(case, back, again)
  end
  return again, back and "rolled back" or "resumed", properties.killed(case, random(points), back, again)
end

-- A plan and its run, or a run that is disturbed in one way: most of the time goes into starting opshost. Returns what
-- was found, or nil and whether the plan was exact.
local function check(case, random)
  if not case.sane or random(3) == 1 then
    local problem, script, exact = properties.undisturbed(case)
    if problem then return { kind = "undisturbed", problem = problem, script = script } end
    return nil, exact
  end
  local again, kind, problem, script = disturb(case, random)
  if problem then return { kind = kind, problem = problem, script = script, again = again } end
  return nil, false
end

--- Tries `count` seeds from `first` on; in a container, where one is named: { endpoint =, name = }. Returns
--- { violations = { { seed =, kind =, script = }, ... }, exact = how many plans were exact }.
function search.seeds(first, count, container, raw)
  local seeds, result = {}, { violations = {}, exact = 0 }
  for i = 1, count do seeds[i] = first + i - 1 end
  ops.each(seeds, { parallel = PARALLEL }, function(seed)
    if #result.violations >= MOST_FOUND and not raw then return end
    local case = generate.case(seed)
    case.container, case.web = container, not container and case.web or nil
    case.zk = search.zk
    model.settle(case)
    local found, exact = check(case, generate.random(seed))
    if found then
      model.run(case)
      local script = raw and source.script(case, found.problem, found.script) or small(case, found)
      result.violations[#result.violations + 1] = { seed = seed, kind = found.kind, script = script }
    elseif exact then
      result.exact = result.exact + 1
    end
  end)
  table.sort(result.violations, function(one, other) return one.seed < other.seed end)
  return result
end

--- The test: fails with what was found, each a script that shows it. PROPERTY_SEED is the first seed in place of
--- `first`, PROPERTY_CASES their number (a twentieth of `count` under a sanitizer, unless given); PROPERTY_FOLDER gets
--- the scripts as files. `within(root, fn)` calls fn with a container that has the folder `root`; without it all
--- happens on this machine.
function search.test(first, count, within)
  first = tonumber(os.getenv "PROPERTY_SEED") or first
  if os.getenv "OPSHOST_SANITIZED" then count = math.ceil(count / 20) end
  count = tonumber(os.getenv "PROPERTY_CASES") or count
  print(("seeds %d to %d; PROPERTY_SEED and PROPERTY_CASES choose others"):format(first, first + count - 1))
  local program = require("testing").path("stdlib/property/web_server.py")
  local found
  world.serving(program, function(root)
    local function seeds(container) found = search.seeds(first, count, container) end
    if within then within(root, seeds) else seeds() end
  end)
  print(("%d of %d plans were exact"):format(found.exact, count))
  local folder = os.getenv "PROPERTY_FOLDER"
  for _, violation in ipairs(found.violations) do
    print(("---- seed %d: %s"):format(violation.seed, violation.kind))
    print(violation.script)
    if folder then machine.write_file(("%s/%d.sh"):format(folder, violation.seed), violation.script) end
  end
  if #found.violations > 0 then
    error(#found.violations .. " random procedures do not keep what a procedure promises; see the scripts above", 0)
  end
  -- A plan that never says "exact" promises nothing.
  if count >= 100 and found.exact < count / 20 then error("only " .. found.exact .. " plans were exact", 0) end
end

return search
