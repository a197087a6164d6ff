-- What a test file uses: tests, assertions, and the site with its stubs.
local native = ...

local runner = native.internal("test/runner")
local script_line = native.internal("test/position")
local stubs = native.internal("test/site/stubs")
local values = native.internal("test/values")

local module = native.internal("declare").module("ops.test", "Tests of procedures, without servers", {
  doc = [[
`opshost test` runs the files `*_test.lua`. Each test gets a `Site`, which runs a procedure with its real journal and a
virtual clock, and answers its calls from stubs, a model of a host, or a recording.

In a stub, `t.any` matches every argument, and the answer `t.hang` never comes. `opshost help testing` has the rules.]],
})

local new_site = native.internal("test/site/declaration")(module)

---@param kind "crash"|"failure"|nil
---@return function
local function register(kind)
  return function(name, fn, options)
    if not runner.registered then
      error(native.new_error("usage.argument", "a test belongs at the top level of a file that `opshost test` runs"), 0)
    end
    table.insert(runner.registered, { name = name, kind = kind, faults = options and options.faults,
      fn = function(site) fn(new_site(site)) end })
  end
end

local TEST = { { "name", "string", "what the test shows" }, { "fn", "function", "called as fn(site)" } }
module.fn { "test", params = TEST, doc = "Add a test", run = register() }
module.fn { "crash_test", params = TEST, run = register("crash"),
  doc = "Add a test that runs once without a crash, and then once for each point at which its run can crash" }
module.record("FailureOptions", "Which points a failure test has", {
  { "faults", "string[]", 'some of "error", "lost_reply", "unreachable" and "pause"; default: all' },
})
module.fn { "failure_test", run = register("failure"),
  params = { TEST[1], TEST[2], { "options", "FailureOptions?", "to inject only some faults" } },
  doc = "Add a test that runs once without a fault, and then with each fault at each change: an error, a lost reply,"
    .. " an unreachable host, a pause" }

--- Assertions take what any expression returns, and raise plain Lua errors, which ops.try and ops.retry do not catch.
---@param spec table
local function assertion(spec)
  module.fn(spec)
  module.exports[spec[1]] = spec.run
end

---@param text string
local function fail(text) error(script_line() .. ": " .. text, 0) end

assertion { "equal", params = { { "got", "any", "the value" }, { "expected", "any", "what it should be" } },
  doc = "Fail unless both values are equal, tables by their content",
  run = function(got, expected)
    local path, part, expected_part = values.difference(got, expected)
    if not path then return end
    local whole = ("expected %s\n     got %s"):format(values.literal(expected), values.literal(got))
    if #whole < 400 or path == "" then fail(whole) end
    fail(("at %s: expected %s\n     got %s"):format(path, values.literal(expected_part), values.literal(part)))
  end }

assertion { "truthy", params = { { "value", "any", "the value" }, { "what", "string?", "its name in the message" } },
  doc = "Fail if a value is false or nil",
  run = function(value, what)
    if not value then fail(tostring(what or "value") .. " is " .. tostring(value)) end
  end }

assertion { "raises", returns = "any", returns_doc = "the error",
  params = { { "code", "string", "the error's code" }, { "message", "string?", "its whole message; nil: any" },
    { "fn", "function", "called without arguments" } },
  doc = "Fail unless a function raises this error",
  run = function(code, message, fn)
    if type(message) == "function" then message, fn = nil, message end
    local ok, failure = pcall(fn)
    if ok then fail("expected the error " .. code .. ", but nothing was raised") end
    if type(failure) ~= "table" or failure.code ~= code then
      fail("expected the error " .. code .. ", got " .. tostring(failure))
    end
    if message and failure.message ~= message then
      fail("expected the message\n  " .. message .. "\ngot\n  " .. failure.message)
    end
    return failure
  end }

assertion { "skip", params = { { "reason", "string", "why the test does not apply" } },
  doc = "End the test, which then counts as skipped, not as passed",
  run = function(reason) error(setmetatable({ reason = tostring(reason) }, runner.Skip), 0) end }

module.exports.any, module.exports.hang = stubs.marker { kind = "any" }, stubs.marker { kind = "hang" }

module.fn { "like", params = { { "pattern", "string", "a Lua pattern" } }, returns = "any",
  doc = "Match a text in a stub by a pattern; the words of a command are joined by spaces",
  run = function(pattern)
    if not values.is_pattern(pattern) then fail(("t.like: %q is not a Lua pattern"):format(pattern)) end
    return stubs.marker { kind = "like", pattern = pattern, text = "t.like " .. values.literal(pattern) }
  end }

module.fn { "after", params = { { "duration", "duration", "virtual time" }, { "answer", "any", "any answer" } },
  returns = "any", doc = "Delay an answer, or an item of a stream",
  run = function(seconds, answer) return stubs.marker { kind = "after", seconds = seconds, answer = answer } end }

module.record("ErrorOptions", "The fields of an error that a stub answers with", {
  { "applied", "boolean", "the reply of a change is lost. true: an earlier stub, the model or the recording has made"
    .. " the change; false: it was not made" },
  { "message", "string", "default: the meaning of the code" },
  { "detail", "any", "the error's `detail`" },
  { "retryable", "boolean", "default: true for the codes *.unreachable" },
})
module.fn { "error", returns = "any", doc = "Answer with an error",
  params = { { "code", "string", "one that the function raises" }, { "options", "ErrorOptions?", "its fields" } },
  run = function(code, options)
    options.kind, options.code = "error", code
    return stubs.marker(options)
  end }

module.fn { "archive", params = { { "files", "table<string, string>", "the content of each file, by its path" } },
  returns = "string", doc = "Make the content of a tar archive, as a file of the model",
  run = function(files) return native.internal("test/model/archives").pack(files) end }

return module.seal()
