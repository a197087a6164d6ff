-- Every state of a control database in which both servers can be started, with each possible answer: the pair ends with
-- one primary that has all writes.
local model = require "products.ark.recovery.pair_model"
local t = require "testing"

local STATES = { "RW", "RO", "dead", "stopped" }

for _, own in ipairs(STATES) do
  for _, other in ipairs(STATES) do
    t.test(own .. " and " .. other, function(site)
      if own == "RW" and other == "RW" then
        return t.equal(model.recover(site, { own, other }, 1, { fails = "procedure.failed" }).roles, "RW RW")
      end
      for ahead = 1, 2 do
        for _, host in ipairs { "h1", "h2" } do
          local seen = model.recover(site, { own, other }, ahead, { answers = { ["the writable side"] = host,
            ["the role of " .. model.NAME .. 1] = "writable", ["the role of " .. model.NAME .. 2] = "writable" } })
          t.equal({ ahead, host, seen.violations, select(2, seen.roles:gsub("RW", "")) }, { ahead, host, {}, 1 })
        end
      end
    end)
  end
end
