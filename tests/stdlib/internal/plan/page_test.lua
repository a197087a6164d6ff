-- The plan page for several hosts. tests/cli/plan/page_test.sh has real plans.
local internal = require "support.front_end"
local t = require "testing"
local test = t.test

local function draft()
  local plan = { procedure = "p", parameters = {}, entries = {}, questions = {}, steps = {}, is_exact = true }
  local notes = { steps = {}, entries = {}, changes = {}, events = {}, fan_outs = {}, lua_errors = {}, batches = {} }
  local forks = {}
  function plan.add(host, text, more)
    local change, number = more or {}, #plan.entries + 1
    change.kind, change.number, change.text, change.host, change.is_complete = "change", number, text, host, true
    change.call, change.operation, change.is_opaque = change.call or text, "Host:run", not change.is_ready
    if change.batch then
      forks[change.batch] = forks[change.batch] or {}
      table.insert(notes.events, { at = number - 1, branch = { fork = forks[change.batch], name = host } })
    end
    plan.steps[change.path or host .. "/" .. number] = { name = "", groups = { not change.path and host or nil },
      host = host, has_undo = true, is_ready = change.is_ready }
    change.path = change.path or host .. "/" .. number
    plan.entries[number], notes.changes[number] = change, { is_ready = change.is_ready }
  end
  function plan.page(rearrange)
    local model = internal("plan/model")(plan, notes, {})
    if rearrange then rearrange(model) end
    local sections = internal("plan/page")(model, {})
    internal("plan/render").make_safe(sections)
    return internal("plan/render").terminal(sections, 100):sub(4)
  end
  return plan, notes
end

test("a pass over hosts inside a pass over other items has no target of the inner one in its heading", function()
  local plan, notes = draft()
  local shops = {}
  for _, shop in ipairs { "1", "2" } do
    local hosts = { is_rolling = true }
    notes.fan_outs[shop] = shops
    for _, host in ipairs { "web1", "web2" } do
      local group = shop .. "/" .. host
      notes.fan_outs[group] = hosts
      for _, verb in ipairs { "stop", "start", "test", "enable", "check", "list" } do
        plan.add(host, verb .. " shop " .. shop, { path = group .. "/" .. verb })
        plan.steps[group .. "/" .. verb].groups = { shop, group }
      end
    end
  end
  shops.is_rolling = true
  t.equal(plan.page():match("^.-stop[^\n]*"),
    "for each {name} of 1, 2 (one at a time)\n  web1, web2 (one at a time)\n    > stop shop {name}")
end)

test("a read that fails is listed by whether an earlier change may cure it", function()
  local plan = draft()
  plan.add("a", "run x")
  plan.entries[2] = { kind = "failed read", failure = "denied; twice\nby b", may_be_cured = false }
  t.equal(plan.page():match("\n\n(.-)\n\n"),
    "Fails now, and no earlier change is on its target: the run probably fails there\n  denied; twice\n    by b")
end)

test("200 hosts share their lines, and one has a further change", function()
  local plan = draft()
  for i = 1, 200 do
    local host = "web" .. i
    plan.add(host, "create the user shop", { is_ready = true, unless_so = i ~= 5, batch = math.ceil(i / 2) })
    plan.add(host, "write /etc/shop", { diff = "--- a\n+++ b\n@@ -1 +1 @@\n--- old\n+name=" .. host })
    plan.add(host, "restart shop")
  end
  t.equal(plan.page(), [[
web[1:200] (in batches of 2)
  + only web5: create the user shop
  ~ write /etc/shop
      - -- old
      + name={host}
  > restart shop

Unchanged, unless an earlier change alters it
  web1, web2, web3, web4, web[6:200]: create the user shop

Clients may notice
  web[1:200]: restart shop

401 changes on 200 hosts. A rollback undoes all of them.
]])
end)

test("a ready step that is done now stays in the list after a command on its host", function()
  local plan = draft()
  plan.add("a", "run userdel shop")
  plan.add("a", "create the user shop", { is_ready = true, unless_so = true })
  t.equal(plan.page():match("^.-\n\n"),
    "a\n  > run userdel shop\n? + create the user shop   (only if needed by then)\n\n")
end)

test("only an earlier change on the same host makes a line uncertain", function()
  local plan = draft()
  plan.add("a", "run x")
  table.insert(plan.entries, { kind = "read", behind = 1 })
  plan.add("b", "stop y")
  plan.add("b", "start y")
  t.equal(plan.page():match("^.-\n\n"), "a\n  > run x\nb\n  > stop y\n? > start y\n\n")
end)

test("changes that differ only in hidden arguments are not shared", function()
  local plan = draft()
  plan.add("a", "write f", { call = "one" })
  plan.add("b", "write f", { call = "two" })
  t.equal(plan.page():match("^.-\n\n"), "a\n  ~ write f\nb\n  ~ write f\n\n")
end)

test("batches of unequal size are listed one by one", function()
  local plan = draft()
  for i, batch in ipairs { 1, 2, 2 } do plan.add("h" .. i, "run x", { batch = batch }) end
  t.equal(plan.page():match("^[^\n]*"), "h1; then h2, h3 (in these batches)")
end)

test("a descending range keeps its direction", function()
  local plan = draft()
  for i = 12, 1, -1 do plan.add("h" .. i, "run x") end
  t.equal(plan.page():match("^[^\n]*"), "h[12:1] (one at a time)")
end)

test("a placeholder is never a text of the lines", function()
  local plan = draft()
  for _, host in ipairs { "a", "b" } do plan.add(host, "run echo {host} " .. host) end
  t.equal(plan.page():match("^.-\n\n"),
    "{host2}, for each {host2} of a, b (one at a time)\n  > run echo {host} {host2}\n\n")
end)

test("the rollback of a fleet promises only the order on each host", function()
  local plan = draft()
  for _, undo in ipairs { "h2 b", "h1 b", "h1 a", "h2 a" } do plan.add(undo:sub(1, 2), "run " .. undo:sub(4)) end
  t.equal(plan.page(internal "plan/fleet_undos"):match("^.-\n\n"),
    "h1, h2 (shards in parallel)\n  > run b\n  > run a\n\n")
end)

test("databases get the inventory's name only if it is unambiguous", function()
  local target_of = internal("plan/targets") {
    db1 = { name = "db1", address = "127.0.0.1", vars = { mysql_port = 3301 } },
    db2 = { name = "db2", address = "127.0.0.1", vars = { mysql_port = 3302 } },
    db3 = { name = "db3", address = "10.0.0.3" },
  }
  local function named(address, port)
    return (target_of { number = 1, address = address, place = "mysql u@" .. address .. port })
  end
  t.equal(named("127.0.0.1", ":3302"), "db2 (database, port 3302)")
  t.equal(named("127.0.0.1", ":3303"), "mysql u@127.0.0.1:3303")
  t.equal(named("10.0.0.3", ":3306"), "db3 (database, port 3306)")
  t.equal(named("127.0.0.1", ":3301 via admin@10.0.0.3"), "db3 (database, port 3301)")
end)

test("a long line of a diff continues with all its blanks", function()
  local plan, line = draft(), ("a  b "):rep(50)
  plan.add("h", "write f", { diff = "+" .. line })
  t.equal((plan.page():match("%+ (.-)\n\n"):gsub("\\\n        ", "")), line)
  t.equal(plan.page():find(("[^\n]"):rep(101)), nil)
end)
