-- Prints hints after a line of the prompt has failed or returned nil.
local native = ...

---@param name string
---@param names string[]
---@return string?
local function nearest(name, names) return native.nearest(name, names):match('"(.*)"') end

--- For plain tables; results of opshost warn by themselves.
---@param line string
---@param field string?
---@return nil
local function suggest_field(line, field)
  if field == "0]" then return native.say("Lists begin at [1].\n") end
  local dot = field and line:find("." .. field, 1, true)
  local owner = dot and native.internal("prompt/cursor")(line:sub(1, dot)).owner
  local meant = field and owner and nearest(field, native.internal("prompt/values").fields(owner))
  if meant then native.say(("%s has no %s, but %s.\n"):format(owner, field, meant)) end
end

--- What people know from docker, kubectl, zkCli and the shell, and the methods that do it.
local METHODS_FOR = { exec = "read run", sh = "read run", shell = "read run", ls = "list children containers objects",
  ps = "containers", cat = "read_file get", rm = "delete remove", rmr = "delete", cp = "get put", log = "logs",
  describe = "inspect status", get = "objects object", sql = "query execute", select = "query", top = "stats" }

--- Replaces the method that only looks similar: `top` is no misspelt `stop`.
---@param message string
---@return string
local function with_known_method(message)
  local problem, type, name = message:match('^(.-(%w+) has no method "([%w_]+)")')
  if not METHODS_FOR[name or ""] then return message end
  local text, declarations = native.internal("front/text"), native.internal("source/declarations").load({})
  local found = {}
  for _, module in ipairs(declarations.names) do
    for _, handle in ipairs(declarations:module(module).handles) do
      for word in (handle.type.name == type and METHODS_FOR[name] or ""):gmatch("%S+") do
        found[#found + 1] = text.find(handle.methods, word, "name") and ":" .. word or nil
      end
    end
  end
  return found[1] and ("%s. Use %s; Tab after the colon lists all"):format(problem, table.concat(found, " or "))
    or message
end

--- True for what people type in a shell: "docker ps", "ls -l /tmp".
---@param line string
---@return boolean
local function looks_like_shell(line)
  local program, rest = line:match("^%s*(%S+)%s*(.?)")
  if not program or program:find("/") or rest:find("[=+*%%^<>,;:)}%]~]") then return false end
  for folder in (os.getenv("PATH") or ""):gmatch("[^:]+") do
    if native.is_executable(folder .. "/" .. program) then return true end
  end
  return false
end

--- The error of a mistyped line is printed here, on one line; other errors are already reported.
---@param line string
---@param failure { code: string, message: string?, host: string?, is_mistyped: boolean }? nil: the line returned nil
---@param hosts string[] of the inventory
---@return nil
return function(line, failure, hosts)
  if not failure then return suggest_field(line, line:match("^.*[.[](.+)")) end
  local message = failure.message or ""
  if failure.is_mistyped then
    local is_shell_line = failure.code ~= "usage.unknown_method" and looks_like_shell(line)
    local hint = is_shell_line and "; to run a shell command, start it with !: !" .. line or ""
    return native.say(with_known_method(message):gsub("^repl:1: ", "") .. hint .. "\n")
  end
  local host = failure.host and failure.code:find("%.unreachable$") and nearest(failure.host, hosts)
  if host and host ~= failure.host then
    native.say(("The inventory has no host %s; did you mean %s?\n"):format(native.short_value(failure.host),
      native.short_value(host)))
  end
  suggest_field(line, message:match(" field '(.-)' %(a nil value%)"))
end
