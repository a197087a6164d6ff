-- The text of `opshost describe`: a procedure's parameters, `uses`, and the steps and questions in its source.
local native = ...

local parameters = native.internal("front/parameters")
local text = native.internal("front/text")

local fitted = parameters.fitted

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
    .. parameters.text(about.params) .. table.concat(lines)
end
