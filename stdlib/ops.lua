-- The root module: concurrency, waiting, deadlines, errors, commands.
local native = ...

local declare = native.internal("declare")
local fan_out = native.internal("fan_out")
local waiting = native.internal("waiting")

local module = declare.module("ops", "The root module: concurrency, waiting, deadlines, errors", {
  doc = [[
Calls look synchronous; while one waits, other fibers run. `ops.each` runs a function for many items in
parallel, `ops.deadline` limits the time of a block, `ops.wait_until` waits for a condition, `ops.try` catches errors.

`ops.options` reads the command line of a plain script; `ops.args` has its raw words: see `opshost help plain-scripts`.
`ops.null` is the null of documents (`data`). Compare values with it, because it is true in conditions.]],
  example = [[
local ops = require "ops"
local results = ops.each({ "a", "b", "c" }, { parallel = 2 }, function(item)
  ops.sleep("10ms")
  return item:upper()
end)
for _, result in ipairs(results) do print(result.item, result.value) end]],
})

module.error("group.failed", "items of a fan-out failed", "read err.detail.items: each item has its own error")
module.error("group.overlooked", "the script returned without checking the failed items of a fan-out",
  "read `.failed` of what the call returned, or `.ok` of each item; or let the first error end the script: "
    .. 'on_error = "stop"')
module.error("wait.timeout", "the condition was not met in time",
  "err.detail.seen is the last observed state; set a longer timeout or repair the cause")
module.error("wait.not_boolean", "the function of a condition did not return a boolean",
  "return true or false, and the observed state")
module.error("ops.unknown_code", "ops.try was given an unknown error code", "use the code the message suggests")

module.error("usage.script", "an option or argument of a script is missing or wrong",
  "run the script with --help to see its options")
module.error("usage.options_late", "a script made a change before it had read its options",
  "call ops.options before the first change, and end the script if that call fails")

module.error("time.syntax", "the text is not a time in a known format, or has no zone",
  "give the date, the time and the zone; for a text without a zone, set the option `zone`")

module.record("ItemResult", "The result of one item", {
  { "item", "any", "the item" },
  { "ok", "boolean", "true: the function returned" },
  { "value", "any", "the result of the function" },
  { "error", "any", "the error it raised" },
  { "skipped", "boolean", "true: not started, or stopped, because another item failed" },
})
module.record("EachOptions", "How a fan-out runs", {
  { "parallel", "integer", "number of items at the same time", default = 32 },
  { "on_error", '"stop"|"collect"',
    "stop: the first error ends the fan-out and is raised; collect: continue, see .failed", default = "stop" },
})
module.record("GroupOptions", "How a group runs", {
  { "on_error", '"stop"|"collect"',
    "stop: the first error ends the group and is raised; collect: continue, see .failed", default = "stop" },
})
module.record("WaitOptions", "How to wait for a condition", {
  { "timeout", "duration", "time until wait.timeout is raised", default = "60s" },
  { "every", "duration", "pause between two polls", default = "1s" },
  { "what", "string", "name of the condition, for the error", default = "the condition" },
})
module.record("RetryOptions", "How often to retry", {
  { "times", "integer", "total number of attempts", default = 3 },
  { "wait", "duration", "pause after the first failure; doubles each time, with jitter", default = "1s" },
  { "max_wait", "duration", "longest pause, also if an HTTP response asks for a longer one (Retry-After)",
    default = "30s" },
  { "repeatable", "boolean", "true: also retry a change whose reply was lost (sending it twice ends in the same state)",
    default = false },
})

module.record("ScriptOptions", "The command line of a plain script", {
  { "summary", "string", "what the script does, for --help" },
  { "params", "any", "name -> parameter, one of `procedure.param`; the name max_age gives the flag --max-age",
    required = true },
  { "positional", "string[]", "the parameters that are arguments without a flag, in order; a list takes the rest" },
  { "short", "any", 'letter -> name of a parameter: { w = "warning" } gives -w' },
})

