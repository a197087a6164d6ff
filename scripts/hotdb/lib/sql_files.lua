-- The vendor's SQL files for an upgrade of a config database: which versions they are for, and what they do.
local machine = require "local"
local ops = require "ops"
local packages = require "hotdb.lib.package"
local sql_rule = require "hotdb.lib.sql_rule"
local sql_text = require "hotdb.lib.sql_text"
local version = require "ops.version"

local M = {}

local numbers = packages.numbers

--- The version in a file's name: "hotdb_config_2.5.4.sql" has "2.5.4". nil: it names none.
function M.version_of(name) return name:match("[_-][vV]?(%d+%.%d[%d.]*)[^%d]*%.sql$") end

-- What is in front of the version: files of one series have it in common.
local function series_of(name) return (name:match("^(.-)[_-][vV]?%d+%.%d")) end

--- Reads SQL files of this machine, in the order in which they will run: a list of {path, name, version, sql}.
function M.read(paths)
  local files = {}
  for i, path in ipairs(paths) do
    local name = path:match("[^/]*$")
    files[i] = { path = path, name = name, version = M.version_of(name), sql = machine.read_file(path) }
  end
  return files
end

-- Files of the same series beside the given ones, for versions in between, that were left out.
local function left_out(files, from, to)
  local given, missing = {}, {}
  for _, file in ipairs(files) do given[file.name] = true end
  local folder = files[1].path:match("^(.*)/[^/]*$") or "."
  for _, entry in ipairs(machine.list(folder, { match = "*.sql" })) do
    local about = M.version_of(entry.name)
    if about and not given[entry.name] and series_of(entry.name) == series_of(files[1].name)
      and version.compare(about, numbers(from)) > 0 and version.compare(about, numbers(to)) <= 0 then
      missing[#missing + 1] = entry.name
    end
  end
  return missing
end

--- Whether the files lead from one version to the other without a gap. Returns true, false or nil (their names do not
--- tell), and what was seen.
function M.are_complete(files, from, to)
  if #files == 0 then return nil, "no SQL file is given" end
  local last = numbers(from)
  for _, file in ipairs(files) do
    if not file.version then return nil, file.name .. " names no version" end
    if numbers(from) == numbers(to) and file.version == last then return nil, "only the build changes" end
    if version.compare(file.version, last) <= 0 then
      return false, ("%s does not come after version %s"):format(file.name, last)
    end
    if version.compare(file.version, numbers(to)) > 0 then
      return false, ("%s is for a later version than %s"):format(file.name, numbers(to))
    end
    last = file.version
  end
  local missing = left_out(files, from, to)
  if #missing > 0 then return false, table.concat(missing, ", ") .. " is left out" end
  if version.compare(last, numbers(to)) ~= 0 then
    return nil, ("the last file is for %s, and the new version is %s"):format(last, numbers(to))
  end
  return true, "from " .. numbers(from) .. " to " .. last
end

--- Judges the files by `hotdb.lib.sql_rule`, against the live columns. `config_db`: a `hotdb.lib.config_db`; `name`:
--- its server.
function M.judge(files, config_db, name)
  local verdicts = sql_rule.judge(files, {
    database = config_db.database,
    column = function(table_name, column) return config_db:column(name, table_name, column) end,
  })
  -- People and the journal see them.
  for _, one in ipairs(verdicts) do one.statement = sql_text.hide_secrets(one.statement) end
  return verdicts
end

--- Verdicts as text, a line for each statement.
function M.text(verdicts)
  return table.concat(ops.list.map(verdicts, function(one)
    return ("%s:%d: %s: %s%s"):format(one.file, one.line, one.verdict, (one.statement:gsub("%s+", " ")),
      one.reason and " (" .. one.reason .. ")" or "")
  end), "\n")
end

-- A page with more statements only counts those that the rule allows.
local MOST_ON_A_PAGE = 30

--- The statements for the page to sign. All of them will run, so none is called refused. `nodes_run`: whether the rule
--- applies; then the refused ones have been excepted.
function M.page(verdicts, nodes_run)
  local labels = { allowed = "allowed", ask = "confirmed", refused = "excepted by --allow" }
  local lines, omitted = {}, 0
  for _, one in ipairs(verdicts) do
    if one.verdict == "allowed" and #verdicts > MOST_ON_A_PAGE then
      omitted = omitted + 1
    elseif nodes_run then
      lines[#lines + 1] = M.text { setmetatable({ verdict = labels[one.verdict] }, { __index = one }) }
    else
      lines[#lines + 1] = ("%s:%d: %s"):format(one.file, one.line, (one.statement:gsub("%s+", " ")))
    end
  end
  if omitted > 0 then
    lines[#lines + 1] = ("not shown: %d statements that are compatible with the old version"):format(omitted)
  end
  return table.concat(lines, "\n")
end

--- The statements with a verdict: "refused" or "ask". `excepted`: a list of "FILE:LINE" that a person has allowed.
function M.select(verdicts, verdict, excepted)
  return ops.list.filter(verdicts, function(one)
    return one.verdict == verdict and not ops.list.contains(excepted or {}, ("%s:%d"):format(one.file, one.line))
  end)
end

return M
