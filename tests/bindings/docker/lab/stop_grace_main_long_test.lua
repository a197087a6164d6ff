-- How long a container gets to exit, where the engine has to wait longer than it usually does.
local lab = require "bindings.docker.lab.support"
local t = require "testing"
local test = t.test

test("a container that has more time than the engine's 10 s is not killed before", function()
  local slow = { "sh", "-c", "trap 'sleep 12; exit 7' TERM; echo ready; while :; do sleep 0.1; done" }
  lab.with_container({ command = slow, config = { StopTimeout = 60 } }, function(container)
    t.equal(container:logs({ follow = true, timeout = "30s" })().text, "ready")
    container:stop()
    t.equal(container:status().exit_code, 7)
  end)
end)