module.fn { "options",
  params = { { "declaration", "ScriptOptions", "the parameters" } },
  returns = "any",
  returns_doc = "name -> value. With --help, it prints the help and ends the script",
  raises = { "usage.script" },
  doc = "Declare and parse the command-line options and arguments of a plain script (argparse, getopt)",
  example = [[
local ops, param = require "ops", require("ops.procedure").param
local p = ops.options {
  params = { unit = param.string { default = "nginx" }, wait = param.duration { default = "30s" } },
  positional = { "unit" },
}
print(p.unit, p.wait)]],
  run = function(declaration) return native.internal("script_options/parse")(declaration) end,
}

module.record("PrintOptions", "What to print", {
  { "columns", "string[]", "the fields to print, in order; default: all" },
})

module.fn { "print",
  params = { { "value", "any", "a list of records, a record, or anything" },
    { "options", "PrintOptions?", "which fields" } },
  doc = "Print a value, records as a table that fits the terminal; under --json, a line of JSON",
  example = [[
local ops = require "ops"
ops.print({ { name = "web-1", state = "running" }, { name = "db", state = "exited" } })]],
  run = function(value, options) native.internal("printer").print(value, options) end,
}
-- Printing decides nothing, so an unknown value does not end a plan.
local print_known = module.exports.print
function module.exports.print(value, ...)
  if not native.is_plan() then return print_known(value, ...) end
  local ok, failure = native.pcall(print_known, value, ...)
  if ok then return end
  if not native.is_error(failure) or failure.code ~= "plan.unknown" then error(failure, 0) end
  print_known(native.is_unknown(value) and tostring(value) or "<a value that is not known before the run>")
end

module.fn { "print_stderr",
  params = { { "values", "any", "what to print, as for `print`" } },
  variadic = true,
  doc = "Print a line to standard error (stderr), so that it stays out of a pipe",
  example = [[
require("ops").print_stderr("skipped:", 3)]],
  run = function(...) native.internal("printer").print_stderr(...) end,
}

module.fn { "sleep",
  params = { { "time", "duration", "how long" } },
  waits = true,
  doc = "Pause this fiber; others run meanwhile",
  run = waiting.sleep,
}

