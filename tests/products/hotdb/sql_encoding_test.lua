-- SQL files that the server would misread are refused.
local sql_encoding = require "hotdb.lib.sql.encoding"
local t = require "testing"
local test = t.test

local UTF8, GBK, GB18030 = "中文", "\214\208\206\196", "\149\50\130\54"
local VALID_AS_UTF8, WITH_BACKSLASH = "\196\163\202\189", "\213\92"

local function problem(before, text)
  return sql_encoding.problem("a.sql", ("%s\nINSERT INTO t VALUES ('%s');"):format(before, text))
end
local function has(text, part) t.truthy(text and text:find(part, 1, true), tostring(text)) end

test("files that the server reads as they are meant", function()
  t.equal(problem("\239\187\191", UTF8), nil)
  t.equal(problem("", "é ü привет 中"), nil)
  t.equal(problem("\239\187\191", "é ü привет"), nil)
  t.equal(problem("-- " .. GBK, UTF8), nil)
  t.equal(problem("#" .. GBK .. "\n/* " .. GBK .. " */\n--" .. GBK, "a"), nil)
  t.equal(problem("\239\187\191--（1）", UTF8), nil)
  t.equal(problem("/*!40101 SET NAMES gbk */;", GBK), nil)
  t.equal(problem("SET NAMES utf8mb4;", VALID_AS_UTF8), nil)
  t.equal(problem("INSERT INTO t VALUES (_binary '\255');", UTF8), nil)
end)

test("GBK and GB18030", function()
  t.equal(problem("", GBK), "a.sql:2 is not UTF-8; the file is probably in GBK or GB18030. Convert it with "
    .. "`iconv -f GB18030 -t UTF-8`, or save it as UTF-8 in an editor")
  has(problem("SET NAMES utf8;", GB18030), "is not UTF-8")
  has(problem("", "\n--" .. GBK), "is not UTF-8")
  t.equal(problem("", VALID_AS_UTF8), "a.sql:2 is valid both as UTF-8 and as GBK. Begin the file with SET NAMES "
    .. "utf8mb4. If it is in GBK, also convert it with `iconv -f GB18030 -t UTF-8`")
  has(problem("", "é"), "is valid both as UTF-8 and as GBK")
  has(problem("-- " .. GBK, VALID_AS_UTF8), "is valid both as UTF-8 and as GBK")
  has(problem("SET NAMES gbk;", "é"), "Delete the statement that sets gbk")
  has(problem("SET NAMES gbk;", WITH_BACKSLASH), "takes for a backslash")
end)

test("a converted file that still sets its old character set", function()
  has(problem("SET NAMES gbk;", UTF8), "Change that statement to SET NAMES utf8mb4")
end)

test("characters that only look like those of SQL", function()
  has(problem("DO\194\1601;", ""), "a.sql:1 has a no-break space")
  has(problem("DO 1；", ""), "full-width parenthesis, comma or semicolon")
  t.equal(problem("-- ；", "；"), nil)
  has(sql_encoding.problem("a.sql", "-- a\rDO 1;\r"), "with CR alone")
  t.equal(sql_encoding.problem("a.sql", "-- a\r\nDO 1;\r\n"), nil)
end)

test("UTF-16", function()
  has(sql_encoding.problem("a.sql", "\255\254D\0O\0"), "`iconv -f UTF-16 -t UTF-8`")
  has(sql_encoding.problem("a.sql", "\0D\0O"), "`iconv -f UTF-16BE -t UTF-8`")
end)
