-- Alters a MySQL or MariaDB table while its clients read and write. An empty shadow table gets the change, triggers
-- repeat each write there, the old rows are copied in batches, and one RENAME swaps the two tables.
-- The old table stays as _NAME_old; drop it yourself. Clients must retry a transaction after a deadlock.
local list, mysql, ops, procedure = require "ops.list", require "mysql", require "ops", require "ops.procedure"
local param = procedure.param

-- Strict, so that a value that does not fit is an error. Without NO_AUTO_VALUE_ON_ZERO, the id 0 would get a new one.
-- Clients queue behind a statement that waits for a lock, so it gives up soon, and is tried again.
local SETTINGS = "SET SESSION sql_mode = 'STRICT_ALL_TABLES,NO_AUTO_VALUE_ON_ZERO,NO_ENGINE_SUBSTITUTION',"
  .. " lock_wait_timeout = 2, innodb_lock_wait_timeout = 1"
local RETRY = { times = 20, wait = "200ms", max_wait = "10s" }
local IS_INTEGER = { tinyint = true, smallint = true, mediumint = true, int = true, bigint = true }
local LOWEST_ID, HIGHEST_ID = "-9223372036854775808", "18446744073709551615"

-- Not among these: a rename, whose values the copy would lose, and changes of the primary key or of foreign keys.
local ACTIONS = { add_column = true, modify_column = true, change_column = true, drop_column = true, set_default = true,
  drop_default = true, add_index = true, add_unique = true, add_check = true, rename_index = true, drop_index = true,
  drop_constraint = true, convert_charset = true, default_charset = true, table_option = true, engine = true }

-- In this order, each row of the shadow table is current at all times.
local TRIGGERS = {
  { event = "DELETE", body = "DELETE FROM {shadow} WHERE {id} = OLD.{id}" },
  { event = "UPDATE", body = "IF NEW.{id} = OLD.{id} THEN UPDATE {shadow} SET {assignments} WHERE {id} = OLD.{id}; ELSE"
    .. " DELETE FROM {shadow} WHERE {id} = OLD.{id}; INSERT INTO {shadow} ({columns}) VALUES ({values}); END IF" },
  { event = "INSERT", body = "INSERT INTO {shadow} ({columns}) VALUES ({values})" },
}

---@param name string
---@return string
local function quoted(name) return "`" .. name:gsub("`", "``") .. "`" end

-- `form` has @ for each name.
---@param names string[]
---@param form string
---@param separator string
---@return string
local function joined(names, form, separator)
  return table.concat(list.map(names, function(name) return (form:gsub("@", { ["@"] = quoted(name) })) end), separator)
end

-- The names in the one column of a query about a table.
---@param db mysql.Database
---@param sql string
---@param ... string
---@return string[]
local function names_of(db, sql, ...)
  return list.map(db:query(sql, { ... }), function(row) return row.name end)
end

---@param db mysql.Database
---@param name string
---@return boolean
local function has_table(db, name)
  return names_of(db, "SELECT table_name AS name FROM information_schema.tables WHERE table_schema = DATABASE()"
    .. " AND table_name = ?", name)[1] ~= nil
end

---@param db mysql.Database
---@param name string
---@return string[]
local function triggers_on(db, name)
  return names_of(db, "SELECT trigger_name AS name FROM information_schema.triggers WHERE event_object_schema ="
    .. " DATABASE() AND event_object_table = ?", name)
end

