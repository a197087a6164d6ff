-- The text of `opshost describe`: a procedure's parameters, `uses`, and the steps and questions in its source.
local native = ...

local text = native.internal("front/text")

--- A terminal gets lines that fit, with `more` blanks before all but the first. A pipe gets one line.
---@param line string
---@param indent integer?
---@param more integer?
---@return string
local function fitted(line, indent, more)
  indent, more = indent or 0, more or 2
  local screen = native.screen()
  if screen and indent + text.width(line) > screen.width then
    line = table.concat(text.wrap(line, math.max(screen.width, 40) - indent - more), "\n" .. (" "):rep(indent + more))
  end
  return (" "):rep(indent) .. line .. "\n"
end

---@param params table[]
---@return string
local function parameters(params)
  if #params == 0 then return "no parameters\n" end
  local rows = text.map(params, function(param)
    local rule = param.required and "required"
      or param.default ~= nil and "default " .. native.short_value(param.default)
    return { param.flag, param.choices and table.concat(param.choices, "|") or param.kind, rule or "", param.doc or "" }
  end)
  local columns = { { title = "flag" }, { title = "kind" }, { left = true }, { title = "what" } }
  local shown, screen = native.fitted_table(columns, rows).text, native.screen()
  local too_wide = text.map(text.lines(shown), function(line) return screen and text.width(line) > screen.width end)
  if #too_wide == 0 then return shown end
  return "flags\n" .. table.concat(text.map(rows, function(row)
    local flag = text.join(" ", row[1], row[2], row[3] ~= "" and "(" .. row[3] .. ")")
    return fitted(native.printable(flag), 2) .. fitted(native.printable(row[4]), 6, 0)
  end))
end

--- Adds the modules that are required inside of functions, which loading the procedure has not run.
---@param files { name: string?, text: string }[]
local function add_unloaded(files)
  local known = {}
  for _, file in ipairs(files) do known[file.text] = true end
  for _, file in ipairs(files) do
    for _, name in ipairs(native.internal("source/tokens").required(file.text)) do
      local script = not native.globals.package.loaded[name] and native.find_script(name)
      if script and not known[script.text] and not text.starts(script.file, "stdlib/") then
        files[#files + 1], known[script.text] = { name = script.file, text = script.text }, true
      end
    end
  end
end

---@param about table  of procedure/main.lua
---@param files { name: string?, text: string }[]  the procedure's own file has no name
---@param as_json boolean
---@return string
return function(about, files, as_json)
  local lines, documents = {}, {}
  add_unloaded(files)
  for _, file in ipairs(files) do
    for i, call in ipairs(native.internal("source/named_calls")(file.text)) do
      if i == 1 then lines[#lines + 1] = "in " .. (file.name or "its text") .. "\n" end
      lines[#lines + 1] = fitted(('%s "%s"  (line %d)'):format(call.method, call.pattern or call.name, call.line), 2)
      call.file = file.name
      documents[#documents + 1] = text.json_object(call, { "method", "name", "line", "pattern", "file" })
    end
  end
  if as_json then
    return ('%s,"calls":[%s]}\n'):format(native.json_text(about):sub(1, -2), table.concat(documents, ","))
  end
  local uses = text.map(text.keys(about.uses), function(name) return ("%s (%s)"):format(name, about.uses[name]) end)
  return fitted(about.name .. ": " .. about.summary) .. (about.source and fitted("source: " .. about.source) or "")
    .. "on failure: " .. about.on_failure .. "\n"
    .. fitted("uses " .. (uses[1] and table.concat(uses, ", ") or "nothing"))
    .. parameters(about.params) .. table.concat(lines)
end
