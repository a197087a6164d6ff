-- Reads ark.properties and all that is wrong with it, of this machine or of the client host.
local ops = require "ops"
local parameters = require "ark.lib.deployment.parameters"
local properties_file = require "ark.lib.deployment.properties_file"
local site = require "ark.deployment.site"

local M = {}

-- The file itself, or those below the folder of Ark: a list of {path, bytes}.
local function find(place, path)
  local paths = {}
  for _, name in ipairs(site.properties_files) do
    if place.exists(path .. "/" .. name) then paths[#paths + 1] = path .. "/" .. name end
  end
  if #paths == 0 then paths[1] = path end
  return ops.list.map(paths, function(one) return { path = one, bytes = place.read_file(one) } end)
end

local function line_of(note) return (note.line and "line " .. note.line .. ": " or "") .. note.text end

-- What is missing or wrong in a file: a list of {line, text} in the order of the lines; what is missing comes last.
local function problems_of(file, rows)
  local list = { unpack(file.problems) }
  for _, row in ipairs(rows) do
    if row.problem then
      local name = row.key and ("%s (%s)"):format(row.parameter, row.key) or row.parameter
      list[#list + 1] = { line = row.line, text = name .. ": " .. row.problem }
    end
  end
  local order = {}
  for i, problem in ipairs(list) do order[problem] = i end
  table.sort(list, function(one, other)
    if one.line ~= other.line then return (one.line or math.huge) < (other.line or math.huge) end
    return order[one] < order[other]
  end)
  return list
end

-- What other files and the client host say against this one. `host`: its name; nil: the file is on this machine.
local function add_problems_around(list, files, values, place, host)
  for i = 2, #files do
    if files[i].bytes ~= files[1].bytes then
      list[#list + 1] = { text = files[i].path .. " has different content; delete the outdated file" }
    end
  end
  local registry, outside = values["image registry"], values["outside access"]
  if host and registry and outside and not outside.yes and not place.exists(registry) then
    list[#list + 1] = { text = ("image registry: %s does not exist on %s, and without internet access the images have "
      .. "to be there"):format(registry, host) }
  end
end

--- The `place` of M.read for an ssh connection.
function M.place_on(connection)
  return {
    exists = function(path) return connection:exists(path) end,
    read_file = function(path) return connection:read_file(path) end,
  }
end

--- Reads a file, or the one in the folder of Ark. `place` has the functions exists(path) and read_file(path); `host` is
--- the name of the client host that it stands for, or nil. Returns
---   path       of the file
---   rows       as `ark.lib.deployment.parameters` has them
---   values     what is meant, by the name of the parameter; passwords are among them
---   warnings   a list of texts
---   problems   the same
function M.read(place, path, mode, host)
  local files = find(place, path)
  local file = properties_file.read(files[1].bytes, files[1].path)
  local rows, values = parameters.check(file, mode)
  local problems = problems_of(file, rows)
  add_problems_around(problems, files, values, place, host)
  return { path = files[1].path, rows = rows, values = values, warnings = ops.list.map(file.warnings, line_of),
    problems = ops.list.map(problems, line_of) }
end

--- All problems of what M.read has returned, as one text.
function M.problem_text(found)
  return ("%s has %d %s:\n  %s"):format(found.path, #found.problems, #found.problems == 1 and "mistake" or "mistakes",
    table.concat(found.problems, "\n  "))
end

return M
