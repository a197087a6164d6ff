-- What Tab offers at the prompt: names, methods, options of a call, hosts of the inventory, names from a server.
local native = ...

local Declarations = native.internal("source/declarations")
local read_cursor = native.internal("prompt/cursor")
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
    if fn.replaced_by or fn.hidden then is_hidden[fn.name] = true else notes[fn.name] = fn.doc or "" end
  end
  for _, field in ipairs(cursor.joint == "." and owner.type and owner.type.fields or {}) do
    if not field.replaced_by then notes[field.name] = field.doc or "" end
  end
  for _, name in ipairs(is_path(cursor.owner) and values.fields(cursor.owner, cursor.name) or {}) do
    if not is_hidden[name] then notes[name] = notes[name] or "" end
  end
  local found = offer(cursor.name, text.keys(notes), notes)
  local fn = #found.names == 1 and not is_hidden[cursor.name] and Declarations.named(functions, cursor.name)
  found.about = fn and about(fn) or nil
  return found
end

--- Names that only a server knows; nil: the callee's owner has no function that lists them.
---@param cursor prompt.Cursor
---@param declarations source.Declarations
---@param fn table
---@param argument string the name of the argument or option
---@return prompt.Completion?
local function complete_from_server(cursor, declarations, fn, argument)
  local source = cursor.callee:match("^(.*)[.:]") or cursor.callee
  local owner = values.meaning(declarations, source)
  local path = owner.module or source
  -- engine:containers() has the names for engine:container("...") and engine:find_container("...").
  local listers = ({ name = { kind = "list", fn.name:gsub("^find_", "") .. "s" }, sql = { kind = "tables", "query" },
    path = { kind = "folder", "list", "children" } })[argument]
  for _, name in ipairs(is_path(path) and listers or {}) do
    if owner.module and declarations:fn(owner.module, name) or owner.type and declarations:method(owner.type, name) then
      local names, typed = native.internal("prompt/live_names")(listers.kind, owner.module or values.at(path), name,
        cursor.text)
      return offer(typed, names)
    end
  end
end

---@param cursor prompt.Cursor
---@param declarations source.Declarations
---@param fn table?
---@param hosts string[]
---@return prompt.Completion
local function complete_string(cursor, declarations, fn, hosts)
  local param, record = fn and Declarations.parameter(fn, cursor.argument), cursor.field and record_at(cursor, fn)
  local type = Declarations.required(record and Declarations.field_type(record, cursor.field) or param and param.type)
  if type and type.kind == "enumeration" then return offer(cursor.text, type.choices) end
  return fn and param and complete_from_server(cursor, declarations, fn, cursor.field or param.name)
    or offer(ending(cursor.text, "[^,!&]"), hosts)  -- a selection can name several: "db*,!db3,@web"
end

---@param name string
---@return string? kind as names.kind; nil also if the user has a variable of this name
local function kind_of(name) return values.at(name) == nil and variables.kind(name) or nil end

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
  if cursor.text then return complete_string(cursor, declarations, fn, hosts) end
  local record, notes = cursor.expects_field and record_at(cursor, fn), {}
  for _, field in ipairs(record and record.fields or {}) do
    if not field.replaced_by and text.starts(field.name, cursor.name) then notes[field.name] = option_note(field) end
  end
  if next(notes) then return offer(cursor.name, text.keys(notes), notes) end
  if fn and cursor.name == "" then return { typed = "", names = {}, about = about(fn) } end
  return complete_name(line)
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
    if value ~= true then rest = rest:gsub(" " .. option:gsub("%-", "%%-") .. " +%S+ ", " ") end
  end
  if flag then return offer(flag, text.keys(notes), notes) end
  if not command.takes_hosts then return complete_file(line) end
  local arguments = rest:gsub(" %-[utn] +%S+", ""):gsub(" %-%-?%a+", "")
  if arguments:find("^ +%S*$") then return offer(ending(arguments, "[^ ,!&]"), hosts) end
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
  return native.internal("prompt/sql/mode").hosts() and offer("", {}) or complete_lua(line, hosts)
end

return complete
