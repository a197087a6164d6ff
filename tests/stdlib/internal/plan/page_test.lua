-- The plan page for several hosts. tests/cli/plan/page_test.sh has real plans.
local internal = require "support.front_end"
local t = require "testing"
local test = t.test

local function draft()
  local plan = { procedure = "p", parameters = {}, entries = {}, questions = {}, steps = {}, is_exact = true }
  local notes = { steps = {}, changes = {} }
  function plan.add(host, text, more)
    local change, number = more or {}, #plan.entries + 1
    change.kind, change.number, change.text, change.host, change.is_complete = "change", number, text, host, true
    change.call, change.after, change.operation = change.call or text, change.after or number, "Host:run"
    plan.steps[change.path or host .. "/" .. number] = { name = "", groups = { not change.path and host or nil },
      has_undo = true, is_ready = change.is_ready }
    change.path = change.path or host .. "/" .. number
    plan.entries[number], notes.changes[number] = change, { is_ready = change.is_ready }
  end
  function plan.page(hosts)
    local sections = internal("plan/page")(internal("plan/model")(plan, notes, hosts or {}), {})
    internal("plan/render").make_safe(sections)
    return internal("plan/render").terminal(sections, 100):sub(4)
  end
  return plan
end

test("200 hosts share their lines, and one has a further change", function()
  local plan = draft()
  for i = 1, 200 do
    local host, after = "web" .. i, -math.ceil(i / 2)
    plan.add(host, "create the user shop", { is_ready = true, unless_so = i ~= 5, after = after })
    plan.add(host, "write /etc/shop", { diff = "--- a\n+++ b\n@@ -1 +1 @@\n--- old\n+name=" .. host })
    plan.add(host, "restart shop")
  end
  t.equal(plan.page(), [[
web5
  + create the user shop
web[1:200] (2 at a time)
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
    "a\n  > run userdel shop\n? + create the user shop   (only if an earlier change alters it)\n\n")
end)

test("a shared line is uncertain if it is so for one host", function()
  local plan = draft()
  plan.add("a", "run x", { path = "step", after = 0 })
  plan.add("b", "run x", { path = "step", after = 0, unless_so = true })
  t.equal(plan.page():match("^.-\n\n"), "a, b (in parallel)\n? > run x\n\n")
end)

test("changes that differ only in hidden arguments are not shared", function()
  local plan = draft()
  plan.add("a", "write f", { call = "one" })
  plan.add("b", "write f", { call = "two" })
  t.equal(plan.page():match("^.-\n\n"), "a\n  ~ write f\nb\n  ~ write f\n\n")
end)

test("a batch also counts its hosts with other changes", function()
  local plan = draft()
  for i, text in ipairs { "run x", "run y", "run y", "run z" } do
    plan.add("h" .. i, text, { after = math.ceil(i / 2) })
  end
  t.equal(plan.page():match("h2[^\n]*"), "h2, h3 (2 at a time)")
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

test("each host finds exactly its changes on the page, in its order", function()
  math.randomseed(48)
  local shared = 0
  for _ = 1, 300 do
    local plan, expected, found, hosts = draft(), {}, {}, ""
    for i = 1, 5 do
      local host = "h" .. i
      expected[host], found[host] = {}, {}
      for step = 1, math.random(3, 5) do
        local text = "run " .. ({ "a", "b", host, "a", "h1" })[math.random(4) == 1 and math.random(5) or step]
        table.insert(expected[host], text)
        plan.add(host, text)
      end
    end
    for line in plan.page():gmatch("[^\n]+") do
      local text = line:match("^  > (.*)")
      hosts, shared = text and hosts or line, shared + (line:find(", h") and 1 or 0)
      for host in (text and hosts or ""):gmatch("h%d") do table.insert(found[host], (text:gsub("{host}", host))) end
    end
    t.equal(found, expected)
  end
  t.truthy(shared > 300, "lines were shared")
end)
