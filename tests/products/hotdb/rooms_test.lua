-- The conditions for the upgrade of a site with two rooms.
local rooms = require "hotdb.lib.checks.rooms"
local t = require "testing"
local test = t.test

local function state(name, room, status)
  return { name = name, room = room, status = status, version = "2.5.4", running = true }
end

test("nodes of both rooms", function()
  t.equal({ rooms.are_both { state("a", "center"), state("b", "center"), state("c", "recovery") } },
    { true, "nodes in the center: 2, in the recovery room: 1" })
  t.equal({ rooms.are_both { state("a", "center") } }, { false, "nodes in the center: 1, in the recovery room: 0" })
  t.equal({ rooms.are_both { state("a", "center"), state("b") } },
    { false, "b is in no room (haMode in its server.xml); use the upgrade for nodes of its form" })
  t.equal({ rooms.are_both { state("a", "center"), { name = "b", running = false, problem = "nothing is there" } } },
    { false, "b: nothing is there" })
end)

local function off(name, room) return { name = name, room = room, running = false } end

test("the room that serves", function()
  for seen, case in pairs {
    ["a serves"] = { true, state("a", "center", "ON"), state("b", "center", "OFF"), state("c", "recovery", "OFF") },
    ["no node of the center serves"] = { false, state("a", "center", "OFF"), state("c", "recovery", "OFF") },
    ["c serves, and it is in the recovery room; switch the rooms back first"] = {
      false, state("a", "center", "ON"), state("c", "recovery", "ON"),
    },
    ["b is stopped, and it is in the center; start it first"] = {
      false, state("a", "center", "ON"), off("b", "center"), off("c", "recovery"),
    },
    ["c: no answer"] = {
      false, state("a", "center", "ON"), { name = "c", room = "recovery", running = true, problem = "no answer" },
    },
  } do
    t.equal({ rooms.has_service_in_center({ unpack(case, 2) }) }, { case[1], seen })
  end
end)

test("nodes of the recovery room may be switched off", function()
  t.equal({ rooms.has_service_in_center { state("a", "center", "ON"), off("b", "recovery"), off("c", "recovery") } },
    { true, "a serves" })
end)
