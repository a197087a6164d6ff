-- Compares all tables of a primary with its replicas. A table counts as equal only if each of its chunks was.
local data, keys, list, ops = require "data", require("ops.table").keys, require "ops.list", require "ops"
local chunk, tables = require "mysql_ha.lib.verify.chunk", require "mysql_ha.lib.verify.tables"
local decision, evidence = require "mysql_ha.lib.decision", require "mysql_ha.lib.evidence"
local settings = require("mysql_ha.library").settings
local server_text = require "shared.lib.server.text"

local FAILURES = { "mysql.*", "ssh.*", "wait.timeout" }

---@class mysql_ha.Scope
---@field databases string[]?
---@field tables string[]?  as DATABASE.TABLE
---@field chunk_rows integer
---@field on_lag fun(seen: string)  called when a wait for a replica begins

---@class mysql_ha.Compared: mysql_ha.Pair
---@field result mysql_ha.ReplicaResult
---@field on_lag fun(seen: string)
---@field is_dropped boolean?  true: no further table is compared
---@field checked_at number?  when its lag was last read

---@class mysql_ha.ReplicaResult
---@field name string
---@field equal integer  tables
---@field rows number  in these
---@field different { table: string, text: string, chunks: integer? }[]  with the first difference of each table
---@field rebuild string?  if it differs: the command that replaces its data. verify.lua sets it
---@field not_compared { table: string?, text: string }[]  without `table`: all that are not counted

---@param one mysql_ha.Compared
---@param why string
local function drop(one, why)
  if not one.is_dropped then table.insert(one.result.not_compared, { text = why }) end
  one.is_dropped = true
end

--- Calls fn for each replica that is still compared, in parallel. One that fails is dropped.
---@param replicas mysql_ha.Compared[]
---@param fn fun(one: mysql_ha.Compared)
local function each(replicas, fn)
  ops.each(list.filter(replicas, function(one) return not one.is_dropped end), {}, function(one)
    local _, failure = ops.try(function() fn(one) end, FAILURES)
    if failure then drop(one, server_text.message(failure.message) or "") end
  end)
end

--- Waits while a replica lags, because the reads compete with its applier.
---@param one mysql_ha.Compared
local function throttle(one)
  if one.checked_at and ops.now() - one.checked_at < 1 then return end
  local has_said = false
  ops.wait_until(function()
    local status = one.replica.db:replica_status { timeout = settings.times.query }
    if not status or status.io == "stopped" or status.applier == "stopped" then
      drop(one, "its replication is stopped")
      return true
    end
    if status.lag and status.lag <= settings.max_lag then return true end
    local seen = one.replica.name .. (status.lag and (" is %d s behind"):format(status.lag) or " is not connected")
    if not has_said then one.on_lag(seen) end
    has_said = true
    return false, seen
  end, { timeout = settings.times.apply, every = "500ms" })
  one.checked_at = ops.now()
end

--- Compares something that a statement on its way may explain, again after the replica has caught up.
---@generic T
---@param one mysql_ha.Compared
---@param read fun(server: mysql_ha.Server): T
---@return T before  of the primary
---@return T theirs
---@return T after  of the primary
local function read_around(one, read)
  local before = read(one.primary)
  chunk.catch_up(one, settings.times.apply)
  local theirs = read(one.replica)
  return before, theirs, read(one.primary)
end

--- Names the first column that differs.
---@param ours mysql_ha.Column[]
---@param theirs mysql_ha.Column[]
---@param primary string
---@return string
local function column_difference(ours, theirs, primary)
  ---@param column mysql_ha.Column?
  ---@return string
  local function text(column) return column and (tables.definition { column }:gsub(" $", "")) or "none" end
  local i = 1
  while ours[i] and text(ours[i]) == text(theirs[i]) do i = i + 1 end
  return ("its columns have other names, types or collations: it has %s where %s has %s"):format(text(theirs[i]),
    primary, text(ours[i]))
end

