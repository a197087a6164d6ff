-- How long a statement may take if its call has no timeout.
local silence = require "support.silence"
local support = require "bindings.mysql.lab.support"
local t = require "testing"

local function outcome(options, call, uses)
  return silence.outcome(("local db = require('mysql').connect { socket = %q, user = 'root', %s } db:query 'SELECT 1' "
    .. "return function() %s end"):format(support.env "LAB_MYSQL_PRIMARY_SOCKET", options, call),
    { limit = "2h", uses = uses })
end

t.test("`execute` of a plain script has an hour, unless it or its connection has a timeout", function()
  local execute = "db:execute 'DO SLEEP(2)'"
  t.equal(outcome("", execute), "mysql.timeout after 60 min")
  t.equal(outcome("timeout = '5m'", execute), "mysql.timeout after 5 min")
  t.equal(outcome("", "db:execute('DO SLEEP(2)', nil, { timeout = '2m' })"), "mysql.timeout after 2 min")
  t.equal(outcome("", execute, "mysql"), "mysql.timeout after 1 min")
  t.equal(outcome("", "db:query 'SELECT SLEEP(2)'"), "mysql.timeout after 1 min")
end)
