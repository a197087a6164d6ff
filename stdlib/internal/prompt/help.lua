-- `help` at the prompt.
local native = ...

local text = native.internal("front/text")

--- Fits a screen of 24 rows.
---@return string
local function first_page()
  local page = native.internal("help/layout").new()
  page:paragraph("Type Lua to see its result. Modules, libraries and hosts are variables.")
  page:code('local.read{"uptime"}\ndb1.mysql:replica_status()\n')
  page:rows {
    { ":triage", "checks the site; `help prompt` has all short commands" },
    { ":sql db1 ...", "SQL on hosts; also :sh, :logs, :ssh, :watch, :note" },
    { "help X", "module, function, error, field, variable; or a task: copy a file" },
    { "Tab", "names, options after {, hosts, containers, files, tables" },
    { "!df -h", "a shell command" },
    { "_", "the last value" },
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
local function page_for_prompt(words)
  if #words == 0 then return first_page() end
  return (native.internal("help/lookup")(words):gsub("[^\n]+", function(line)
    local indent, code = line:match("^( *)opshost eval '(.*)'$")
    return code and indent .. code:gsub('require%("([^"]*)"%)%.', "%1.")
  end))
end

--- The usage of a short command, and the items of the topic `prompt` that begin with it or with one of its options.
---@param command prompt.Command
---@return string
local function page_of_command(command)
  local page, options = native.internal("help/layout").new(), command.options or {}
  local flags = text.map(text.keys(options), function(flag)
    return ("[%s]"):format(text.join(" ", flag, options[flag] ~= true and options[flag] --[[@as string]]))
  end)
  page:paragraph(text.join(" ", command.name, table.concat(flags, " "), command.usage) .. ": " .. command.doc)
  for item in text.find(native.internal("help/topics"), "prompt", "name").text:gmatch("\n%- ([^\n]+)") do
    local subject = item:match("^`([^ `]+)")
    if subject == command.name:gsub("!$", "") or options[subject] then
      page:blank()
      page:paragraph(item)
    end
  end
  return page:text()
end

---@param page string
local function show(page) native.internal("prompt/output").page(page, native.write_verbatim) end

---@param about string  what follows `help`
---@param is_terminal boolean  false: the lines come from a pipe
---@return true
return function(about, is_terminal)
  local values, words = native.internal("prompt/values"), text.words(about, "%S+")
  local declarations, asked = native.internal("source/declarations").load(), words[1]
  local command = #words == 1 and text.find(native.internal("prompt/command_list"), asked, "name")
  if command then
    show(page_of_command(command))
    return true
  end
  if #words == 1 and asked:find("^:") then words[1], asked = "prompt", "prompt" end
  if #words == 1 then words[1] = values.help_name(declarations, asked) end
  local is_variable = words[1] == asked and native.internal("prompt/session").variables[asked]
  local of_library = #words == 1 and not is_variable and native.internal("help/library_page").help(words[1])
  if of_library then
    show(of_library)
  elseif not is_terminal then
    native.write((native.internal("help/lookup")(words)))
  elseif is_variable then
    local fields = table.concat(values.fields(asked), ", ")
    native.say(text.join(", with the fields ", asked .. " is your variable", fields) .. "\n")
  else
    show(page_for_prompt(words))
  end
  return true
end
