-- `help` at the prompt.
local native = ...

local text = native.internal("front/text")

--- Fits a screen of 24 rows.
---@return string
local function first_page()
  local page = native.internal("help/layout").new()
  page:paragraph("Type Lua to see its result. Modules need no `require`.")
  page:code('\nlocal.read{"uptime"}\nengine = docker.connect()\nengine:containers()\n\n')
  page:rows {
    { "help X", "module, function, error, field, variable; or a task: copy a file" },
    { "Tab", "names, options after {, hosts, containers, files, tables" },
    { "!df -h", "a line for the shell" },
    { "_", "the last value" },
    { "Alt-Enter", "adds a line; Enter runs what is complete" },
    { "Ctrl-C", "ends a line and keeps connections; Ctrl-D ends opshost" },
    { ":save FILE", "writes the session as a script" },
  }
  page:blank()
  page:paragraph("Modules: " .. table.concat(native.loaded_modules(), ", "))
  local topics = text.map(native.internal("help/topics"), function(topic) return topic.name end)
  page:paragraph("Topics: " .. table.concat(topics, ", "))
  return page:text()
end

---@param words string[]
---@return string  in which `opshost eval 'require("ssh").x'` is `ssh.x`
return function(words)
  if #words == 0 then return first_page() end
  return (native.internal("help/lookup")(words):gsub("[^\n]+", function(line)
    local indent, code = line:match("^( *)opshost eval '(.*)'$")
    return code and indent .. code:gsub('require%("([^"]*)"%)%.', "%1.")
  end))
end
