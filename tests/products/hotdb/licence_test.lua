-- Which licence a compute node has after an upgrade, and whether it is enough.
local licences = require "hotdb.lib.licence"
local t = require "testing"
local test = t.test

local BOUGHT = { valid = true, nodes = 64, databases = 20 }

local function state(version, data_nodes, databases, licence)
  return { name = "db1", version = version, data_nodes = data_nodes, databases = databases,
    licence = licence or BOUGHT }
end

local function refusal(node, to, files)
  local ctx = { refuse = function(_, _, seen) error(seen, 0) end }
  return (select(2, pcall(licences.check, ctx, node, to, files or {})))
end

test("the trial licence limits data nodes and logical databases", function()
  t.equal(refusal(state("2.5.3", 16, 2), "2.5.6"), nil)
  t.truthy(refusal(state("2.5.3", 17, 2), "2.5.6"))
  t.equal(refusal(state("2.5.3", 4, 3), "2.5.6"), "the licence allows 16 data nodes and 2 logical databases; the site "
    .. "has 4 data nodes and 3 logical databases. That is the trial licence of the new version; request one with "
    .. "hotdb.licence_request, and give it with --licence")
end)

test("a licence that is kept counts, unless it has expired", function()
  t.equal(refusal(state("2.5.6", 40, 10), "2.5.7"), nil)
  t.equal(refusal(state("2.5.6", 1, 1, { valid = false, nodes = 0 }), "2.5.7"),
    "the licence is not valid. Give a new one with --licence")
end)

test("a missing file is found before the downtime", function()
  t.equal(refusal(state("2.5.3", 40, 10), "2.5.6", { "missing" }), "missing does not exist")
end)

test("the page has the end of the trial", function()
  local text = licences.of_node(state("2.5.3", 4, 1), "2.5.6", {})
  local year, month, day = text:match("(%d+)%-(%d+)%-(%d+)")
  t.truthy(math.abs((os.time { year = year, month = month, day = day } - os.time()) / 86400 - 90) < 2, text)
  t.equal((text:gsub("%d+%-%d+%-%d+", "DATE")), "db1: the old licence does not work in the new version. The TRIAL "
    .. "licence allows 16 data nodes and 2 logical databases for 90 days. If it starts today, it expires on DATE; then "
    .. "the node refuses all SQL. Request a licence with hotdb.licence_request")
end)
