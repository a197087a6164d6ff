-- The examples of docs/guides/writing-procedures.md do what the page says.
local page, t = require "page", require "ops.test"

local HOSTS = { "web1", "web2", "web3" }
local ROLLOUT = { "rollout.lua", hosts = "@web", release = "2.0" }

--- Returns the shop's state. A restart fails the test unless its host is drained, and another one is not.
local function shop(site)
  local state, balancer = { is_out = {}, restarts = {}, status = 200 }, site:host "lb1"
  local function others_in_pool(name)
    local count = 0
    for _, other in ipairs(HOSTS) do count = count + ((other == name or state.is_out[other]) and 0 or 1) end
    return count
  end
  balancer:on("read", t.like "^pool count", function(argv) return { stdout = others_in_pool(argv[4]) .. "\n" } end)
  balancer:allow("read", t.like "^pool state", function(argv)
    return { stdout = state.is_out[argv[3]] and "out\n" or "in\n" }
  end)
  balancer:allow("run", t.like "^pool ", function(argv) state.is_out[argv[3]] = argv[2] == "remove" or nil end)
  site:at("http"):allow("get", "http://localhost:8080/health", function()
    return { status = state.restarts[#state.restarts] == state.broken and 503 or 200 }
  end)
  for _, name in ipairs(HOSTS) do
    local host = site:host(name)
    host.files["/etc/shop.ini"], host.packages.shop, host.services.shop = "[shop]\nworkers = 2\n", "1.0", "running"
    host.on_service = function()
      t.truthy(state.is_out[name] and others_in_pool(name) > 0, "only a drained host restarts")
      table.insert(state.restarts, name .. " " .. host.packages.shop)
    end
  end
  return state
end

local function fail_on_web2(site)
  local state = shop(site)
  state.broken = "web2 2.0"
  site:run(ROLLOUT, { inventory = page.INVENTORY.inventory, fails = "procedure.goal" })
  t.equal({ state.restarts, state.is_out }, { { "web1 2.0", "web2 2.0" }, { web2 = true } })
  return state
end

t.test("rollout.lua is planned, and run", function(site)
  local state = shop(site)
  t.truthy(site:plan(ROLLOUT, page.INVENTORY).changes[1], "a planned change")
  t.equal(state.restarts, {})
  site:run(ROLLOUT, page.INVENTORY)
  t.equal({ state.restarts, state.is_out }, { { "web1 2.0", "web2 2.0", "web3 2.0" }, {} })
end)

t.test("rollout.lua stops at an unhealthy host, and is resumed", function(site)
  local state = fail_on_web2(site)
  state.broken = nil
  site:resume()
  t.equal({ state.restarts, state.is_out }, { { "web1 2.0", "web2 2.0", "web3 2.0" }, {} })
end)

t.test("rollout.lua stops at an unhealthy host, and is rolled back", function(site)
  local state = fail_on_web2(site)
  site:rollback()
  t.equal({ state.restarts, state.is_out }, { { "web1 2.0", "web2 2.0", "web2 1.0", "web1 1.0" }, {} })
  t.equal(site:host("web1").files["/etc/shop.ini"], "[shop]\nworkers = 2\n")
end)

t.test("rollout.lua does not drain the last server", function(site)
  local state = shop(site)
  state.is_out = { web2 = true, web3 = true }
  site:run(ROLLOUT, { inventory = page.INVENTORY.inventory, fails = "procedure.require" })
  t.equal(state.restarts, {})
end)

local SWITCHOVER = { "switchover.lua", to = "db2" }

--- Returns the databases' state. The standby applies one transaction each time that its position is read.
local function databases(site)
  local state = { target = "db1", proxy = "running", is_replicating = true,
    db1 = { mode = "read-write", position = 7 }, db2 = { mode = "read-only", position = 5 } }
  local function answer(name, command, fn)
    site:host(name):allow("read", command, function() return { stdout = fn() .. "\n" } end)
  end
  local function change(name, pattern, fn) site:host(name):allow("run", t.like(pattern), fn) end
  answer("proxy1", { "proxyctl", "target" }, function() return state.target end)
  answer("proxy1", { "proxyctl", "state" }, function() return state.proxy end)
  answer("proxy1", { "proxyctl", "target-mode" }, function() return state[state.target].mode end)
  answer("db1", { "dbctl", "mode" }, function() return state.db1.mode end)
  answer("db1", { "dbctl", "position" }, function() return state.db1.position end)
  answer("db2", { "dbctl", "position" }, function()
    if state.is_replicating then state.db2.position = math.min(state.db2.position + 1, state.db1.position) end
    return state.db2.position
  end)
  change("proxy1", "pause$", function() state.proxy = "paused" end)
  change("proxy1", "resume$", function() state.proxy = "running" end)
  change("proxy1", "set%-target", function(argv) state.target = argv[3] end)
  change("db1", "set%-mode", function(argv) state.db1.mode = argv[3] end)
  change("db2", "promote$", function() state.db2.mode, state.is_replicating = "read-write", false end)
  return state
end

t.crash_test("switchover.lua loses no write, also if an operator has let the clients back", function(site)
  local state = databases(site)
  site:run(SWITCHOVER, { yes = true })
  site:resume { in_doubt = "correct", by_hand = function()
    if state.is_replicating then state.db1.mode, state.db1.position = "read-write", 20 end
  end }
  t.equal({ state.target, state.proxy, state.db1.mode, state.db2.position },
    { "db2", "running", "read-only", state.db1.position })
end)

t.test("switchover.lua is rolled back only before the promotion", function(site)
  local state = databases(site)
  state.is_replicating = false
  site:run(SWITCHOVER, { yes = true, fails = "procedure.goal" })
  site:rollback()
  t.equal({ state.target, state.proxy, state.db1.mode }, { "db1", "running", "read-write" })

  state.is_replicating = true
  site:run(SWITCHOVER, { yes = true })
  site:rollback { fails = "procedure.no_return" }
end)

t.test("tune.lua", function(site)
  for _, name in ipairs(HOSTS) do site:host(name).sysctl["vm.swappiness"] = "60" end
  site:run({ "tune.lua", hosts = "@all" }, page.INVENTORY)
  t.equal(site:host("web3").sysctl["vm.swappiness"], "10")
end)

t.test("purge.lua continues at its cursor", function(site)
  local db, ranges, next_id = site:at "mysql db1", {}, { [0] = 1000, [1000] = 2500 }
  db:on("query", t.like "^SELECT MAX", function(_, values)
    return { { id = next_id[values[1]], columns = { "id" } } }
  end)
  db:on("execute", t.like "^DELETE", function(_, values)
    table.insert(ranges, values)
    return #ranges == 2 and t.error "mysql.deadlock" or {}
  end)
  site:run("purge.lua", { fails = "mysql.deadlock" })
  site:resume()
  t.equal(ranges, { { 0, 1000 }, { 1000, 2500 }, { 1000, 2500 } })
end)