---@param one mysql_ha.Compared
---@param of mysql_ha.Table
---@return mysql_ha.Outcome
local function compare_columns(one, of)
  ---@param columns mysql_ha.Column[]
  ---@return boolean
  local function is_same(columns) return tables.definition(columns) == tables.definition(of.columns) end
  if is_same(tables.columns(one.replica, of)) then return {} end
  local before, theirs, after = read_around(one, function(server) return tables.columns(server, of) end)
  if not (is_same(before) and is_same(after)) then return { unknown = "it was altered meanwhile" } end
  return { difference = not theirs[1] and "the table is missing"
    or not is_same(theirs) and column_difference(of.columns, theirs, one.primary.name) or nil }
end

--- The conditions of the chunks. The first and the last one are open, for rows that only a replica has.
---@param primary mysql_ha.Server
---@param of mysql_ha.Table
---@param size integer
---@return fun(): string?
local function chunks_of(primary, of, size)
  local after = "TRUE" ---@type string?
  local last ---@type mysql_ha.Key?
  return function()
    local from = after
    local row = from and of.key and chunk.query(primary, of, tables.boundary_query(of, from, size, last))[1]
    last = row and tables.key_of(of, row)
    after = last and tables.condition(of, ">", last) or nil
    return last and ((from == "TRUE" and "" or from .. " AND ") .. tables.condition(of, "<=", last)) or from
  end
end

--- Raises if the primary cannot be read.
---@param primary mysql_ha.Server
---@param replicas mysql_ha.Compared[]
---@param of mysql_ha.Table
---@param size integer
---@param seen table<mysql_ha.Compared, { difference: string?, unknown: string?, chunks: integer? }>
---@return number rows
local function compare_table(primary, replicas, of, size, seen)
  ---@param among mysql_ha.Compared[]
  ---@param fn fun(one: mysql_ha.Compared): mysql_ha.Outcome
  local function note(among, fn)
    each(among, function(one)
      -- A query may fail for one table. Replication that fails would make each further table wait.
      local outcome, failure = ops.try(function() return fn(one) end, { "mysql.*" })
      local own = seen[one]
      own.unknown, own.difference = own.unknown or (outcome
        or { unknown = server_text.message(failure.message) }).unknown,
        own.difference or outcome and outcome.difference
      if outcome and outcome.difference then own.chunks = (own.chunks or 0) + 1 end
    end)
  end
  of.columns = tables.columns(primary, of)
  of.key, of.index = tables.key(primary, of)
  note(replicas, function(one) return compare_columns(one, of) end)
  for _, own in pairs(seen) do own.chunks = nil end
  local rows, open = 0, list.filter(replicas, function(one) return not seen[one].difference end)
  for where in chunks_of(primary, of, size) do
    each(replicas, throttle)
    open = list.filter(open, function(one) return not one.is_dropped and not seen[one].unknown end)
    if not open[1] then break end
    local ours = chunk.sum(primary, of, where)
    rows = rows + ours.rows
    note(open, function(one)
      if ours.text and chunk.sum(one.replica, of, where).text == ours.text then return {} end
      return chunk.examine(one, of, where, size)
    end)
  end
  if tables.definition(tables.columns(primary, of)) ~= tables.definition(of.columns) then
    for one in pairs(seen) do seen[one] = { unknown = "it was altered meanwhile" } end
  end
  return rows
end

---@param primary mysql_ha.Server
---@param replicas mysql_ha.Compared[]
---@param of mysql_ha.Table
---@param size integer
local function add_table(primary, replicas, of, size)
  local seen = {}
  for _, one in ipairs(replicas) do seen[one] = {} end
  local rows, failure = ops.try(function() return compare_table(primary, replicas, of, size, seen) end, FAILURES)
  local is_gone = failure and not primary:answers()
  for one, own in pairs(seen) do
    local result, unknown = one.result, own.unknown or failure and server_text.message(failure.message)
    if is_gone then drop(one, server_text.message(failure.message) or "") end
    if own.difference then
      table.insert(result.different, { table = of.title, text = own.difference, chunks = own.chunks })
    end
    if unknown and not one.is_dropped then
      table.insert(result.not_compared, { table = of.title, text = unknown })
    elseif not (own.difference or one.is_dropped) then
      result.equal, result.rows = result.equal + 1, result.rows + rows
    end
  end
