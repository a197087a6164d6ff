local t = require "ops.test"

for _, verb in ipairs { "run", "plan" } do
  t.test("the recording of a " .. verb, function(site)
    site:replay(verb .. ".rec")
    t.equal({ #site[verb](site, "deploy.lua").changes, site:differences() }, { 5, {} })
  end)
end