module.fn { "each",
  params = {
    { "list", "any[]", "the items" },
    { "options", "EachOptions?", "number of parallel items, reaction to errors" },
    { "fn", "function", "called as fn(item, index), each in a fiber of its own" },
  },
  returns = "ItemResult[]",
  returns_doc = "in the order of the items, with .failed, .succeeded and [name]",
  waits = true,
  raises = { "group.failed" },
  doc = "Run a function for every item, several at the same time",
  example = [[
local ops = require "ops"
local results = ops.each({ "alpha", "beta" }, { on_error = "collect" }, function(name)
  if name == "beta" then error("down") end
  return #name
end)
print(results["alpha"].value, #results.failed)]],
  run = fan_out.each,
}

module.fn { "group",
  params = {
    { "fn", "function", "called as fn(group); group:spawn(fn, ...) starts a fiber" },
    { "options", "GroupOptions?", "reaction to errors" },
  },
  returns = "ItemResult[]",
  returns_doc = "one for each fiber, in the order of their start",
  waits = true,
  raises = { "group.failed" },
  doc = "Run several fibers and wait until all of them have ended",
  example = [[
local ops = require "ops"
local results = ops.group(function(group)
  group:spawn(function() return "one" end)
  group:spawn(function() return "two" end)
end)
print(results[1].value, results[2].value)]],
  run = fan_out.group,
}

module.fn { "deadline",
  params = {
    { "time", "duration", "time limit of the block" },
    { "fn", "function", "the block; it gets the further arguments" },
    { "arguments", "any", "for fn" },
  },
  variadic = true,
  returns = "any",
  returns_doc = "the results of the block",
  waits = true,
  raises = { "deadline.exceeded" },
  doc = "Limit the time of a block: when it is over, every wait in the block ends with an error",
  example = [[
local ops = require "ops"
local _, err = ops.try(function()
  ops.deadline("20ms", function() ops.sleep("1h") end)
end, { "deadline.exceeded" })
print(err.code)]],
  run = function(time, fn, ...)
    if native.frame() == 0 then return waiting.deadline(time, fn, ...) end
    return native.internal("process/frame").enclosed({ seconds = time }, waiting.deadline, time, fn, ...)
  end,
}

module.fn { "wait_until",
  params = {
    { "fn", "function", "returns true if the condition is met, and the observed state" },
    { "options", "WaitOptions?", "timeout and interval" },
  },
  returns = "any",
  returns_doc = "the last observed state",
  waits = true,
  raises = { "wait.timeout", "wait.not_boolean" },
  doc = "Poll until a condition is met",
  run = waiting.wait_until,
}

module.fn { "retry",
  params = {
    { "options", "RetryOptions?", "how often" },
    { "fn", "function", "called as fn(attempt)" },
  },
  returns = "any",
  returns_doc = "the results of the function",
  waits = true,
  doc = "Retry after transient errors; never after a change that may have been made, unless it is repeatable."
    .. " Waits as long as the HTTP header Retry-After asks",
  run = waiting.retry,
}

module.fn { "try",
  params = {
    { "fn", "function", "the function that may fail" },
    { "codes", "string[]", "the error codes to catch; \"mysql.*\" means all codes of mysql" },
  },
  returns = "any",
  returns_doc = "the results of the function; or nil and the error, if its code is listed",
  waits = true,
  raises = { "ops.unknown_code" },
  doc = "Catch the listed errors; others are raised",
  example = [[
local ops = require "ops"
local files = require "local"
local text, err = ops.try(function() return files.read_file("/no/such/file") end, { "local.not_found" })
print(text, err.code)]],
  run = waiting.try,
}

module.fn { "with",
  params = {
    { "handle", "any", "an object with a close method" },
    { "fn", "function", "called as fn(handle)" },
  },
  returns = "any",
  returns_doc = "the results of the function",
  waits = true,
  doc = "Use a handle, then close it, also after an error",
  run = waiting.with,
}

module.fn { "int64",
  params = { { "text", "string", "decimal digits" } },
  returns = "any",
  returns_doc = "the integer with all its digits; nil if the text is not a 64-bit integer",
  doc = "Convert a text to a 64-bit integer, which may be beyond the 2^53 of Lua numbers",
  example = [[
local ops = require "ops"
print(ops.int64("9007199254740993"))]],
  run = native.int64,
}

module.fn { "float",
  params = { { "number", "number", "a Lua number or an ops.int64" } },
  returns = "number",
  doc = "The nearest Lua number, for calculations that may lose digits",
  example = [[
local ops = require "ops"
print(ops.float(9223372036854775807) * 0.8)]],
  run = native.float,
}

module.fn { "seconds",
  params = { { "duration", "duration", "\"1m30s\", or seconds as a number" } },
  returns = "number",
  doc = "Convert a duration to seconds",
  example = [[
local ops = require "ops"
print(ops.seconds("1m30s"), ops.duration_text(90))]],
  run = function(seconds) return seconds end,
}

module.fn { "duration_text",
  params = { { "duration", "duration", "seconds as a number, or \"90s\"" } },
  returns = "string",
  returns_doc = "the shortest exact text, accepted wherever a duration is: \"1m30s\"",
  doc = "Format a duration as text",
  run = native.duration_text,
}

module.fn { "bytes",
  params = { { "size", "size", "\"70GiB\", or bytes as a number" } },
  returns = "integer",
  doc = "Convert a size to bytes",
  example = [[
local ops = require "ops"
print(ops.bytes("1GiB"), ops.size_text(1536 * 1024))]],
  run = function(bytes) return bytes end,
}

module.fn { "size_text",
  params = { { "size", "size", "bytes as a number, or \"1024KiB\"" } },
  returns = "string",
  returns_doc = "the shortest exact text, accepted wherever a size is: \"1MiB\"",
  doc = "Format a size as text",
  run = native.size_text,
}

module.record("ParseTimeOptions", "How to read a time", {
  { "zone", "string", 'time zone of a text that has none: "UTC", "local" or an offset such as "+08:00"' },
})
module.record("FormatTimeOptions", "How to write a time", {
  { "zone", "string", 'time zone: "UTC", "local" or an offset such as "+08:00"', default = "UTC" },
  { "digits", "integer", "digits of the fraction of a second, at most 6", default = 0 },
})

local function refuse_argument(format, ...) error(native.new_error("usage.argument", format:format(...)), 0) end

local function check_zone(name, zone)
  if zone == nil or zone == "local" or native.internal("calendar").offset(zone) then return end
  refuse_argument('%s: argument 2 "options.zone": expected "UTC", "local" or an offset such as "+08:00", got %s; '
    .. 'for a named zone, set the variable TZ and use "local"', name, native.describe(zone))
end

module.fn { "parse_time",
  params = { { "text", "string", '"2026-03-01T05:02:11.5Z", "2026-03-01 13:02:11+08:00", '
    .. '"01/Mar/2026:13:02:11 +0800", "2026/03/01 13:02:11", "Mar  1 05:02:11 2026 GMT" or '
    .. '"Sun, 01 Mar 2026 05:02:11 GMT"' },
    { "options", "ParseTimeOptions?", "the zone of a text without one" } },
  returns = "number",
  returns_doc = "seconds since 1970, as from os.time(), with their fraction",
  raises = { "time.syntax" },
  doc = "Parse a timestamp: RFC 3339 (ISO 8601), or a date of nginx's and Apache's logs, of openssl or of HTTP",
  example = [[
local ops = require "ops"
print(os.time() - ops.parse_time("2026-03-01T13:02:11+08:00"), "seconds ago")]],
  run = function(text, options)
    check_zone("ops.parse_time", options.zone)
    local calendar = native.internal("calendar")
    local seconds, problem = calendar.parse(calendar.as_rfc3339(text), options.zone)
    return seconds or error(native.new_error("time.syntax", native.describe(text) .. ": " .. problem), 0)
  end,
}

module.fn { "format_time",
  params = { { "seconds", "number", "seconds since 1970, such as os.time()" },
    { "options", "FormatTimeOptions?", "zone and fraction" } },
  returns = "string",
  returns_doc = '"2026-03-01T05:02:11Z"',
  doc = "Format a timestamp: a date and time in RFC 3339 (ISO 8601)",
  example = [[
print(require("ops").format_time(1772341331, { zone = "+08:00" }))]],
  run = function(seconds, options)
    check_zone("ops.format_time", options.zone)
    if options.digits < 0 or options.digits > 6 then
      refuse_argument('ops.format_time: argument 2 "options.digits": expected 0 to 6, got %d', options.digits)
    end
    return native.internal("calendar").format(seconds, options.zone, options.digits) or refuse_argument(
      'ops.format_time: argument 1 "seconds": %s is not in the years 0 to 9999; divide milliseconds by 1000', seconds)
  end,
}

module.fn { "now",
  params = {},
  returns = "number",
  returns_doc = "seconds since an arbitrary start; not comparable between processes, so do not keep it in a fact",
  doc = "Read the monotonic clock, to measure a duration",
  run = native.now,
}

-- The script's own command-line arguments.
module.exports.args = native.args
-- The null of documents: true in conditions, equal only to itself, printed as "null".
module.exports.null = native.null

return module.seal { "container", "ensure", "inventory", "list", "secret", "service", "table", "template", "text",
  "version" }
