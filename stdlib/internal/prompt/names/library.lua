-- The value of a library's variable. mysql_ha.status() runs that script in this process; a procedure is planned, and
-- then runs in a process of its own; a module is required.
local native = ...

local text = native.internal("front/text")

local PLAN_HAS_CHANGES = 10

local library = {}

--- The names that can follow "path.".
---@param path string
---@return string[]
function library.members(path)
  return text.unique(text.map(native.script_listings(native.searched_folders(true)), function(script)
    return text.starts(script.name, path .. ".") and not native.internal("library/private").is_private(script.name)
      and script.name:match("^[^.]*", #path + 2)
  end))
end

---@param path string "mysql_ha.status"
---@return "script"|"procedure"|"module"|nil
function library.kind(path)
  local script = path:find(".", 1, true) and native.find_script(path)
  return script and native.kind_of_script(script.text) or nil
end

---@param value any
---@return string
local function word_of(value)
  local host = native.internal("prompt/names/host").name_of[value]
  if host or type(value) == "string" then return host or value end
  if type(value) == "number" or native.is_int64(value) or type(value) == "boolean" then
    return native.value_text(value)
  end
  if type(value) ~= "table" or not value[1] then
    text.fail("usage.argument", "%s cannot be passed on a command line; use a text, a number, a host or a list",
      native.value_text(value))
  end
  return table.concat(text.map(value, word_of), ",")
end

--- { to = db2, allow_older = true } is --to db2 --allow-older; other arguments are words of the command line.
---@param ... any
---@return string[]
local function argv_of(...)
  local argv = {}
  for _, argument in ipairs { ... } do
    local is_flags = type(argument) == "table" and getmetatable(argument) == nil
    if not is_flags then argv[#argv + 1] = word_of(argument) end
    local names = {}
    for name in pairs(is_flags and argument or {}) do names[#names + 1] = type(name) == "string" and name or nil end
    table.sort(names)
    text.append(argv, text.map(is_flags and argument or {}, word_of))
    for _, name in ipairs(names) do
      local flag, value = "--" .. name:gsub("_", "-"), argument[name]
      text.append(argv, type(value) == "boolean" and { flag .. (value and "" or "=false") } or { flag, word_of(value) })
    end
  end
  return argv
end

--- os.exit of the script ends only the script.
---@param path string
---@param argv string[]
local function run_script(path, argv)
  local function set_args(words)
    for i = 1, math.max(#words, #native.args) do native.args[i] = words[i] end
  end
  -- It loads the library's settings.
  native.globals.require(path:match("^[^.]*") .. ".library")
  local _, source, chunk_name = native.find_module(path)
  local chunk, problem = native.load(source, chunk_name)
  if not chunk then error(native.new_error("script.syntax", problem), 0) end
  local before = text.append({}, native.args)
  set_args(argv)
  local ok, failure = native.pcall(setfenv(chunk, native.new_environment(chunk_name)), unpack(argv))
  set_args(before)
  -- `eval` ends with the script's exit code.
  local has_exited = native.is_error(failure) and failure.code == "exit" and native.internal("prompt/session").is_open
  if not ok and not has_exited then error(failure, 0) end
end

---@param path string
---@param argv string[]
local function run_procedure(path, argv)
  local arguments = text.append({ path }, argv)
  local line = table.concat(text.map(arguments, function(word) return native.shell_word(word) end), " ")
  if not native.has_terminal() or native.internal("prompt/session").is_watching then
    text.fail("answer.needed", "%s is a procedure, which asks after its plan; start it with: opshost run %s", path,
      line)
  end
  local planned = native.run_opshost("plan", arguments)
  if planned == 0 then
    native.say("The plan has no changes, so nothing was run.\n")
    return
  end
  if planned ~= PLAN_HAS_CHANGES then text.fail("procedure.refused", "the plan of %s failed; nothing was run", path) end
  if native.is_observe_only() then
    text.fail("gate.observe_only", "%s changes something, and this was started with --observe-only", path)
  end
  native.show(("Run %s? [y/N] "):format(native.printable(line)))
  local answer = (native.read_line() or ""):lower()
  if answer ~= "y" and answer ~= "yes" then text.fail("gate.not_confirmed", "%s was not confirmed", path) end
  local latest = (native.internal("journal/index").latest() or {}).id
  local exit_code = native.run_opshost("run", arguments)
  -- For an incident that gets its name later.
  local run = native.internal("journal/index").latest()
  local summary = run and run.id ~= latest and native.run_summary(run)
  if summary and summary.start.procedure == path then native.add_incident_run(run.id) end
  if exit_code ~= 0 then text.fail("script.error", "%s ended with exit code %s", path, tostring(exit_code)) end
end

--- A library, a folder in it, a script or a procedure.
---@param path string
---@return table
function library.node(path)
  return setmetatable({}, {
    __index = function(_, name)
      local inner, members = path .. "." .. tostring(name), library.members(path)
      if not text.find(members, name) then
        text.fail("script.undeclared", "there is no %s%s", inner, native.nearest(tostring(name), members))
      end
      return library.kind(inner) == "module" and native.globals.require(inner) or library.node(inner)
    end,
    __call = function(node, ...)
      local kind = library.kind(path)
      if not kind then text.fail("usage.argument", "%s", tostring(node)) end
      local run = kind == "script" and run_script or run_procedure
      run(path, argv_of(...))
    end,
    __tostring = function()
      local kind = library.kind(path)
      if kind then
        return ("%s is a %s; %s{...} starts it, and `help %s` explains it"):format(path, kind, path, path)
      end
      return ("%s has: %s"):format(path, table.concat(library.members(path), ", "))
    end,
  })
end

return library
