-- The row that an applier refused, from its error and from both servers.
local answers = require "ark.lib.answers"
local refused_row = require "ark.lib.recovery.refused_row"
local t = require "testing"
local test = t.test

local MESSAGE = "Could not execute Write_rows_v1 event on table lab.note; Duplicate entry '900' for key 'PRIMARY', "
  .. "Error_code: 1062; handler error HA_ERR_FOUND_DUPP_KEY; the event's master log %s, end_log_pos 1234"

test("the error of an applier", function()
  t.equal(refused_row.parse(MESSAGE:format("bin.000002")),
    { table = "lab.note", key = "PRIMARY", entry = "900", log = "bin.000002", position = 1234 })
  t.equal(refused_row.parse(MESSAGE:format("FIRST")),
    { table = "lab.note", key = "PRIMARY", entry = "900", position = 1234 })
  t.equal(refused_row.parse(MESSAGE:gsub("'PRIMARY'", "'note.by_text'"):format("FIRST")).key, "by_text")
  t.equal(refused_row.parse("Could not execute Update_rows event on table lab.note; Can't find record"), nil)
end)

test("the error of a parallel worker of MySQL 8, as replica_status() reports it", function()
  local failed = "Worker 1 failed executing transaction 'ANONYMOUS' at source log bin.000002, end_log_pos 1234"
  local message = "Coordinator stopped because there were error(s) in the worker(s). The most recent failure being: "
    .. failed .. ". The worker's error: " .. failed .. "; " .. MESSAGE:gsub("master", "source"):format("FIRST")
  t.equal(refused_row.parse(message),
    { table = "lab.note", key = "PRIMARY", entry = "900", log = "bin.000002", position = 1234 })
end)

-- A server whose key has these columns, and that finds this row. `asked` gets what it was asked.
local function server(keys, row, asked)
  return { query = function(sql)
    if asked then asked[#asked + 1] = sql end
    if not sql:find("SHOW KEYS", 1, true) then return { row } end
    local rows = {}
    for index, name in ipairs(keys) do rows[index] = { Column_name = name } end
    return rows
  end }
end

local function row(values)
  values.columns = { "id", "text", "password" }
  return values
end

test("only what differs is shown, and no secret", function()
  local refused = { table = "my.note", key = "PRIMARY", entry = "1" }
  local here = server({ "id" }, row { id = 1, text = "a", password = "x" })
  t.equal(refused_row.compare(here, server({ "id" }, row { id = 1, text = "b", password = "y" }), refused),
    { here = "text = a, password (not shown)", there = "text = b, password (not shown)" })
  t.equal(refused_row.compare(here, here, refused), { here = "the same", there = "the same" })
  t.equal(refused_row.compare(here, server({ "id" }), refused),
    { here = "id = 1, text = a, password (not shown)", there = "no such row" })
  t.equal(refused_row.compare(server({ "id" }), here, refused), nil)
end)

test("names and values stay text, and a key may have several columns", function()
  local asked = {}
  local refused = { table = "my.ta`ble", key = "k", entry = "it's \\" }
  refused_row.compare(server({ "a`b" }, nil, asked), nil, refused)
  refused_row.compare(server({ "a", "b" }, nil, asked), nil, refused)
  t.equal(asked, {
    "SHOW KEYS FROM `my`.`ta``ble` WHERE Key_name = 'k'",
    "SELECT * FROM `my`.`ta``ble` WHERE `a``b` = 'it''s \\\\'",
    "SHOW KEYS FROM `my`.`ta``ble` WHERE Key_name = 'k'",
    "SELECT * FROM `my`.`ta``ble` WHERE CONCAT_WS('-', `a`, `b`) = 'it''s \\\\'",
  })
end)

test("the client's table", function()
  t.equal(answers.rows("id\ttext\n1\ta\\tb\\\\\\n\n2\t\n"), {
    { columns = { "id", "text" }, id = "1", text = "a\tb\\\n" }, { columns = { "id", "text" }, id = "2", text = "" },
  })
  t.equal(answers.rows(""), {})
end)
