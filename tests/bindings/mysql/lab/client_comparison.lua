-- Differential test against the mysql client: random server settings, tables and values go to opshost and to the
-- client, and the resulting states are compared. SEED=N repeats a run.
local machine = require "local"
local ops = require "ops"
local support = require "bindings.mysql.lab.support"
local t = require "testing"

-- This server has no replica.
local admin, SOCKET = support.administrator("TLS"), support.env("LAB_MYSQL_TLS_SOCKET")
local PASSWORD = "lab-compared"

local function pick(list) return list[math.random(#list)] end

-- Without TLS, whose setup takes most of the time of a call.
local function client(sql, arguments)
  local argv = { "mysql", "--no-defaults", "--socket=" .. SOCKET, "--batch", "--skip-column-names", "--binary-mode",
    "--loose-skip-ssl", "--user=root", "--default-character-set=utf8mb4", unpack(arguments or {}) }
  return machine.run(argv, { stdin = sql, accept = arguments and { 0, 1 } or nil })
end

-- Inputs ------------------------------------------------------------------------------------------------------------

-- For a pair of `charset` and `init_connect` that disagree, the client needs a SET NAMES: the intended difference.
local INIT_CONNECT = { "", "", "SET NAMES latin1", "SET NAMES utf8", "SET NAMES utf8mb4 COLLATE utf8mb4_unicode_ci",
  "SET character_set_results = latin1", "SET NAMES gbk", "SET time_zone = '+08:00'" }
local MODES = { "STRICT_TRANS_TABLES", "NO_BACKSLASH_ESCAPES", "ANSI_QUOTES", "PIPES_AS_CONCAT", "NO_ZERO_DATE",
  "PAD_CHAR_TO_FULL_LENGTH", "NO_AUTO_VALUE_ON_ZERO", "ALLOW_INVALID_DATES", "REAL_AS_FLOAT" }
local PIECES = { "a", "Z", " ", "'", '"', "\\", "\n", "\r\n", "\t", "\0", "%", "?", ";", "-- ", "/*", "é", "中", "🚀",
  "\26" }

local function text()
  local parts = {}
  for i = 1, math.random(0, 5) do parts[i] = pick(PIECES) end
  return table.concat(parts)
end

local function bytes()
  local parts = { "\255" }
  for i = 2, math.random(1, 8) do parts[i] = string.char(math.random(0, 255)) end
  return table.concat(parts)
end

local function one_of(...)
  local values = { ... }
  return function() return pick(values) end
end

-- `read`: how the client has to select the column; `is_float`: compared as numbers.
local TYPES = {
  { "VARCHAR(12)", text }, { "CHAR(12)", text }, { "TEXT CHARACTER SET utf8mb4", text },
  { "VARCHAR(30) CHARACTER SET latin1", text }, { "VARCHAR(30) CHARACTER SET gbk", text },
  { "BLOB", bytes, is_binary = true }, { "BINARY(8)", bytes, is_binary = true },
  { "TINYINT", one_of(0, -128, 127, 128, true) }, { "INT UNSIGNED", one_of(0, 4294967295, -1, "12") },
  { "BIGINT", one_of(-2 ^ 53, "9007199254740993", "-9223372036854775808") },
  { "BIGINT UNSIGNED", one_of(1, "18446744073709551615") },
  { "DECIMAL(40, 12)", one_of("0.1", "-1234567890123456789012345678.123456789012", 7, "1e3") },
  { "DOUBLE", one_of(0.1, -1.5e300, 1 / 3, 5e-300), is_float = true }, { "FLOAT", one_of(0.1, 16777217),
    is_float = true },
  { "DATE", one_of("2024-02-29", "2023-02-29", "0000-00-00", "9999-12-31") },
  { "DATETIME(6)", one_of("2024-02-29 23:59:59.999999", "1000-01-01 00:00:00") },
  { "TIMESTAMP(3) NULL DEFAULT CURRENT_TIMESTAMP(3)", one_of("2001-09-09 01:46:40.5", "2038-01-19 03:14:07") },
  { "TIME(2)", one_of("-838:59:59", "00:00:00.01", "25:00") }, { "YEAR", one_of(1901, 2155, "69") },
  { "BIT(9)", one_of(0, 39, 92, 511), read = "%s + 0" }, { "ENUM('a', 'b''c')", one_of("a", "b'c", "other") },
  { "SET('x', 'y')", one_of("", "y,x") }, { "JSON", one_of('{"b": [1, null], "a": "\\u00e9\\n"}', "1.0", "{") },
}
local EXTRA_COLUMNS = { "", "", ", twice INT AS (id * 2) STORED", ", `odd``one` INT AS (id + 1) VIRTUAL",
  ", note INT COMMENT ' GENERATED ALWAYS AS (1)'" }

local function generate()
  local case = { init_connect = pick(INIT_CONNECT), charset = pick { "utf8mb4", "utf8mb4", "utf8", "latin1" },
    default = pick { "utf8mb4", "utf8", "latin1" }, route = pick { "execute", "insert_many", "script" },
    columns = {}, rows = {}, refused = {} }
  local modes, definitions = {}, {}
  for _, mode in ipairs(MODES) do modes[#modes + 1] = math.random(3) == 1 and mode or nil end
  case.sql_mode = table.concat(modes, ",")
  for i = 1, math.random(2, 5) do
    case.columns[i] = pick(TYPES)
    definitions[i] = ("c%d %s"):format(i, case.columns[i][1])
  end
  case.create = ("CREATE TABLE t (id INT PRIMARY KEY, %s%s)"):format(table.concat(definitions, ", "),
    pick(EXTRA_COLUMNS))
  for id = 1, 6 do
    case.rows[id] = {}
    for i, column in ipairs(case.columns) do case.rows[id][i] = math.random(8) == 1 and ops.null or column[2]() end
  end
  return case
end

local function literal(case, column, value)
  if value == ops.null then return "NULL" end
  if type(value) == "boolean" then return tostring(value) end
  if type(value) == "number" then return (value % 1 == 0 and math.abs(value) <= 2 ^ 53 and "%.0f"
    or "%.17e"):format(value) end
  if column.is_binary then return "X'" .. value:gsub(".", function(c) return ("%02x"):format(c:byte()) end) .. "'" end
  if not case.sql_mode:find("NO_BACKSLASH_ESCAPES") then
    value = value:gsub("\\", "\\\\"):gsub("%z", "\\0")
  end
  return "'" .. value:gsub("'", "''") .. "'"
end

local function insert_of(case, id, with_marks)
  local names, values = {}, {}
  for i, column in ipairs(case.columns) do
    names[i], values[i] = "c" .. i, with_marks and "?" or literal(case, column, case.rows[id][i])
  end
  return ("INSERT INTO t (id, %s) VALUES (%d, %s)"):format(table.concat(names, ", "), id, table.concat(values, ", "))
end

-- Its column has the collation of the connection that creates it.
local VIEW = "CREATE VIEW v AS SELECT IF(id = 1, 'x', 'y') AS s FROM t"

-- Both sides --------------------------------------------------------------------------------------------------------

local function state_of(case, database)
  local selected = {}
  for i in ipairs(case.columns) do selected[i] = ("HEX(CAST(c%d AS BINARY))"):format(i) end
  return client(("SET sql_mode = ''; SELECT id, %s FROM %s.t ORDER BY id; SELECT table_name, column_name, column_type, "
    .. "collation_name FROM information_schema.columns WHERE table_schema = '%s' ORDER BY 1, ordinal_position;")
    :format(table.concat(selected, ", "), database, database)).stdout
end

local UNESCAPED = { n = "\n", t = "\t", ["0"] = "\0", ["\\"] = "\\" }

-- Returns the numbers of the errors, and the rows as the client prints them.
local function by_client(case)
  local statements, selected = { case.create, VIEW }, {}
  local forced = case.init_connect:match("NAMES (%w+)") or case.init_connect:find("results") and "another"
  if forced and forced ~= case.charset then table.insert(statements, 1, "SET NAMES " .. case.charset) end
  for id in ipairs(case.rows) do statements[#statements + 1] = not case.refused[id] and insert_of(case, id) or nil end
  for i, column in ipairs(case.columns) do selected[i] = (column.read or "%s"):format("c" .. i) end
  statements[#statements + 1] = "SELECT " .. table.concat(selected, ", ") .. " FROM t ORDER BY id"
  local result = client(table.concat(statements, ";\n") .. ";\n", { "--force", "--user=compared",
    "--password=" .. PASSWORD, "--default-character-set=" .. case.charset, "--database=by_client" })
  local errors, rows = {}, {}
  for number in result.stderr:gmatch("ERROR (%d+) ") do errors[#errors + 1] = tonumber(number) end
  for line in result.stdout:gmatch("([^\n]*)\n") do
    local row = {}
    for field in (line .. "\t"):gmatch("([^\t]*)\t") do
      row[#row + 1] = case.columns[#row + 1].is_float and tonumber(field) or (field:gsub("\\(.)", UNESCAPED))
    end
    rows[#rows + 1] = row
  end
  return errors, rows
end

local IMPOSSIBLE_CONVERSION = 3988

local ROUTES = {
  execute = function(db, case, id) db:execute(insert_of(case, id, true), case.rows[id]) end,
  script = function(db, case, id) db:script(insert_of(case, id) .. ";") end,
  insert_many = function(db, case, id)
    local row = { id = id }
    for i, value in ipairs(case.rows[id]) do row["c" .. i] = value end
    db:insert_many("t", { row })
  end,
}

local function by_opshost(case)
  local db = support.administrator("TLS", { user = "compared", password = PASSWORD, database = "by_opshost",
    charset = case.charset })
  db:execute(case.create)
  db:execute(VIEW)
  local errors, rows = {}, {}
  for id in ipairs(case.rows) do
    local _, failure = ops.try(function() ROUTES[case.route](db, case, id) end, { "mysql.*" })
    local number = failure and (failure.detail and failure.detail.errno or failure.message)
    -- An intended difference: MySQL 8 refuses bound text that the column cannot hold, and stores a literal with "?".
    if number == IMPOSSIBLE_CONVERSION and insert_of(case, id):find("[\128-\255]") then
      case.refused[id] = true
    else
      errors[#errors + 1] = number
    end
  end
  for number, found in ipairs(db:query("SELECT * FROM t ORDER BY id")) do
    rows[number] = {}
    for i, column in ipairs(case.columns) do
      local value = found["c" .. i]
      if type(value) == "number" and not column.is_float then value = ("%.0f"):format(value) end
      rows[number][i] = value == nil and "NULL" or column.is_float and value or tostring(value)
    end
  end
  db:close()
  return errors, rows
end

local function compare_rows(case)
  for _, database in ipairs { "by_client", "by_opshost" } do
    support.recreate(admin, "DATABASE", database, "CHARACTER SET " .. case.default)
  end
  admin:set_global("init_connect", case.init_connect)
  admin:execute("SET GLOBAL sql_mode = ?", { case.sql_mode })
  local ours = { by_opshost(case) }
  t.equal(ours, { by_client(case) })
  t.equal(state_of(case, "by_opshost"), state_of(case, "by_client"))
end

-- opshost's dump and restore end in the same state as the programs by hand, or opshost refuses where these lose data.
local function compare_dumps(case)
  local paths = { own = os.getenv("PATH"), mariadb = support.MARIADB_CLIENTS }
  case.clients = { pick { "own", "mariadb" }, pick { "own", "mariadb" } }
  local dumper, restorer, folder = paths[case.clients[1]], paths[case.clients[2]], machine.temp()
  for _, database in ipairs { "copy_by_client", "copy_by_opshost" } do
    support.recreate(admin, "DATABASE", database, "CHARACTER SET " .. case.default)
  end
  -- Without TLS: MariaDB's programs refuse the handshake of MySQL 5.7.
  machine.run({ "sh", "-c", [[PATH=$1 mysqldump --no-defaults -uroot -S "$3" --loose-set-gtid-purged=OFF --hex-blob \
    --loose-skip-ssl --default-character-set=utf8mb4 by_client |
    PATH=$2 mysql --no-defaults -uroot -S "$3" --loose-skip-ssl --binary-mode copy_by_client]],
    "sh", dumper, restorer, SOCKET }, { accept = { 0, 1 } })
  local path = folder .. "/dump.sql"
  local dumped = support.eval(("mysql.dump(db, %q)"):format(path),
    { server = "TLS", database = "by_client", clients = dumper, may_fail = true })
  if dumped.exit_code ~= 0 then
    t.truthy(dumped.stderr:find("generated column", 1, true), dumped.stderr)
    t.equal({ #admin:query("SELECT id FROM copy_by_client.t"), machine.exists(path) }, { 0 })
    return
  end
  local restored = support.eval(("mysql.restore(db, %q)"):format(path),
    { server = "TLS", database = "copy_by_opshost", clients = restorer, may_fail = true })
  t.equal({ restored.exit_code, restored.stderr }, { 0, "" })
  t.equal(state_of(case, "copy_by_opshost"), state_of(case, "by_client"))
  -- An intended difference: by hand, the dump's own sql_mode turns an invalid date into 0000-00-00.
  if not case.sql_mode:find("ALLOW_INVALID_DATES") then
    t.equal(state_of(case, "copy_by_opshost"), state_of(case, "copy_by_client"))
  end
end

-- Variables ---------------------------------------------------------------------------------------------------------

-- Name, and the block size in the manuals of both products.
local VARIABLES = { { "binlog_cache_size", 4096 }, { "max_heap_table_size", 1024 }, { "max_binlog_size", 4096 },
  { "max_connect_errors", 1 }, { "lock_wait_timeout", 1 }, { "div_precision_increment", 1 }, { "thread_cache_size", 1 },
  { "innodb_io_capacity", 1 }, { "innodb_old_blocks_pct", 1 }, { "query_alloc_block_size", 1024 } }

local function compare_variable()
  local name, block = unpack(pick(VARIABLES))
  local wanted = math.floor(2 ^ (math.random() * 33)) + pick { -1, 0, 0, 1 }
  local before = admin:variables(name)[name]
  local expected = client(("SET GLOBAL %s = %.0f; SELECT @@GLOBAL.%s; SET GLOBAL %s = %s;"):format(name, wanted, name,
    name,
    before)).stdout:match("%d+")
  local _, failure = ops.try(function() admin:set_global(name, pick { wanted, ("%.0f"):format(wanted) }) end,
    { "mysql.variable_differs" })
  local actual = admin:variables(name)[name]
  admin:set_global(name, before)
  local rounded = wanted - wanted % block
  t.equal({ name, wanted, actual, failure == nil },
    { name, wanted, expected, tonumber(expected) == wanted or tonumber(expected) == rounded and rounded > 0 })
end

-- The tests ---------------------------------------------------------------------------------------------------------

--- Registers the tests. `counts`: the rounds for {rows, dumps, variables}.
return function(default_seed, counts)
  local seed = tonumber(os.getenv("SEED")) or default_seed
  print("seed " .. seed)
  support.recreate(admin, "USER", "compared@'%'", ("IDENTIFIED BY '%s'"):format(PASSWORD))
  admin:execute("GRANT ALL ON `by\\_%`.* TO compared@'%'")

  t.test("rows, errors, collations and dumps are those of the client", function()
    local sql_mode = admin:variables("sql_mode").sql_mode
    for round = 1, counts.rows do
      math.randomseed(seed * 1000 + round)
      local case = generate()
      local ok, failure = pcall(function()
        compare_rows(case)
        if round <= counts.dumps then compare_dumps(case) end
      end)
      admin:set_global("init_connect", "")
      admin:execute("SET GLOBAL sql_mode = ?", { sql_mode })
      case.columns = nil
      if not ok then error(("seed %d, round %d: %s\n%s"):format(seed, round, t.shown(case), tostring(failure)), 0) end
    end
  end)

  t.test("a variable gets the value that the client gives it, and more than rounding raises", function()
    math.randomseed(seed)
    for _ = 1, counts.variables do compare_variable() end
  end)
end
