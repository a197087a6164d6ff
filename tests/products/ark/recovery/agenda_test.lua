-- What a run of ark.recover does in which order, and what it leaves to a person.
local agendas = require "ark.lib.recovery.agenda"
local t = require "testing"
local test = t.test

local function finding(name, place, more)
  local one = { host = "h1", container = name, place = place, fault = "software", procedure = "container" }
  for field, value in pairs(more or {}) do one[field] = value end
  return one
end

local function names(stages)
  local found = {}
  for index, stage in ipairs(stages) do
    found[index] = {}
    for batch, list in ipairs(stage) do
      found[index][batch] = {}
      for place, one in ipairs(list) do found[index][batch][place] = one.container end
    end
  end
  return found
end

test("a stage for each phase, switches together, and what has failed before the last phase", function()
  local agenda = agendas.new()
  local function of(phase, name, port)
    return finding(name, 1, { phase = phase, port = port, is_decided_once = port })
  end
  local list = { of("redundancy", "replica"), of("roles", "control"), of("roles", "one", 1), of("roles", "other", 2),
    of("start", "failed"), of("recreate", "lost"), of("start", "csb"), of("hosts", "host") }
  agenda:finish(list[5], false)
  local phases = { "hosts", "start", "roles", "recreate", "redundancy" }
  t.equal(names(agenda:stages(list, phases)), { { { "host" } }, { { "csb" } }, { { "control" }, { "one", "other" } },
    { { "lost" } }, { { "failed" } }, { { "replica" } } })
  t.equal(names(agenda:stages({ list[7], list[8] }, { "start", "hosts" })), { { { "csb" } }, { { "host" } } })
end)

test("an attempt has a name of its own, and there is an end to them", function()
  local agenda, one = agendas.new(), finding("csb", 5)
  t.equal({ agenda:begin(one), agenda:begin(one) }, { "h1 csb", "h1 csb, attempt 2" })
  t.equal({ #agenda:open({ one }, 3), #agenda:open({ one }, 2), #agenda:open { one } }, { 1, 0, 1 })
end)

test("who decided against a switch is not asked again, and after a failure it is tried again", function()
  for succeeded, left in pairs { [true] = 0, [false] = 1 } do
    local agenda, one = agendas.new(), finding("db", 10, { is_decided_once = true })
    agenda:begin(one)
    agenda:finish(one, succeeded)
    t.equal(#agenda:open({ one }, 3), left)
  end
end)

test("a switch is offered although the same side was repaired before", function()
  local agenda, before = agendas.new(), finding("db", 10)
  agenda:finish(before, true)
  t.equal(#agenda:open({ finding("db", 10, { is_decided_once = true }) }, 3), 1)
end)

test("what waits for a person is left, with the other side of its database", function()
  local agenda = agendas.new()
  local first, side = finding("db1", 2, { pair = "p" }), finding("db2", 2, { pair = "p", host = "h2" })
  local other = finding("csb", 5)
  agenda:leave(first, { code = "procedure.refused", message = "the answer was no" })
  t.equal({ agenda:leave_with(side), agenda:leave_with(other) }, { "h1 db1" })
  t.equal(agenda:open { first, side, other }, { other })
  agenda:leave(other, { code = "answer.needed", message = "a question\nhas no answer" })
  t.equal(agenda:text(),
    "  h1 db1: the answer was no\n  h2 db2: it waits for h1 db1\n  h1 csb: a question\n    has no answer")
  t.equal(agenda:failure("all of it"), { code = "answer.needed", message = "all of it" })
end)

test("a yes holds for what it was about, and on a crashed host for what follows", function()
  local agenda = agendas.new()
  local one, other = finding("db", 2), finding("db", 2, { fault = "hardware" })
  t.equal(agenda:unagreed { one, other }, { one, other })
  agenda:agree { one }
  t.equal(agenda:unagreed { one, other }, { other })
  agenda:follow("h1")
  t.equal(agenda:unagreed { one, other }, {})
end)
