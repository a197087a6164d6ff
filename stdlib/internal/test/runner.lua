-- Loads a test file, and runs one of its tests.
local native = ...

local disk = native.internal("test/disk")
local values = native.internal("test/values")

---@class test.Case
---@field name string
---@field fn fun(site: test.Site)
---@field kind "crash"|"failure"|nil nil: it runs only once
---@field faults test.FaultKind[]? nil: all
---@field file string
---@field library_root string? the script folder of the library that has the file
---@field folder string absolute
---@field options table of the command
---@field expected table<string, test.Stub> by the place in the test
---@field used table<string, true>
---@field inferred table<string, true>
---@field hidden table<string, true> calls whose arguments a replay cannot compare
---@field notes string[] shown after the name
---@field details string[] for --verbose
---@field has_baseline boolean?
---@field recorded string? the date of its recording
---@field failure string?
---@field skipped string? the reason
---@field seconds number

---@class test.Runner
---@field registered table[]? the tests of the file that is being loaded
---@field folder string of the current file
local runner = {}

--- The metatable of what t.skip raises.
runner.Skip = {
  __tostring = function() return "t.skip belongs in the function of a test, and must not depend on a fault" end,
}

local SHOWN_CHANGES = 6

--- Without its causes a rare failure is not explained.
---@param failure any
---@return string
local function text_of(failure)
  local cause = native.is_error(failure) and failure.cause
  return tostring(failure) .. (cause and "\ncaused by: " .. text_of(cause) or "")
end

--- An `os.exit` in a test must not end the command, least of all with the exit code 0.
---@param timeout number
---@param fn function
---@return string? failure
local function protected(timeout, fn)
  local passed, ok, failure = native.pcall(pcall, require("ops").deadline, timeout, fn)
  if not passed and ok.code ~= "exit" then error(ok, 0) end
  return not passed and text_of(ok) or not ok and text_of(failure) or nil
end

--- A failed assertion names the test's line. This adds the procedure's.
---@param site test.Site
---@return string
local function last_changes(site)
  local lines, line_of = {}, native.internal("test/site/replies").line_of
  for i = math.max(#site.changes - SHOWN_CHANGES + 1, 1), #site.changes do
    lines[#lines + 1] = "\n  " .. line_of(site.changes[i].call)
  end
  local read = site.unstable_read or site.last_read
  local about_read = not site.unstable_read and "The last read"
    or "This read got a different result than in the run. If it decides which steps follow, put it in ctx:fact"
  return (lines[1] and "\nThe last changes:" .. table.concat(lines) or "")
    .. (read and ("\n%s:\n  %s"):format(about_read, line_of(read)) or "")
    .. (site.fault and site.fault:hint() or "")
end

---@param test test.Case
---@return string?
local function unused_stubs(test)
  local lines = {}
  for _, at in ipairs(values.sorted_keys(test.expected)) do
    lines[#lines + 1] = not test.used[at] and ("%s: no call has used this stub; write `allow` if that is right:\n  %s")
      :format(at, native.internal("test/site/stubs").describe(test.expected[at])) or nil
  end
  return lines[1] and table.concat(lines, "\n")
end

---@param test test.Case
function runner.run(test)
  local began = native.now()
  local attempt = function(site, check)
    local failure = protected(test.options.timeout, function()
      local ok, raised = pcall(test.fn, site)
      if not ok and getmetatable(raised) == runner.Skip and not test.has_baseline and not site.failure then
        test.skipped = raised.reason
        return
      end
      if not ok then error(raised, 0) end
      if site.failure then error(site.failure, 0) end
      if check then check() end
    end)
    if site.scratch then disk.real["local.delete"](site.scratch, { recursive = true }) end
    return failure and failure .. (site.failure and "" or last_changes(site))
  end
  local failure
  if test.kind then
    failure = native.internal("test/" .. test.kind)(test, attempt)
  else
    failure = attempt(native.internal("test/site/site").new(test))
  end
  failure = failure or not test.options.point and not test.skipped and unused_stubs(test)
  test.failure, test.seconds = failure and failure:gsub("/[^\n:\"]*%.lua:%d", disk.relative) or nil,
    native.now() - began
  local inferred = values.sorted_keys(test.inferred)
  if test.recorded then table.insert(test.notes, "recorded " .. test.recorded) end
  if inferred[1] then
    table.insert(test.notes, #inferred .. (inferred[2] and " answers" or " answer") .. " inferred")
  end
  local hidden = values.sorted_keys(test.hidden)
  if hidden[1] then
    table.insert(test.notes,
      "secret arguments of " .. #hidden .. (hidden[2] and " calls" or " call") .. " not compared")
  end
  for i, texts in ipairs(test.options.verbose and { inferred, hidden } or {}) do
    for _, text in ipairs(texts) do
      table.insert(test.details, (i == 1 and "inferred: " or "not compared: ") .. text .. "\n")
    end
  end
end

--- The tests of a file. If it cannot be loaded or has none, that is one test which has failed.
---@param file string
---@param options table
---@return test.Case[]
function runner.load(file, options)
  -- Two folders may each have a module of the same name.
  local loaded, is_own = package.loaded, {}
  for _, name in ipairs(native.own_modules()) do is_own[name] = true end
  for name in pairs(loaded) do loaded[name] = is_own[name] and loaded[name] or nil end
  local tests = {}
  runner.folder, runner.registered = native.absolute_path(file):match("^(.*)/"), tests
  local root = native.set_script_folder(runner.folder)
  local failure = protected(options.timeout, function() dofile(file) end)
    or #tests == 0 and "it has no test; add one with t.test(NAME, function(site) ... end)"
  runner.registered = nil
  if failure then tests = { { name = "loading the file", failure = failure, seconds = 0 } } end
  for _, test in ipairs(tests) do
    test.file, test.folder, test.options = disk.relative(file), runner.folder, options
    test.library_root = root ~= runner.folder and root or nil
    test.expected, test.used, test.inferred, test.hidden, test.notes, test.details = {}, {}, {}, {}, {}, {}
  end
  return tests
end

return runner
