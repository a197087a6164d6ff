-- stored_data_slow_test.sh runs this beside the recordings.
local t = require "ops.test"

for _, release in ipairs { "2aae08a1", "f468e618" } do
  for _, verb in ipairs { "run", "plan" } do
    t.test(("a %s of %s, with other masks"):format(verb, release), function(site)
      site:replay(("%s_%s.rec"):format(verb, release))
      t.equal({ #site[verb](site, "deploy.lua").changes, site:differences() }, { 5, {} })
    end)
  end
end

t.test("a read of tianqing.upgrade in fb0c1a88", function(site)
  site:replay "fb0c1a88.rec"
  t.equal(site:run("user_id.lua").value, "0\n")
end)

t.test("a run of 852ebf27", function(site)
  site:replay "greet.rec"
  t.equal(site:run("greet.lua").value, "workers = 4\n")
end)
