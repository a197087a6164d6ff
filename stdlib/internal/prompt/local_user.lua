-- This machine as a host with --sudo or ssh_as_user. The module `local` changes the user only for root, and only for
-- commands.
local native = ...

local file_effects = native.internal("file_effects")
local text = native.internal("front/text")

local FILE_FUNCTIONS = text.append({ "list", "temp" }, text.keys(file_effects.of_owner("local")))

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
    if own == "root" or not wanted then return run(command, options) end
    if type(command) ~= "table" then
      text.fail("usage.command", 'on this machine only a list of words can run as %s; write { "sh", "-c", LINE }',
        wanted)
    end
    local argv = { "sudo", "-n", "-u", wanted }
    argv[#argv + 1] = next(options.env or {}) and "--preserve-env=" .. table.concat(text.keys(options.env), ",") or nil
    return run(text.append(text.append(argv, { "--" }), command), options)
  end
end

---@param user string  not the user of opshost
---@return table  like the module `local`
return function(user)
  local machine, own = native.globals.require("local"), native.surroundings(true).user
  local place = { read = commands_as(own, user, machine.read), run = commands_as(own, user, machine.run) }
  for _, name in ipairs(FILE_FUNCTIONS) do
    place[name] = place[name] or function()
      text.fail("usage.command", "on this machine only commands can run as %s, and %s cannot; use a command, or start "
        .. "opshost as that user", user, name)
    end
  end
  return setmetatable(place, { __index = machine })
end
