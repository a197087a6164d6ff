-- What a check of the environment has found: judges a site by the requirements, and shows them with the hosts across.
local lists = require "ark.lib.lists"
local ops = require "ops"
local requirements = require "ark.lib.deployment.requirements"

local M = {}

-- What is wrong with the connection is said once, where the login is judged.
local LOGIN = 4

local function judge(requirement, host, world)
  if host.problem and requirement.number == LOGIN then return { state = "fail", seen = host.problem } end
  if host.problem then return { state = "?" } end
  if not requirement.look then return { state = "ask" } end
  local state, seen = requirement.look(host, world)
  return { state = state, seen = seen }
end

--- Judges a world of `ark.lib.deployment.survey`. Returns a list of {requirement, cells}, with one cell {state, seen}
--- for each host, in their order. The states are those of `ark.lib.deployment.requirements`, and "?" for a host that
--- does not answer.
function M.judge(world)
  local rows = {}
  for i, requirement in ipairs(requirements.that_apply(world.about)) do
    rows[i] = { requirement = requirement, cells = {} }
    local state, seen
    if requirement.is_of_site then state, seen = requirement.look(world) end
    for j, host in ipairs(world.hosts) do
      rows[i].cells[j] = state and { state = state, seen = seen } or judge(requirement, host, world)
    end
  end
  return rows
end

local function cell_text(cell)
  if cell.seen and cell.state ~= "ok" then return cell.state .. ": " .. cell.seen end
  return cell.state
end

-- The names, at most `most` and one.
local function names_text(names, most)
  if #names <= most + 1 then return table.concat(names, ", ") end
  return ("%s and %d more"):format(table.concat(names, ", ", 1, most), #names - most)
end

-- Hosts of which all cells are the same share a column: a list of {title, index of one of them}.
local function columns_of(rows, hosts)
  local columns = {}
  for j, host in ipairs(hosts) do
    local texts = ops.list.map(rows, function(row) return cell_text(row.cells[j]) end)
    columns[j] = { index = j, name = host.name, text = table.concat(texts, "\n") }
  end
  return ops.list.map(lists.groups(columns, function(column) return column.text end), function(same)
    return { index = same[1].index, title = names_text(ops.list.map(same, function(one) return one.name end), 3) }
  end)
end

--- Records for a table, one for each requirement, with the hosts across; and the names of the columns.
function M.table(rows, hosts)
  local columns, records, titles = columns_of(rows, hosts), {}, { "no", "requirement" }
  for _, column in ipairs(columns) do titles[#titles + 1] = column.title end
  for i, row in ipairs(rows) do
    records[i] = { no = row.requirement.number, requirement = row.requirement.name }
    for _, column in ipairs(columns) do records[i][column.title] = cell_text(row.cells[column.index]) end
  end
  return records, titles
end

--- One record for each requirement and host: {no, requirement, host, state, seen}.
function M.records(rows, hosts)
  local records = {}
  for _, row in ipairs(rows) do
    for j, cell in ipairs(row.cells) do
      records[#records + 1] = { no = row.requirement.number, requirement = row.requirement.name, host = hosts[j].name,
        state = cell.state, seen = cell.seen }
    end
  end
  return records
end

--- The cells of a row in this state, by what was seen: a list of {seen, hosts}, with the indexes of the hosts.
function M.with_state(row, state)
  local groups, by_seen = {}, {}
  for j, cell in ipairs(row.cells) do
    if cell.state == state then
      local key = cell.seen or ""
      if not by_seen[key] then
        by_seen[key] = { seen = cell.seen, hosts = {} }
        groups[#groups + 1] = by_seen[key]
      end
      table.insert(by_seen[key].hosts, j)
    end
  end
  return groups
end

--- The names of hosts by their indexes, as one text. `most`: how many at least are named; default is all.
function M.each_name(hosts, indexes, most)
  local names = ops.list.map(indexes, function(j) return hosts[j].name end)
  return names_text(names, most or #names)
end

--- The same for a result: "all hosts" if it is all of several.
function M.names(hosts, indexes, most)
  return #indexes == #hosts and #hosts > 1 and "all hosts" or M.each_name(hosts, indexes, most)
end

--- What is not met: a list of texts, one for each requirement and what was seen. `M.records` has all hosts.
function M.failures(rows, hosts)
  local list = {}
  for _, row in ipairs(rows) do
    for _, group in ipairs(M.with_state(row, "fail")) do
      local where = row.requirement.is_of_site and "" or " on " .. M.names(hosts, group.hosts, 10)
      list[#list + 1] = ("%d %s%s: %s"):format(row.requirement.number, row.requirement.name, where, group.seen or "no")
    end
  end
  return list
end

return M
