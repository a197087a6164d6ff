-- This machine as a host with --sudo or ssh_as_user. The module `local` changes the user only for root, and only for
-- commands.
local native = ...

local text = native.internal("front/text")

local FILE_FUNCTIONS = text.words("read_file stat exists list checksum write_file mkdir temp chmod delete edit")

---@param own string  the user of opshost
---@param user string
---@param run function  local.read or local.run
---@return function
local function commands_as(own, user, run)
  return function(command, given)
    local options = {}
    for name, value in pairs(given or {}) do options[name] = value end
    if options.as_user == nil then options.as_user = user end
    local wanted = options.as_user ~= own and options.as_user or nil
    options.as_user = own == "root" and wanted or nil
    if own == "root" or not wanted or type(command) ~= "table" then return run(command, options) end
    local argv = { "sudo", "-n", "-u", wanted }
    argv[#argv + 1] = next(options.env or {}) and "--preserve-env=" .. table.concat(text.keys(options.env), ",") or nil
    return run(text.append(text.append(argv, { "--" }), command), options)
  end
end

---@param user string?
---@return table  the module `local`, or a table like it
return function(user)
  local machine = native.globals.require("local")
  if not user then return machine end
  local own = native.surroundings(true).user
  if user == own then return machine end
  local place = { read = commands_as(own, user, machine.read), run = commands_as(own, user, machine.run) }
  for _, name in ipairs(FILE_FUNCTIONS) do
    place[name] = function()
      text.fail("usage.command", "on this machine only commands can run as %s, and %s cannot; use a command, or start "
        .. "opshost as that user", user, name)
    end
  end
  return setmetatable(place, { __index = machine })
end
