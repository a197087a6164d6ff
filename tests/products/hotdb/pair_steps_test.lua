-- The steps for a pair of compute nodes, on a made-up pair.
local driver = require "products.driver"
local t = require "testing"

t.test("a rollback that starts keepalived waits until the node serves, if that node runs", function(site)
  for _, case in ipairs { { processes = { 4711 }, pauses = 3 }, { processes = {}, pauses = 0 } } do
    local is_running, pauses = true, 0
    local keepalived = {
      status = function() return { running = is_running, addresses = {} } end,
      stop = function() is_running = false end,
      start = function() is_running = true end,
    }
    local pair = { keepalived = function() return keepalived end }
    local node = { name = "db1", kind = "node", processes = function() return case.processes end }
    local options = { serves = function() return is_running and pauses >= 3 end }
    driver.run(site, { "hotdb.steps.pair.stop_keepalived", pair, node, options }, {
      rollback = function() t.equal(is_running, false) end,
      tick = function() pauses = pauses + 1 end,
    })
    t.equal({ is_running, pauses }, { true, case.pauses })
  end
end)
