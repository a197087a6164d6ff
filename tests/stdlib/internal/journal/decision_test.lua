-- The questions of a stopped run, as a table: the facts of a step, and the key and the answers that follow from them.
local t = require "testing"

local native = {}
function native.internal(name) return assert(loadfile(t.path("../stdlib/internal/" .. name .. ".lua")))(native) end
local decision = native.internal("journal/decision")

local function with(base, changes)
  for name, value in pairs(changes or {}) do base[name] = value end
  return base
end

local function call(fields) return with({ called = "Host:run", changes = { { sent = true } }, ending = {} }, fields) end

--- A finished call, and one that has failed.
local function log(first, fields)
  return with({ calls = { call(first), call() }, finished = 1, unfinished = 2, expected = 2 }, fields)
end

local ALL_FINISHED = { calls = { call(), call() }, finished = 2, expected = 2 }

local function facts(changes)
  return with({ path = "s", sent = 2, log = log(), last_result = "failed" }, changes)
end

local function summary(question)
  if not question then return "no question" end
  return ("%s: %s%s%s"):format(question.key, table.concat(question.choices, " "),
    question.has_failed and ", failed" or "", question.may_vanish and ", may vanish" or "")
end

local PLAIN, RISKY = "s@2: retry skip restart skip-rest", "s@2: continue skip restart skip-rest"
local BARRED = "s@2: restart skip-rest"

for _, case in ipairs {
  { "a failed change", {}, PLAIN .. ", failed" },
  { "a whole step, killed after its command",
    { is_whole = true, is_whole_now = true, last_result = "succeeded", ends_with_command = true },
    "s@2: retry skip, may vanish" },
  { "a later attempt", { sent = 3, last_result = "unknown" }, "s@3: retry skip restart skip-rest" },
  { "a lost reply", { last_result = "unknown" }, PLAIN },
  { "a result on the host", { last_result = "on its host" }, PLAIN .. ", may vanish" },
  { "only finished changes", { log = ALL_FINISHED, last_result = "succeeded" }, "no question" },
  { "a rejected exit code", { log = ALL_FINISHED, last_result = "rejected" }, "s@2: retry restart skip-rest, failed" },
  { "a stored read", { log = log { after_read = "Host:read" }, has_reads = true }, PLAIN .. ", failed" },
  { "a lost read", { log = log { after_read = "Host:read" } }, RISKY },
  { "a leave since", { reverter = "`leave`" }, RISKY },
  { "a leave, and nothing finished", { reverter = "`leave`", log = log(nil, { finished = 0 }) }, PLAIN .. ", failed" },
  { "its own error handling", { log = log(nil, { calls = { call(), call(), call() } }) }, RISKY },
  { "a callback that sets variables", { log = log { has_callback = true } }, RISKY },
  { "a pure callback", { log = log { has_callback = true, ending = { is_pure = true } } }, PLAIN .. ", failed" },
  { "rows in a session", { log = log { session = "rows" } }, RISKY },
  { "a setting of a session", { log = log { session = "other" } }, BARRED },
  { "an open transaction", { log = log { session = "begin" } }, BARRED },
  { "a fan-out", { log = log(nil, { is_parallel = true, has_unrepeatable_success = true }) }, BARRED },
  { "a fan-out without a success", { log = log(nil, { is_parallel = true }) }, "s@2: retry restart skip-rest, failed" },
  { "a step that is whole now", { is_whole_now = true }, BARRED },
  { "a missed goal", { acted = true, log = ALL_FINISHED }, "s@2: skip restart skip-rest, may vanish" },
  { "a whole step", { is_whole = true, is_whole_now = true }, "s@2: retry skip, failed" },
  { "a reopened step", { was_done = true, acted = true, reopened = true }, "s (reopened)@2: retry skip" },
  { "one with a goal", { was_done = true, reopened = true, has_goal = true },
    "s (reopened)@2: retry skip, may vanish" },
  { "a step of a finished try", { given_up = true, reopened = true }, "s (reopened)@2: retry skip" },
} do
  t.test(case[1], function() t.equal(summary(decision.about(facts(case[2]))), case[3]) end)
end

t.test("each command has its own questions", function()
  local run = { unverified = { { path = "out", attempted = 9, numbered = { record = 8 } } },
    steps = { facts(), facts { path = "undo", is_undo = true }, facts { path = "leave", is_leave = true } } }
  for action, expected in pairs {
    resume = { "s@2", "leave@2" },
    rollback = { "undo@2", "leave@2", "out (unverified)@9" },
    cleanup = { "leave@2", "out (unverified)@9" },
  } do
    local keys = {}
    for i, question in ipairs(decision.open_questions(run, action)) do keys[i] = question.key end
    t.equal(keys, expected)
  end
end)

t.test("a rollback crosses only the steps without an undo that follow one with an undo", function()
  t.equal(decision.crossed_steps { { path = "dump", stays = true }, { path = "stop", is_undone = true },
    { path = "promote", stays = true }, { path = "harmless" } }, { "promote" })
end)
