-- What Tab offers at the prompt: names, methods, options of a call, hosts of the inventory, names from a server.
local native = ...

local Declarations = native.internal("source/declarations")
local read_cursor = native.internal("prompt/cursor")
local requests = native.internal("prompt/live/requests")
local text = native.internal("front/text")
local tokens = native.internal("source/tokens")
local values = native.internal("prompt/values")
local variables = native.internal("prompt/names")

--- As in host/runtime/base/completion.hpp.
---@class prompt.Completion
---@field typed string the start of the names that is already typed
---@field names string[]
---@field notes string[]? one for each name
---@field about string?

---@param typed string
---@param names string[]
---@param notes table<string, string?>? by name
---@return prompt.Completion
local function offer(typed, names, notes)
  local matching = {}
  for _, name in ipairs(names) do
    if text.starts(name, typed) then matching[name] = notes and notes[name] or "" end
  end
  local sorted = text.keys(matching)
  local listed = text.map(sorted, function(name) return matching[name] end)
  return { typed = typed, names = sorted, notes = table.concat(listed) ~= "" and listed or nil }
end

---@param fn table
---@return string
local function about(fn)
  local types = native.internal("help/types")
  return types.signature(fn) .. "\n" .. types.sentence(fn.doc)
end

--- The longest end of the line that consists of these characters.
---@param line string
---@param class string
---@return string
local function ending(line, class) return line:reverse():match("^" .. class .. "*"):reverse() end

---@param source string
---@return boolean is_path a variable and its fields: "site.engine"
local function is_path(source) return not source:find("[^%w_.]") end

