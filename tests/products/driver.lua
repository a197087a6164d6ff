-- Calls a library's function in a real procedure. Fixtures among its arguments stay in the test: their functions are
-- called through the gate, and their state survives a resume.
local data = require "data"
local machine = require "local"
local t = require "ops.test"
local testing = require "testing"
local wire = require "products.driver.wire"

local driver = {}

local PROCEDURE = { "products.driver.definition" }
local SCRIPTS = machine.read({ "realpath", testing.path "" }).stdout:gsub("\n$", "")

-- Seconds. Each call also moves the virtual clock, but by less.
local SHORTEST_PAUSE = 0.05
-- Seconds. Slow polls reach an expected timeout with fewer calls.
local SLOW_POLL = 10

-- Adds the stubs. Returns a table that gets `folder`, the run's state folder.
local function serve(site, call, options)
  local state, shared, now = {}, nil, nil
  local function answer(command, how)
    local has_paused = site:now() - now >= SHORTEST_PAUSE
    local delay = has_paused and options.fails == "procedure.goal" and SLOW_POLL or 0
    now = site:now() + delay
    if has_paused and options.tick then options.tick() end
    local request = wire.decode(command[2], shared)
    if how and how.stdin then request[3].stdin = how.stdin end
    local reply = wire.pack(pcall(shared[request.number], unpack(request, 1, request.n)))
    if not reply[1] and type(reply[2]) ~= "table" then error(reply[2], 0) end
    local result = { stdout = wire.encode(reply, shared, true) }
    return delay > 0 and t.after(delay, result) or result
  end
  local here = site:at "local"
  here:allow("run", answer)
  here:allow("read", answer)
  here:on("read", { "setup" }, function(_, how)
    state.folder, shared, now = how.stdin, {}, site:now()
    local setup = { call = call, replace = options.replace, before_change = options.before_change }
    return { stdout = wire.encode(setup, shared, true) }
  end)
  return state
end

local known_journals = {}

local function read_new_journal(folder)
  local records = {}
  for path in machine.read({ "find", folder, "-name", "journal.jsonl" }).stdout:gmatch("[^\n]+") do
    if not known_journals[path] then
      for line in machine.read_file(path):gmatch("[^\n]+") do records[#records + 1] = data.from_json(line) end
    end
    known_journals[path] = true
  end
  t.truthy(#records > 0, "a new journal in " .. folder)
  return records
end

local function summarise(journal)
  local said = {}
  for _, record in ipairs(journal) do
    local word = record.k == "end" and ({ done = "did ", already = "already " })[record.state]
    if word then said[#said + 1] = word .. record.path end
    if record.k == "log" then said[#said + 1] = "log " .. record.text end
  end
  return said
end

local function root_cause(failure)
  return failure.code == "group.failed" and root_cause(failure.cause) or failure
end

-- An error's message without timeout, quotes around the observed state, and advice. A refused change is named by its
-- step.
local function short_message(failure, journal)
  local step
  for _, record in ipairs(journal) do step = record.k == "attempt" and record.path or step end
  return (root_cause(failure).message
    :gsub(" waited %S+ for its `%a+` to be true;", " waited;"):gsub(" waited %S+ for its condition;", " waited;")
    :gsub(" was confirmed, but %S+ later its `done` is still false;", " waited;")
    :gsub("local%.run%(.*%); seen", function() return step .. "; seen" end)
    :gsub('"; nothing was .*', '"'):gsub('"; nothing that .*', '"'):gsub('seen: "(.*)"$', "seen: %1"))
end

--- Runs `call`: { "MODULE.FUNCTION", its arguments after ctx }. Options:
---   answers        as for site:run
---   questions      all others that the run must ask, in order: { NAME, ANSWER, fn }. The run stops at each, fn(text)
---                  does the operator's work, and the run is resumed. Without an answer it stays stopped; with
---                  false it is resumed without one.
---   fails          the code with which the run must end
---   rollback       a function that is called after the run. Then the run is rolled back
---   inventory      as for site:run
---   tick           called after each pause of the run, such as between two polls
---   before_change  called with the function's name before a change reaches the guards
---   replace        fields to replace in the procedure's modules, by module
--- Returns `value` and `changes` of the last command, `message` (of its error), `asked` (the texts of the questions),
--- `journal`, and `said`: "did STEP", "already STEP" and "log TEXT".
function driver.run(site, call, options)
  options = options or {}
  local state, questions = serve(site, call, options), options.questions or {}
  local answers, asked = options.answers or {}, {}
  local function failure(index) return questions[index] and "answer.needed" or options.fails end
  local result = site:run(PROCEDURE,
    { scripts = SCRIPTS, answers = options.answers, inventory = options.inventory, fails = failure(1) })
  for index, question in ipairs(questions) do
    local message = root_cause(result.error).message
    local path, text = message:match('the question "(.-)" needs an answer: (.*)\nThere is no terminal')
    t.truthy(path and path:match("[^/]*$") == question[1], ('the question "%s" in: %s'):format(question[1], message))
    asked[index], answers[path] = text:gsub("\nWhen it is done, type: .*", ""), question[2] or nil
    if question[3] then question[3](text) end
    if question[2] ~= nil then result = site:resume { answers = answers, fails = failure(index + 1) } end
  end
  if options.rollback then
    options.rollback()
    result = site:rollback()
  end
  local journal = read_new_journal(state.folder)
  return { value = result.value, changes = result.changes, asked = asked, journal = journal, said = summarise(journal),
    message = result.error and short_message(result.error, journal) }
end

--- Plans `call`. Returns the result of `site:plan`.
function driver.plan(site, call)
  serve(site, call, {})
  return site:plan(PROCEDURE, { scripts = SCRIPTS })
end

return driver
