-- opshost test [PATH...]: runs the tests of procedures, without servers.
local native = ...

local disk = native.internal("test/disk")
local functions = native.internal("test/seam/functions")
local report = native.internal("test/report")
local runner = native.internal("test/runner")
local script_line = native.internal("test/position")

local SOME_FAILED = 2

---@param code string
---@param message string
local function refuse(code, message) error(native.new_error(code, message), 0) end

--- What a test file gets for a function of a binding.
---@param real function
---@param info table
---@return function
local function without_servers(real, info)
  disk.real[info.qualified] = real
  if functions.is_pure(info) then return real end
  if functions.FILE_READS[info.qualified] then
    return function(path, ...)
      return real(type(path) == "string" and disk.resolve(runner.folder, path) or path, ...)
    end
  end
  return function()
    error(("%s: a test file may only read local files, and calls %s; run that code with site:run, or use --real")
      :format(script_line(), info.qualified), 0)
  end
end

--- Adds the files *_test.lua below a folder. Hidden folders and links to folders are left out.
---@param folder string with its last "/", or empty
---@param files string[]
local function add_tests_in(folder, files)
  for _, entry in ipairs(disk.real["local.list"](folder == "" and "." or folder)) do
    local is_shown = not entry.name:find("^%.")
    if is_shown and entry.type == "directory" then
      add_tests_in(folder .. entry.name .. "/", files)
    elseif is_shown and entry.name:find("_test%.lua$") then
      files[#files + 1] = folder .. entry.name
    end
  end
end

---@param paths string[]
---@return string[]
local function find_files(paths)
  local files = {}
  for _, path in ipairs(paths[1] and paths or { "." }) do
    if not disk.real["local.exists"](path) then refuse("usage.argument", "there is no file or folder " .. path) end
    if disk.real["local.stat"](path).type == "directory" then
      add_tests_in(path == "." and "" or path:gsub("/+$", "") .. "/", files)
    else
      files[#files + 1] = path
    end
  end
  if #files == 0 then
    refuse("usage.argument",
      "there is no file *_test.lua in " .. (paths[1] and table.concat(paths, ", ") or "this folder")
      .. "; `opshost new NAME` writes a procedure with its test")
  end
  return files
end

---@param options table
local function prepare(options)
  if options.point and not tostring(options.point):find("^[1-9]%d*$") then
    refuse("usage.option", '--point takes the number of a point, got "' .. options.point .. '"')
  end
  options.point = tonumber(options.point)
  options.timeout = native.normalize("duration", options.timeout or "5m", "--timeout")
  native.add_test_natives()
  if options.coverage then native.count_lines(true) end
  if options.real then return end
  native.seam = without_servers
  native.open_seam()
end

---@param test test.Case
---@param options table
---@return boolean
local function is_selected(test, options)
  if options.point and not test.kind then return false end
  return (test.file .. ": " .. test.name):find(options.filter or "", 1, true) ~= nil
end

---@param paths string[]
---@param options table
---@return integer
return function(paths, options)
  prepare(options)
  local files, tests, failed, skipped = find_files(paths), {}, 0, 0
  if options.tap then native.write("TAP version 13\n") end
  for _, file in ipairs(files) do
    for _, test in ipairs(runner.load(file, options)) do
      if test.failure or is_selected(test, options) then
        if not test.failure then runner.run(test) end
        tests[#tests + 1], failed = test, failed + (test.failure and 1 or 0)
        skipped = skipped + (test.skipped and 1 or 0)
        native.write(options.tap and report.tap(test, #tests) or report.text(test))
      end
    end
  end
  if #tests == 0 then
    refuse("usage.option", ("there is no %stest%s"):format(options.point and "crash test or failure " or "",
      options.filter and ' with "' .. options.filter .. '" in its file or name' or ""))
  end
  local summary = ("%d passed, %d failed%s%s"):format(#tests - failed - skipped, failed,
    skipped > 0 and (", %d skipped"):format(skipped) or "", options.real and "" or "; no server was contacted")
  local write = function(path, text) disk.real["local.write_file"](path, text, { parents = true }) end
  if options.junit then write(options.junit, report.junit(tests, failed, skipped)) end
  if options.coverage then
    local coverage = native.internal("test/coverage")
    coverage.add(native.take_line_counts(), ".")
    local lcov, lines = coverage.report()
    write(options.coverage, lcov)
    summary = summary .. "\n" .. table.concat(lines, "\n")
  end
  native.write((options.tap and "1.." .. #tests .. "\n" or "") .. report.lines(summary, options.tap and "# " or ""))
  return failed > 0 and SOME_FAILED or 0
end
