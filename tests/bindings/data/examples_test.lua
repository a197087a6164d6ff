-- The examples in the reference of `data`.
local run_examples = require "bindings.examples"
local t = require "testing"

t.test("the examples run", function()
  run_examples("data", { after = {
    ["data.list"] = '{"hosts":[]}',
    ["YamlText:get"] = "443 2",
    ["XmlText:delete"] = '<Server><Connector port="8080"/></Server>',
    ["PropertiesText:delete"] = "db.host=db1\n",
    ["AssignmentsText:get"] = "-Xmx1g",
    ["IniText:delete"] = "[mysqld]\nmax_connections = 100\n",
  } })
end)