-- Refuses a table that this method would damage.
---@param ctx ops.procedure.Context
---@param db mysql.Database
---@param name string
---@param own_names string[]
---@return string key
---@return table[] columns
local function inspect_table(ctx, db, name, own_names)
  local function refuse(reason) ctx:refuse(("the table %s %s"):format(name, reason)) end
  local about = db:one("SELECT table_type AS kind, engine AS engine FROM information_schema.tables WHERE table_schema ="
    .. " DATABASE() AND table_name = ?", { name })
  if not about then refuse "does not exist; check --database and --table" end
  if about.kind ~= "BASE TABLE" or about.engine ~= "InnoDB" then refuse "is no plain InnoDB table; use ALTER TABLE" end
  if select(2, name:gsub("[^\128-\191]", "")) > 56 then refuse "has a name of over 56 characters; use ALTER TABLE" end
  for _, own in ipairs(own_names) do
    if has_table(db, own) then refuse(("has %s from an earlier run; finish that run, or drop it"):format(own)) end
  end
  if triggers_on(db, name)[1] then refuse "has triggers, which would stay on the old table; use ALTER TABLE" end
  if names_of(db, "SELECT constraint_name AS name FROM information_schema.referential_constraints WHERE"
    .. " constraint_schema = DATABASE() AND table_name = ? OR unique_constraint_schema = DATABASE() AND"
    .. " referenced_table_name = ?", name, name)[1] then
    refuse "is part of a foreign key, which would stay on the old table; use ALTER TABLE"
  end
  local key = names_of(db, "SELECT column_name AS name FROM information_schema.statistics WHERE table_schema ="
    .. " DATABASE() AND table_name = ? AND index_name = 'PRIMARY'", name)
  local columns = db:query("SELECT column_name AS name, data_type AS type, character_set_name AS charset,"
    .. " COALESCE(generation_expression, '') <> '' AS is_generated FROM information_schema.columns WHERE table_schema ="
    .. " DATABASE() AND table_name = ? ORDER BY ordinal_position", { name })
  local id = #key == 1 and list.filter(columns, function(column) return column.name == key[1] end)[1]
  if not id or not IS_INTEGER[id.type] then refuse "has no primary key of one integer column; use ALTER TABLE" end
  return id.name, columns
end

-- Refuses a change that the copy cannot make.
---@param ctx ops.procedure.Context
---@param alter string
---@param id string
---@param columns table[]
---@return string[] copied
---@return string[] compared  their bytes must stay the same
local function inspect_change(ctx, alter, id, columns)
  local changes = mysql.parse_changes("ALTER TABLE t " .. alter)
  if #changes ~= 1 or changes[1].verb ~= "ALTER" then
    ctx:refuse("--alter must be what follows the name in one ALTER TABLE", changes[1].why)
  end
  local is_dropped, is_converted, converts_text = {}, {}, false
  for _, action in ipairs(changes[1].actions) do
    local kind, column, name = action.kind, (action.column or ""):lower(), (action.name or ""):lower()
    local modifies = kind == "modify_column" or kind == "change_column"
    local is_lost = kind == "drop_column" or modifies and action.generated
    if not ACTIONS[kind] or name == "primary" or kind == "engine" and name ~= "innodb"
      or modifies and (action.new_name or column):lower() ~= column
      or column == id:lower() and (is_lost or modifies and not IS_INTEGER[action.type]) then
      ctx:refuse(("a copy cannot make this %s; use ALTER TABLE for it"):format((kind:gsub("_", " "))))
    end
    is_dropped[column], is_converted[column] = is_dropped[column] or is_lost, is_converted[column] or modifies
    converts_text = converts_text or kind == "convert_charset"
  end
  local copied, compared = {}, {}
  for _, column in ipairs(columns) do
    local name = column.name:lower()
    if (column.is_generated == 0 or is_converted[name]) and not is_dropped[name] then
      table.insert(copied, column.name)
      local stays = not is_converted[name] and not (converts_text and column.charset)
      if stays and column.name ~= id then table.insert(compared, column.name) end
    end
  end
  return copied, compared
end