end

---@param group mysql_ha.Group
---@param survey table
---@param primary mysql_ha.Server
---@param name string
---@return mysql_ha.Compared
local function compared(group, survey, primary, name)
  local member = survey.by_name[name]
  local one = { primary = primary, replica = group:get(name), path = {},
    result = { name = name, equal = 0, rows = 0, different = data.list {}, not_compared = data.list {} } }
  while not one.is_dropped and member.name ~= primary.name do
    table.insert(one.path, 1, group:get(member.name))
    if not member.status then
      drop(one, member.error and ("%s cannot be queried: %s"):format(member.name, member.error.message)
        or member.name .. " is no replica")
    elseif member.status.delay > 0 then
      drop(one, member.name .. " is a delayed replica")
    elseif member.writable and survey.by_name[primary.name].source == member.name then
      -- Its own writes would be on their way to the primary, and look like differences.
      drop(one, ("%s is writable, and %s replicates from it; make it read-only"):format(member.name, primary.name))
    elseif not member.is_source_known or #one.path > #group.servers then
      drop(one, "it does not replicate from " .. primary.name)
    end
    member = survey.by_name[member.source or ""]
  end
  table.insert(one.path, 1, primary)
  return one
end

---@param group mysql_ha.Group
---@param scope mysql_ha.Scope
---@return { primary: string, tables: integer, equal: boolean, replicas: mysql_ha.ReplicaResult[] }
return function(group, scope)
  local survey = group:survey()
  local primary = group:get(decision.decide(evidence.read(group, nil, survey), settings).primary
    or error(("there is no primary to compare with; see `%s`"):format(group:command "status"), 0))
  local replicas = list.map(group:others(primary.name), function(one)
    return compared(group, survey, primary, one.name)
  end)
  for _, one in ipairs(replicas) do one.on_lag = scope.on_lag end
  if not replicas[1] then error(primary.name .. " is the only server; name a replica too with --servers", 0) end
  local hidden = tables.why_hidden(primary, scope.databases)
  if hidden then error(hidden, 0) end

  ---@param server mysql_ha.Server
  ---@return table<string, mysql_ha.Table>
  local function selected(server)
    local found = tables.list(server, scope.databases)
    for name, one in pairs(found) do
      if scope.tables and not list.contains(scope.tables, one.title) then found[name] = nil end
    end
    return found
  end
  local all, has = selected(primary), {}
  for _, one in pairs(all) do has[scope.tables and one.title or one.database] = true end
  for _, name in ipairs(scope.tables or scope.databases or {}) do
    if not has[name] then
      error(("%s has no table %s%s; check the name"):format(primary.name, scope.tables and "" or "in ", name), 0)
    end
  end

  each(replicas, function(one)
    local why = tables.why_hidden(one.replica, scope.databases)
    if why then return drop(one, why) end
    throttle(one)
    if one.is_dropped then return end
    local before, theirs, after = read_around(one, selected)
    for _, name in ipairs(keys(theirs)) do
      if not (before[name] or after[name]) then
        table.insert(one.result.different,
          { table = theirs[name].title, text = "the table is not on " .. primary.name })
      end
    end
  end)
  local names = keys(all)
  for _, name in ipairs(names) do
    local left = list.filter(replicas, function(one) return not one.is_dropped end)
    if left[1] then add_table(primary, left, all[name], scope.chunk_rows) end
  end
  local results = list.map(replicas, function(one) return one.result end)
  return { primary = primary.name, tables = #names, replicas = results, equal = #list.filter(results, function(result)
    return result.different[1] ~= nil or result.not_compared[1] ~= nil
  end) == 0 }
end
