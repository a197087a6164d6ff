-- Plays the cases of many seeds, and shrinks those that violate a rule. A family of cases has
--   case(seed), smaller(case)   from its generate.lua
--   play(case, reached)         from its operator.lua
--   required                    what the seeds of a long test have to reach, by the first word of its counter
--   parallel                    how many cases are played at once
local machine = require "local"
local ops = require "ops"
local shrink = require "stdlib.property.shrink"

local SHRINK_TRIES = 60

local function check_reached(family, reached)
  local missing = {}
  for group, names in pairs(family.required) do
    for _, name in ipairs(names) do
      if not reached[group .. " " .. name] then missing[#missing + 1] = group .. " " .. name end
    end
  end
  table.sort(missing)
  if missing[1] then error("no seed has reached: " .. table.concat(missing, ", "), 0) end
end

local function smallest(family, seed, found)
  return select(2, shrink.smallest(family.case(seed), found, function(case)
    local seen = family.play(case, {})
    return seen and seen.kind == found.kind and seen or nil
  end, tonumber(os.getenv "PROPERTY_SHRINK") or SHRINK_TRIES, family.smaller))
end

-- Prints a shell script for the first violation of each kind.
local function report(family, seeds, violations)
  local folder, shown, by_rule = os.getenv "PROPERTY_FOLDER", {}, { 0, 0, 0, 0 }
  for _, seed in ipairs(seeds) do
    local found = violations[seed]
    if found then
      by_rule[found.rule] = by_rule[found.rule] + 1
      print(("---- seed %d, rule %d: %s"):format(seed, found.rule, found.text))
      if not shown[found.kind] then
        shown[found.kind], found = true, smallest(family, seed, found)
        print(found.script)
      end
      if folder then machine.write_file(("%s/%d.sh"):format(folder, seed), found.script, { parents = true }) end
    end
  end
  error(("incidents that violate the rules 1 to 4: %d, %d, %d and %d; see above"):format(unpack(by_rule)), 0)
end

--- Tests `count` seeds from `first` on; a twentieth of them under a sanitizer.
--- PROPERTY_SEED and PROPERTY_CASES choose others. PROPERTY_FOLDER gets a script for each violation. PROPERTY_SHRINK
--- limits the attempts to shrink one.
return function(family, first, count)
  local from = tonumber(os.getenv "PROPERTY_SEED") or first
  local cases = tonumber(os.getenv "PROPERTY_CASES") or os.getenv "OPSHOST_SANITIZED" and math.ceil(count / 20) or count
  print(("seeds %d to %d; PROPERTY_SEED and PROPERTY_CASES choose others"):format(from, from + cases - 1))
  local seeds, violations, reached = {}, {}, {}
  for i = 1, cases do seeds[i] = from + i - 1 end
  ops.each(seeds, { parallel = family.parallel }, function(seed)
    violations[seed] = family.play(family.case(seed), reached)
  end)
  if next(violations) then report(family, seeds, violations) end
  if from == first and cases >= count then check_reached(family, reached) end
end
