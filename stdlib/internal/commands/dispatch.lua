-- Calls the function of a command with its arguments, and with its options by name.
local native = ...

--- For all commands: writes a file that does not exist yet, and creates its folders.
---@param path string
---@param content string
function native.create_file(path, content)
  local folder = path:match("^(.+)/")
  local existed = native.real_path(path)
  local failure = folder and native.make_folders(folder) or native.put_file(path, content, tonumber("666", 8), false)
  if not failure then return end
  local fail = native.internal("front/text").fail
  if existed then fail("script.exists", "%s exists already; it was left as it is", path) end
  fail("script.not_writable", "cannot write %s: %s", path, failure)
end

---@param name string "--as-user"
---@return string key "as_user"
local function key_of(name)
  return (name:sub(3):gsub("%-", "_"))
end

---@param request { name: string, arguments: string[], options: table[], usage: string } each option is {name, value}
---@return integer exit_code
return function(request)
  local options = {}
  for _, command in ipairs(native.internal("commands/declared")) do
    for _, option in ipairs(command.name == request.name and command.options or {}) do
      if option.repeated then options[key_of(option.name)] = {} end
    end
  end
  for _, given in ipairs(request.options) do
    local key = key_of(given[1])
    if type(options[key]) == "table" then
      table.insert(options[key], given[2])
    else
      options[key] = given[2]
    end
  end
  return native.internal("commands/" .. request.name)(request.arguments, options, request.usage) or 0
end
