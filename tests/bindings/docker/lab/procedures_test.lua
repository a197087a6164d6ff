-- Random procedures over the files and programs of a container; property.properties says what has to hold of each.
-- opshost: any version
local lab = require "bindings.docker.lab.support"
local search = require "stdlib.property.search"
local t = require "testing"

t.test("10 random procedures in a container", function()
  search.test(1, 10, function(root, seeds)
    lab.with_container({ volumes = { root .. ":" .. root } }, function(container)
      seeds { endpoint = lab.endpoint, name = container:name() }
    end)
  end)
end)