return procedure.define {
  summary = "Alter a MySQL table while clients write to it",
  params = {
    host = param.host { doc = "the primary" },
    replicas = param.hosts { optional = true, lock = false, doc = "the replicas that must keep up" },
    database = param.string { doc = "the database" },
    table = param.string { doc = "the table" },
    alter = param.string { doc = "what follows the name in ALTER TABLE, such as: ADD note TEXT" },
    batch_size = param.integer { default = 1000, doc = "rows in a batch" },
    pause = param.duration { default = "20ms", doc = "the time between two batches" },
    max_lag = param.duration { default = "5s", doc = "the copy waits while a replica lags by more" },
  },
  uses = { mysql = "change" },
  run = function(ctx, p)
    local db = mysql.connect { host = p.host, database = p.database }
    local replicas = list.map(p.replicas or {}, function(name) return mysql.connect(name) end)
    local shadow, old = "_" .. p.table .. "_new", "_" .. p.table .. "_old"

    local layout = ctx:fact("layout", function()
      if p.batch_size < 1 then ctx:refuse "--batch-size must be at least 1" end
      if db:variables("read_only").read_only ~= "OFF" then ctx:refuse(p.host .. " is read-only; name the primary") end
      for i, replica in ipairs(replicas) do
        if not replica:replica_status() then ctx:refuse(p.replicas[i] .. " is no replica; correct --replicas") end
      end
      local id, columns = inspect_table(ctx, db, p.table, { shadow, old })
      local copied, compared = inspect_change(ctx, p.alter, id, columns)
      return { id = id, copied = copied, compared = compared }
    end, { recheck = false })

    local words = { table = quoted(p.table), shadow = quoted(shadow), old = quoted(old), id = quoted(layout.id),
      alter = p.alter, columns = joined(layout.copied, "@", ", "), values = joined(layout.copied, "NEW.@", ", "),
      assignments = joined(layout.copied, "@ = NEW.@", ", "),
      same = joined(layout.compared, " AND CAST(a.@ AS BINARY) <=> CAST(b.@ AS BINARY)", "") }
    -- Ids are written into the text, because the server would compare a bound id beyond 2^63 as a rounded number.
    local function sql(template, more)
      return (template:gsub("{(%l+)}", function(name) return words[name] or tostring(more[name]) end))
    end
    local function in_session(fn)
      ops.retry(RETRY, function()
        db:session(function(session)
          session:execute(SETTINGS)
          fn(session)
        end)
      end)
    end
    local function send(template, more) in_session(function(session) session:execute(sql(template, more)) end) end

    -- A range of batch_size rows, however sparse the ids are. Its last row is also the first one of the next range.
    local function range_from(first, highest)
      local row = db:one(sql("SELECT {id} AS id FROM {table} WHERE {id} BETWEEN {first} AND {highest} ORDER BY {id}"
        .. " LIMIT 1 OFFSET {size}", { first = first, highest = highest, size = p.batch_size }))
      return { first = first, last = row and row.id or highest }, row and row.id
    end
    local function replicas_keep_up()
      for i, replica in ipairs(replicas) do
        local status = replica:replica_status()
        local lag = status and status.io == "running" and status.lag
        if not lag then return false, p.replicas[i] .. " does not replicate" end
        if lag > p.max_lag then return false, ("%s lags by %ds"):format(p.replicas[i], lag) end
      end
      return true
    end

    ctx:step("create the shadow table", { repeatable = true,
      run = function()
        in_session(function(session)
          session:execute(sql "DROP TABLE IF EXISTS {shadow}")
          session:execute(sql "CREATE TABLE {shadow} LIKE {table}")
          session:execute(sql "ALTER TABLE {shadow} {alter}")
          -- A trial. If rows do not fit, as with a new column that needs a value, the triggers would fail every write.
          session:execute(sql "INSERT INTO {shadow} ({columns}) SELECT {columns} FROM {table} LIMIT 100")
          session:execute(sql "DELETE FROM {shadow}")
        end)
      end,
      undo = function() send "DROP TABLE IF EXISTS {shadow}" end })

    local function name_of(trigger) return ("_%s_%s"):format(p.table, trigger.event:lower()) end
    for _, trigger in ipairs(TRIGGERS) do
      local name = name_of(trigger)
      local more = { name = quoted(name), event = trigger.event }
      ctx:step(("create the %s trigger"):format(trigger.event), { repeatable = true, trust_done = true,
        done = function() return list.contains(triggers_on(db, p.table), name) end,
        run = function() send("CREATE TRIGGER {name} AFTER {event} ON {table} FOR EACH ROW " .. trigger.body, more) end,
        undo = function() send("DROP TRIGGER IF EXISTS {name}", more) end })
    end

    -- Otherwise the ids of the last deleted rows would be used again. From here on, the triggers advance the counter.
    ctx:step("take over the AUTO_INCREMENT counter", { repeatable = true, needs_no_undo = true, run = function()
      in_session(function(session)
        session:execute "SET SESSION lock_wait_timeout = 2 /*!80003 , information_schema_stats_expiry = 0 */"
        session:execute("SET @statement = (SELECT CONCAT(?, COALESCE(MAX(auto_increment), 1)) FROM"
          .. " information_schema.tables WHERE table_schema = DATABASE() AND table_name IN (?, ?))",
          { sql "ALTER TABLE {shadow} AUTO_INCREMENT = ", p.table, shadow })
        session:execute "PREPARE counter FROM @statement"
        session:execute "EXECUTE counter"
      end)
    end })

    -- The triggers bring all rows that arrive later, so the copy has a fixed end.
    local ids = ctx:fact("ids", function()
      local row = db:one(sql "SELECT MIN({id}) AS lowest, MAX({id}) AS highest FROM {table}")
      return { lowest = row.lowest or 0, highest = row.highest or 0 }
    end)
    ctx:batches("copy the rows", { from = ids.lowest, pause = p.pause, needs_no_undo = true, run = function(first)
      ctx:wait("the replicas keep up", replicas_keep_up, { timeout = "1h" })
      local range, next_id = range_from(first, ids.highest)
      ops.retry(RETRY, function()
        db:transaction(function(tx)
          tx:execute(SETTINGS)
          -- Like a client, it locks the table's rows before those of the shadow table. That avoids most deadlocks.
          tx:execute(sql("SELECT COUNT(*) FROM {table} FORCE INDEX (PRIMARY) WHERE {id} BETWEEN {first} AND {last}"
            .. " LOCK IN SHARE MODE", range))
          tx:execute(sql("DELETE FROM {shadow} WHERE {id} BETWEEN {first} AND {last}", range))
          -- No IGNORE and no REPLACE: with a new unique key, they would drop rows.
          tx:execute(sql("INSERT INTO {shadow} ({columns}) SELECT {columns} FROM {table} FORCE INDEX (PRIMARY) WHERE"
            .. " {id} BETWEEN {first} AND {last} LOCK IN SHARE MODE", range))
        end)
      end)
      return next_id
    end })

    -- One statement sees both tables at the same moment. It finds what has bypassed the triggers, such as a TRUNCATE.
    ctx:batches("compare the tables", { from = LOWEST_ID, pause = p.pause, run = function(first)
      if ctx.planning then return nil end
      local range, next_id = range_from(first, HIGHEST_ID)
      local rows = db:one(sql("SELECT (SELECT COUNT(*) FROM {table} WHERE {id} BETWEEN {first} AND {last}) AS original,"
        .. " (SELECT COUNT(*) FROM {shadow} WHERE {id} BETWEEN {first} AND {last}) AS copied, (SELECT COUNT(*) FROM"
        .. " {table} a JOIN {shadow} b USING ({id}) WHERE a.{id} BETWEEN {first} AND {last}{same}) AS equal", range))
      if rows.copied ~= rows.original or rows.equal ~= rows.original then
        ctx:fail(("the ids %s to %s have %d rows in %s and %d in %s, of which %d are equal; roll back, and start again")
          :format(tostring(range.first), tostring(range.last), rows.original, p.table, rows.copied, shadow, rows.equal))
      end
      return next_id
    end })

    ctx:wait("the replicas keep up", replicas_keep_up, { timeout = "1h" })
    ctx:require("the table has just these triggers", function()
      local found = triggers_on(db, p.table)
      return ctx.planning or #found == #TRIGGERS or has_table(db, old), found
    end)
    ctx:point_of_no_return("swap", "the old table gets no more writes")
    ctx:step("swap the tables", { repeatable = true, trust_done = true,
      done = function() return has_table(db, old) and not has_table(db, shadow) end,
      run = function() send "RENAME TABLE {table} TO {old}, {shadow} TO {table}" end })
    ctx:step("drop the triggers", { repeatable = true, run = function()
      in_session(function(session)
        for _, trigger in ipairs(TRIGGERS) do session:execute("DROP TRIGGER IF EXISTS " .. quoted(name_of(trigger))) end
      end)
    end })
  end,
}
