-- Statements that depend on one connection are refused on the pool, before it connects.
local mysql = require "mysql"
local t = require "testing"
local test = t.test

local NOWHERE = require("local").temp() .. "/no.sock"
local db = mysql.connect { socket = NOWHERE, user = "root" }

---@param code string
---@param lines string a statement in each line
local function each_raises(code, lines)
  for sql in lines:gmatch("%s*([^\n]+)") do
    local _, failure = pcall(db.execute, db, sql)
    t.equal({ sql, failure.code }, { sql, code })
  end
end

test("the error names the state and the cure", function()
  t.raises("mysql.needs_session", "USE belongs to one connection, but each call may use another one of the pool; "
    .. "nothing was sent. Give `database` to mysql.connect, or use db:session(function(session) ... end)",
    function() db:execute("USE stage") end)
  for _, method in ipairs { "query", "one", "rows" } do
    t.raises("mysql.needs_session", nil, function() db[method](db, "SELECT GET_LOCK('deploy', 0)") end)
  end
end)

test("statements that create or read the state of a connection are refused", function()
  each_raises("mysql.needs_session", [[
    use`stage`
    /* why */ Use stage;
    /*!40101 SET NAMES utf8 */
    /*!99999 DO */ USE stage
    SET sql_log_bin = 0
    SET @@sql_mode = 'global'
    SET global_thing = 1
    SET GLOBAL read_only = 1, SESSION sql_log_bin = 0
    SET GLOBAL read_only = 1, SESSION `sql_log_bin` = 0
    SET GLOBAL read_only = 1, @@sql_log_bin = 0
    SET @@GLOBAL.read_only = 1, sql_log_bin = 0
    SET @path = 'C:\'
    SET ROLE admin
    SET TRANSACTION ISOLATION LEVEL SERIALIZABLE
    SET STATEMENT max_statement_time = 1 FOR LOCK TABLES t WRITE
    SET GLOBAL max_connections = @before
    BEGIN
    begin work;
    START TRANSACTION READ ONLY
    COMMIT AND CHAIN
    SAVEPOINT a
    XA START 'a'
    LOCK INSTANCE FOR BACKUP
    FLUSH LOCAL TABLES WITH READ LOCK
    FLUSH TABLES t FOR EXPORT
    BACKUP STAGE START
    CREATE OR REPLACE TEMPORARY TABLE t (id INT)
    PREPARE s FROM 'DO 1'
    HANDLER t OPEN
    DO get_lock ('a', 1)
    SELECT MAX(id) INTO @last FROM t
    DELETE FROM t WHERE id>@last
    (SELECT @`last`)
    INSERT INTO lines VALUES (LAST_INSERT_ID(), 1)
    SELECT FOUND_ROWS()
    SELECT PREVIOUS VALUE FOR s
    SHOW WARNINGS]])
end)

test("statements that stand alone are sent", function()
  each_raises("mysql.unreachable", [[
    SET GLOBAL read_only = 1, max_connections = GREATEST(1, 2)
    SET GLOBAL sql_mode = 'a, b', @@persist.max_connections = @@GLOBAL.max_connections + 1
    SET PERSIST_ONLY back_log = 1
    SET GLOBAL TRANSACTION ISOLATION LEVEL SERIALIZABLE, READ ONLY
    SET PASSWORD FOR 'a' @localhost = 'b'
    SET DEFAULT ROLE a, b TO c@localhost
    SET STATEMENT max_statement_time = 1, sql_mode = '' FOR DELETE FROM t
    BEGIN NOT ATOMIC DO 1; END
    START SLAVE
    COMMIT
    UNLOCK TABLES
    XA ROLLBACK 'a'
    FLUSH TABLES
    CREATE TABLE temporary (id INT)
    CREATE PROCEDURE p() BEGIN SET @a = LAST_INSERT_ID(); START TRANSACTION; END
    CALL p(@ignored)
    LOAD DATA INFILE 'f' INTO TABLE t (@a) SET b = @a
    SELECT @n := @n + 1, @@version FROM t USE INDEX (a), (SELECT @n := 0) AS n
    SELECT 'get_lock(', " @a", row_count, found_rows FROM t -- @b
    INSERT INTO t VALUES (1) ON DUPLICATE KEY UPDATE id = LAST_INSERT_ID(id)
    SHOW GRANTS FOR 'a'@localhost]])
end)

test("the admin port of a proxy accepts SET", function()
  local admin = mysql.connect { socket = NOWHERE, user = "root", plain = true }
  t.raises("mysql.unreachable", nil, function() admin:execute("SET mysql-max_connections = 9") end)
  t.raises("mysql.needs_session", nil, function() admin:execute("BEGIN") end)
end)
