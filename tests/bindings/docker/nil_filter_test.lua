-- A filter that is nil. It refuses the changes of this whole process, so the test has a file of its own.
-- opshost: one version
-- opshost: not portable
local fake = require "bindings.docker.fake_engine"
local t = require "testing"

t.test("an omitted filter allows changes; after one that is nil, only reads are sent", function()
  fake.with_web({ ["GET /v1.41/containers/json"] = { text = "[]" },
    ["POST /v1.41/containers/" .. fake.ID .. "/pause"] = { status = 204 } }, function(engine, asked)
    local web = engine:container "web"
    engine:containers { status = "exited" }
    web:pause()
    t.equal(engine:containers { status = "exited", label = os.getenv "NO_SUCH_VARIABLE" }, {})
    t.raises("usage.argument", function() web:pause() end)
    t.equal({ #fake.changes(asked), engine:containers() }, { 1, {} })
  end)
end)
