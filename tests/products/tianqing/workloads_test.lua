-- What differs between two lists of workloads.
local data = require "data"
local t = require "testing"
local workloads = require "tianqing.lib.workloads"
local test = t.test

local function one(name, more)
  local record = { kind = "deployment", name = name, namespace = "default", replicas = 2, ready = 2, restarts = 0,
    rolled_out = true, images = { web = "web:1" } }
  for key, value in pairs(more or {}) do record[key] = value end
  return record
end

test("each difference has its row, and what was broken before has one of its own", function()
  local broken = { rolled_out = false, ready = 1, problem = "1 of 2" }
  local rows = workloads.compare({ one "a", one "b", one("c", broken), one("d", broken), one "e" },
    { one("b", broken), one("c", broken), one "d", one("e", { images = { web = "web:2" }, restarts = 3 }), one "f" })
  t.equal(workloads.text(rows), [[
deployment/a in default: gone (2 of 2 ready)
deployment/b in default: broke: 2 of 2 ready -> 1 of 2
deployment/c in default: not ready, as before: 1 of 2 -> 1 of 2
deployment/d in default: recovered: 1 of 2 -> 2 of 2 ready
deployment/e in default: image of web: web:1 -> web:2
deployment/e in default: restarts: 0 -> 3
deployment/f in default: new (2 of 2 ready)]])
  t.equal(workloads.differ(rows), true)
  t.equal(workloads.differ(workloads.compare({ one("c", broken) }, { one("c", broken) })), false)
  t.equal(workloads.compare({ one "a" }, { one "a" }), {})
end)

test("a list that was kept in a file is compared like one that was just read", function()
  local list = { one "a", one("b", { rolled_out = false, ready = 1, problem = "1 of 2" }) }
  local kept = data.from_json(data.to_json(list))
  t.equal(workloads.differ(workloads.compare(kept, list)), false)
  t.equal(workloads.broken(kept, list), {})
  t.equal(workloads.text(workloads.compare(kept, { one "a" })), "deployment/b in default: gone (1 of 2 ready)")
end)

test("what does not run, but for what did not before, and for what fits no machine", function()
  local broken = { rolled_out = false, ready = 1, problem = "1 of 2" }
  local without = { rolled_out = false, ready = 0, replicas = 0, problem = "no machine" }
  t.equal(workloads.broken(
    { one "ran", one("never ran", broken), one("fits none", without), one "fitted", one("fits now", without) },
    { one("ran", broken), one("never ran", broken), one("fits none", without), one("fitted", without),
      one("fits now", broken), one("new", broken), one("new without", without), one "new and well" }),
    { "deployment/ran in default: 1 of 2", "deployment/fitted in default: no machine",
      "deployment/fits now in default: 1 of 2", "deployment/new in default: 1 of 2" })
end)