--- Variables, their fields, and modules.
---@param line string
---@return prompt.Completion
local function complete_name(line)
  local path = ending(line, "[%w_.:]"):gsub("^.*%.%.", "")  -- two dots are a concatenation
  local before = line:sub(1, #line - #path)
  local quote = before:match("require[ (]*([\"'])$")
  if quote then
    local found = offer(path, native.module_names())
    if #found.names == 1 then found.names[1] = found.names[1] .. quote end
    return found
  end
  local typed = ending(path, "[%w_]")
  local names = values.fields(path:sub(1, #path - #typed), typed)
  if path == typed and typed ~= "" and not before:find("[\"']", -1) then
    text.append(names, text.map(native.module_names(), function(name) return name:match("^[%w_]*$") end))
    text.append(names, variables.all())
  end
  return offer(typed, names)
end

---@param line string
---@return prompt.Completion
local function complete_file(line)
  local word = ending(line, "[^ \t]")
  return offer(ending(word, "[^/]"), native.folder_entries(word:match("^.*/") or "."))
end

--- The record in an optional type, or among alternatives.
---@param type table?
---@return table?
local function record_in(type)
  type = Declarations.required(type)
  return type and (type.kind == "record" and type or text.map(type.alternatives, record_in)[1])
end

--- The declared type of the table around the cursor.
---@param cursor prompt.Cursor
---@param fn table?
---@return table?
local function record_at(cursor, fn)
  local param = fn and Declarations.parameter(fn, cursor.argument)
  local type = param and param.type
  for _, name in ipairs(cursor.fields) do
    local record = name ~= "" and record_in(type)
    if record then type = Declarations.field_type(record, name) else type = type and type.element end
  end
  return record_in(type)
end

--- The description of an option, with its choices and its default.
---@param field table
---@return string
local function option_note(field)
  local type = Declarations.required(field.type)
  local has_choices = type.choices[1] and not text.starts(type.name, '"')
  local rules = text.join("; ", has_choices and 'one of "' .. table.concat(type.choices, '", "') .. '"',
    field.required and "required", field.default_text and "default " .. field.default_text)
  return (field.doc or "") .. (rules == "" and "" or " (" .. rules .. ")")
end

---@param cursor prompt.Cursor
---@param declarations source.Declarations
---@return prompt.Completion
local function complete_member(cursor, declarations)
  local owner, notes, is_hidden = values.meaning(declarations, cursor.owner), {}, {}
  local handle = cursor.joint == ":" and owner.type and declarations:handle(owner.type)
  local functions = handle and handle.methods or owner.module and declarations:module(owner.module).functions or {}
  for _, name in ipairs(owner.module and declarations:submodules(owner.module) or {}) do
    notes[name] = declarations:module(owner.module .. "." .. name).summary or ""
  end
  for _, fn in ipairs(functions) do
    if fn.hidden then is_hidden[fn.name] = true else notes[fn.name] = fn.doc or "" end
  end
  for _, field in ipairs(cursor.joint == "." and owner.type and owner.type.fields or {}) do
    notes[field.name] = field.doc or ""
  end
  for _, name in ipairs(is_path(cursor.owner) and values.fields(cursor.owner, cursor.name) or {}) do
    if not is_hidden[name] then notes[name] = notes[name] or "" end
  end
  local found = offer(cursor.name, text.keys(notes), notes)
  local fn = #found.names == 1 and not is_hidden[cursor.name] and Declarations.named(functions, cursor.name)
  found.about = fn and about(fn) or nil
  return found
end

---@param names string[]  from a server, so they may have control characters
---@param typed string
---@return prompt.Completion
local function offer_live(names, typed)
  return offer(typed, text.map(requests.is_late and {} or names, function(name)
    return text.starts(name, typed) and (not name:find("[^ -~]") or native.printable(name) == name) and name
  end))
end

---@param name string
---@return string? kind as names.kind; nil also if the user has a variable of this name
local function kind_of(name) return values.at(name) == nil and variables.kind(name) or nil end

--- What an expression connects to, if that is known without running the user's code.
---@param source string
---@param module string?  it is this module
---@return live.Server?
local function server_of(source, module)
  local value = module and native.globals.require(module) or is_path(source) and values.at(source)
  if value then return { key = source .. " " .. tostring(value), connect = function() return value end } end
  local commands = native.internal("prompt/live/commands")
  local context = source:match("^k8s%.connect[ (]*[\"']([^\"']+)[\"']%)?$")
  if context then return commands.cluster(context) end
  local kind = kind_of(source:match("^[%w_]*"))
  local name, field = source:match(kind == "hosts" and "^host%[[\"'](.-)[\"']%]%.?(%a*)$" or "^([%w_]+)%.?(%a*)$")
  if not name or kind ~= "host" and kind ~= "hosts" then return nil end
  if field ~= "" then return commands.service(name, field) end
  return { key = source, connect = function() return native.internal("prompt/names/host").all[name] end }
end

--- Names that only a server knows; nil: the callee's owner has no function that lists them.
---@param cursor prompt.Cursor
---@param declarations source.Declarations
---@param fn table
---@param argument string the name of the argument or option
---@param line string
---@return prompt.Completion?
local function complete_from_server(cursor, declarations, fn, argument, line)
  local owner = values.meaning(declarations, cursor.callee:match("^(.*)[.:]"))
  local server = server_of(read_cursor(line).callee:match("^(.*)[.:]") or "?", owner.module)
  if not server then return nil end
  ---@param name string
  ---@return string?
  local function method(name)
    local found = owner.module and declarations:fn(owner.module, name)
      or owner.type and declarations:method(owner.type, name)
    return found and name
  end
  local names, noun = native.internal("prompt/live/names"), fn.name:gsub("^find_", "")
  local typed = cursor.text --[[@as string]]
  if method("kinds") then return offer_live(names.in_cluster(server, noun, argument, typed, line)) end
  if argument == "sql" and method("session") then
    return offer_live(native.internal("prompt/live/sql")(server, typed))
  end
  -- engine:containers() has the names for engine:container("...") and engine:find_container("...").
  if argument == "name" and method(noun .. "s") then return offer_live(names.list(server, noun .. "s"), typed) end
  local lister = argument == "path" and (method("list") or method("children"))
  return lister and offer_live(names.folder(server, lister, typed)) or nil
end

---@param cursor prompt.Cursor
---@param declarations source.Declarations
---@param fn table?
---@param hosts string[]
---@param line string
---@return prompt.Completion
local function complete_string(cursor, declarations, fn, hosts, line)
  local param, record = fn and Declarations.parameter(fn, cursor.argument), cursor.field and record_at(cursor, fn)
  local type = Declarations.required(record and Declarations.field_type(record, cursor.field) or param and param.type)
  if type and type.kind == "enumeration" then return offer(cursor.text, type.choices) end
  return fn and param and complete_from_server(cursor, declarations, fn, cursor.field or param.name, line)
    or cursor.field == "namespace" and offer("", {})
    or offer(ending(cursor.text, "[^,!&]"), hosts)  -- a selection can name several: "db*,!db3,@web"
end

--- The fields of a library, and the services of a host.
---@param cursor prompt.Cursor
---@return string[]?
local function fields_of_name(cursor)
  local owner = cursor.joint == "." and cursor.owner or ""
  local kind = kind_of(owner:match("^[%w_]*"))
  local library = native.internal("prompt/names/library")
  if kind == "library" and is_path(owner) and library.members(owner)[1] then return library.members(owner) end
  local is_host = kind == "host" and owner:find("^[%w_]*$") or kind == "hosts" and owner:find("^host%b[]$")
  return is_host and text.keys(native.internal("prompt/hosts").SERVICES) or nil
end

---@param line string
---@param hosts string[]
---@return prompt.Completion
local function complete_lua(line, hosts)
  local cursor = read_cursor(line)
  local fields = fields_of_name(cursor)
  if fields then return offer(cursor.name, fields) end
  -- The declarations describe the real calls.
  local real_calls = native.internal("prompt/names/real_calls")
  for _, part in ipairs { "callee", "owner" } do
    cursor[part] = cursor[part] and (real_calls.source(cursor[part], kind_of) or cursor[part])
  end
  if cursor.text and cursor.callee == "require" then return complete_name(line) end
  local callee, owner = cursor.callee or "", cursor.owner or ""
  local declarations = Declarations.load(text.append({ callee:match("^[%w_]*"), owner:match("^[%w_]*") },
    tokens.required(callee .. "\n" .. owner)))
  if cursor.joint then return complete_member(cursor, declarations) end
  local fn = values.meaning(declarations, callee).fn
  if cursor.text then return complete_string(cursor, declarations, fn, hosts, line) end
  local record, notes = cursor.expects_field and record_at(cursor, fn), {}
  for _, field in ipairs(record and record.fields or {}) do
    if text.starts(field.name, cursor.name) then notes[field.name] = option_note(field) end
  end
  if next(notes) then return offer(cursor.name, text.keys(notes), notes) end
  if fn and cursor.name == "" then return { typed = "", names = {}, about = about(fn) } end
  return complete_name(line)
end

--- Splits off the hosts of a short command, with the options before and after them.
---@param command prompt.Command
---@param rest string
---@return string? selection  nil: it is still being typed
---@return string rest
local function after_hosts(command, rest)
  local selection
  while true do
    local word, after = rest:match("^%s*(%S+)(%s.*)$")
    local option = (command.options or {})[word]
    if not word or selection and not option then return selection, rest end
    if not option then selection = word:gsub("[\"']", "") end
    rest = type(option) == "string" and after:gsub("^%s*%S*", "") or after
  end
end

local complete

---@param line string
---@param hosts string[]
---@return prompt.Completion
local function complete_command(line, hosts)
  local commands, name, rest = native.internal("prompt/command_list"), line:match("^(%S*)(.*)$")
  if rest == "" then
    local notes = {}
    for _, command in ipairs(commands) do notes[command.name] = command.doc end
    return offer(name, text.keys(notes), notes)
  end
  if name == ":watch" then return complete((rest:gsub("^ +%d[%w.]* ", ""):gsub("^ +", "")), hosts) end
  local command = text.find(commands, name, "name") or {}
  -- After the hosts of :sh and :sql, a dash belongs to the user's line.
  local flag, notes = (name == ":logs" or not rest:find(" [^-]")) and rest:match(" (%-[%a-]*)$"), {}
  for option, value in pairs(command.options or {}) do
    notes[option] = value ~= true and value or ""
  end
  if flag then return offer(flag, text.keys(notes), notes) end
  if not command.takes_hosts then return complete_file(line) end
  local selection, arguments = after_hosts(command, rest)
  local live = native.internal("prompt/live/commands")
  if not selection and arguments ~= "" then
    local clusters = name == ":logs" and live.contexts() or {}
    return offer(ending(arguments, "[^ ,!&]"), text.append(text.append({}, hosts), clusters))
  end
  if selection and name ~= ":triage" and name ~= ":ssh" then
    local found = offer_live(live.complete(name, selection, arguments, line))
    if found.names[1] or requests.is_late or arguments:find("%S") then return found end
  end
  return { typed = "", names = {}, about = name .. " " .. command.usage .. "\n" .. command.doc }
end

---@param line string the text before the cursor
---@param hosts string[] hosts and groups of the inventory
---@return prompt.Completion
function complete(line, hosts)
  local topic = line:match("^help (.*)")
  if topic then
    local found = offer(topic, native.internal("help/names")())
    return found.names[1] and found or complete_name(topic)
  end
  if line:find("^:") then return complete_command(line, hosts) end
  if line:find("^!") then return complete_file(line) end
  local mode = native.internal("prompt/session").mode
  if mode then return offer_live(mode.complete(line)) end
  return complete_lua(line, hosts)
end

---@param line string
---@param hosts string[]
---@return prompt.Completion
return function(line, hosts)
  requests.start_clock()
  return complete(line, hosts)
end
