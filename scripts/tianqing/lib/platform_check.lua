-- The installer's own check of the platform below the services: what it says, and whether the upgrade may go on.
local acceptance = require "tianqing.lib.acceptance"
local library = require "tianqing.library"
local paths = require "tianqing.lib.paths"
local site = require "tianqing.site"

local M = {}

-- The state that a line tells of a component: name and "good" or "bad"; nil: it fits no pattern.
local function read_line(line)
  local about = site.platform_check
  for _, pattern in ipairs(about.lines) do
    local name, word = line:match(pattern)
    word = word and word:lower()
    if word and about.good[word] then return name, "good" end
    if word and about.bad[word] then return name, "bad" end
  end
  return nil
end

--- Reads the output of the check: {good, bad, unknown}, lists of components, and of lines that tell nothing known.
function M.read(output)
  local found = { good = {}, bad = {}, unknown = {} }
  for line in output:gsub("\27%[[%d;]*m", ""):gmatch("[^\r\n]+") do
    local name, state = read_line(line)
    if name then
      table.insert(found[state], name)
    elseif line:find("%S") then
      table.insert(found.unknown, line)
    end
  end
  return found
end

--- Runs the check of the package in `old_folder`, and returns {exit_code, output}.
function M.run(machine, old_folder, template)
  local result = machine:read(library:command("commands.platform_check", { TEMPLATE = template }),
    { cwd = paths.in_folder(old_folder).saas, accept = "any", timeout = site.times.platform_check })
  return { exit_code = result.exit_code, output = result.stdout .. result.stderr }
end

local function only_for_edr(names)
  for _, name in ipairs(names) do
    if not site.platform_check.only_for_edr[name:lower()] then return false, name end
  end
  return true
end

-- Most bytes of the output that a question shows; the journal keeps its text.
local MOST_SHOWN = 16 * 1024

-- The components that fail, from the output, or from a person where it tells not all.
local function failing(ctx, answer)
  local found = M.read(answer.output)
  if #found.unknown == 0 and #found.good > 0 and (answer.exit_code == 0) == (#found.bad == 0) then return found.bad end
  local choice = ctx:choose("what it says", {
    text = ("The check of the platform ended with exit code %s. It reports these as failing: %s. %s:\n%s\nWhat does it "
      .. "say?"):format(tostring(answer.exit_code), #found.bad > 0 and table.concat(found.bad, ", ") or "none",
        #answer.output > MOST_SHOWN and "The end of its output" or "Its output", answer.output:sub(-MOST_SHOWN)),
    choices = { "all well", "only es, flink or sabre fail", "others fail" }, assume = "all well",
  })
  if choice == "all well" then return {} end
  return choice == "others fail" and { "a component" } or { "es, flink or sabre" }, choice ~= "others fail"
end

-- Whether the components that fail are such as the site does not need. Refuses if not.
local function accept(ctx, answer)
  local bad, is_minor = failing(ctx, answer)
  if #bad == 0 then return false end
  local names = table.concat(bad, ", ")
  if not is_minor then
    local minor, other = only_for_edr(bad)
    if not minor then
      ctx:refuse(("the platform is not healthy: the check says that %s fails; repair it, or ask the "
        .. "vendor"):format(other),
        answer.output)
    end
  end
  local edr = ctx:choose("EDR", {
    text = ("The check of the platform says that %s fails. That matters only with the module EDR. Is EDR used here?")
      :format(names),
    choices = { "used", "not used" }, assume = "not used",
  })
  if edr == "used" then
    ctx:refuse(("%s fails, and the module EDR needs it; repair it, or ask the vendor"):format(names))
  end
  return true
end

--- Checks the platform. Returns true if the new installer has to leave its own check out, because components fail that
--- the site does not need. Refuses if others fail.
function M.require_well(ctx, world, old_folder, template)
  return acceptance.look(ctx, "platform check", function()
    return accept(ctx, M.run(world.first, old_folder, template))
  end)
end

return M
