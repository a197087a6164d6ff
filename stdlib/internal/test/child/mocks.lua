-- Turns this process into a mocked run: no function of a binding is real, and time is virtual.
local native = ...

local built_in = native.internal("test/child/built_in")
local codec = native.internal("test/seam/codec")
local context = native.internal("test/seam/context")
local describe = native.internal("test/seam/describe")
local functions = native.internal("test/seam/functions")
local link = native.internal("test/child/link")
local mocked = native.internal("test/child/calls")

local ALIASES = { ["ssh.connect"] = "host ", ["mysql.connect"] = "mysql ", ["docker.connect"] = "engine " }

---@param real function
---@param info table
---@return function
local function replace(real, info)
  if info.qualified == "k8s.manifest" then return describe.manifests(real) end
  if functions.is_pure(info) then return real end
  if built_in[info.qualified] then return built_in[info.qualified] end
  local mock, prefix = mocked(info), ALIASES[info.qualified]
  if info.owner and not info.waits and (info.name == "id" or info.name == "name") then
    return function(self) return (describe.handles[self] or {})["own_" .. info.name] or mock(self) end
  end
  if not prefix then return mock end
  return function(...)
    local handle, host = mock(...), context.current().host
    if host then describe.aliases[describe.name_of(handle)] = prefix .. host end
    return handle
  end
end

---@param setup table
local function use_virtual_time(setup)
  native.use_virtual_clock(setup.epoch + setup.now)
  link.began = native.now() - setup.now
  local library = native.libraries.os
  local time, date = library.time, library.date
  local now = function() return native.varying("time", math.floor(setup.epoch + native.now() - link.began)) end
  library.time = function(fields) return fields and time(fields) or now() end
  library.date = function(format, when) return date(format or "%c", when or now()) end
  math.randomseed(setup.seed)
  native.random = math.random
end

--- Tells the test how the procedure ended.
---@param main table
local function report_ending(main)
  local run, finished = main.run, main.finished
  main.finished = function(ending)
    link.ask("finished", { run = ending.id, state = ending.state })
    return finished(ending)
  end
  main.run = function(procedure, request)
    if request.mode == "help" then return run(procedure, request) end
    if (request.options or {}).journal_copy or (request.options or {}).fleet then
      link.ask("fail", { text = "a test cannot run a fleet or keep a copy of its journal" })
    end
    -- A crash test has ended a block by hand, so its site answers the repeated steps.
    request.options = request.options or {}
    request.options.follows_test_repair = link.setup.is_repaired
    local ok, result = native.pcall(run, procedure, request)
    if ok then
      link.ask("ended", { value = codec.encode(result.value, describe.other) })
      return result
    end
    link.ask("ended", { error = codec.encode_error(result, describe.other), at = native.to_error(result).at })
    error(result, 0)
  end
end

--- For in_doubt = "correct": the test knows whether the change was applied.
---@param doubt table
local function ask_test_in_doubt(doubt)
  local choose = doubt.choose
  doubt.choose = function(step, question)
    if question.is_whole and step.options then
      native.internal("process/run").options.in_doubt = link.ask("doubt", { part = step.path }).answer
    end
    if question.is_whole or not question.option then return choose(step, question) end
    -- The question is about the last unrepeatable change. A function that cannot continue gets no answer.
    local find = native.internal("front/text").find
    local is_applied = link.ask("doubt", { part = step.path, is_about_last = true }).answer == "skip"
    step.decided_by = "--in-doubt"
    for _, answer in ipairs { is_applied and "skip" or "retry", "continue" } do
      if find(question.choices, answer) then return answer end
    end
    return choose(step, question)
  end
end

--- A test need not answer the questions that have `in_tests`: it passes with the answer that keeps the past. After
--- a repair by hand, the operator takes the answer that restores the work.
---@param doubt table
local function answer_by_default(doubt)
  local choose = doubt.choose
  doubt.choose = function(step, question)
    local first = question.choices[1] == "again" and question.choices[3] or question.choices[1]
    if link.setup.is_repaired and (first == "repeat" or first == "follow") then return first end
    return question.in_tests or choose(step, question)
  end
end

---@param declare table
local function mock_lua_functions(declare)
  local declare_module = declare.module
  declare.module = function(name, ...)
    local module = declare_module(name, ...)
    local fn = module.fn
    module.fn = function(spec)
      spec.run = built_in[name .. "." .. spec[1]] or spec.run
      return fn(spec)
    end
    native.internal("test/child/lua_functions")(name, module)
    return module
  end
end

---@param socket integer
return function(socket)
  -- The process lives for milliseconds. Near its memory limit the runtime still collects.
  collectgarbage("setpause", 800)
  link.socket = socket
  link.setup = codec.read(native.ask_test(socket, '{"kind":"hello"}'))
  use_virtual_time(link.setup)
  native.seam = function(fn, declaration)
    local mock = replace(fn, declaration)
    if mock == fn or not declaration.waits then return mock end
    return native.with_noted_results(function(...)
      if declaration.effect ~= "observe" and native.before_change then
        native.before_change(declaration.qualified, ...)
      end
      return mock(...)
    end)
  end
  local hold, record_value = native.hold, native.record_value
  native.record_value = function(kind, fields, value, ...)
    return link.keep_partial(value, record_value(kind, fields, value, ...))
  end
  native.hold = function() return hold() end
  context.on_load("declare", mock_lua_functions)
  context.on_load("procedure/main", report_ending)
  if link.setup.texts then native.internal("test/recording/file_texts").replay(link.setup.texts) end
  -- A recording has the plain checksums of its scrubbed texts (recording/file_notes.lua).
  context.on_load("ensure/paths/privacy", function(privacy)
    function privacy.argument(name, plain) return name .. plain end
  end)
  context.on_load("ensure/steps/manifest_jobs", function(jobs) jobs.may_be_unanswered = true end)
  context.on_load("operator/questions/doubt", answer_by_default)
  context.on_load("process/reads", function(reads) reads.delete = function() end end)
  if link.setup.decides_doubts then context.on_load("operator/questions/doubt", ask_test_in_doubt) end
  if link.setup.coverage then native.count_lines(true) end
  native.end_seam = function() link.ask("bye", { lines = native.take_line_counts() }) end
end
