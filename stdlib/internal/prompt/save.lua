-- `:save FILE` at the prompt.
local native = ...

local OWNER_ONLY = tonumber("600", 8)

--- Only a file that this prompt has written is replaced.
---@param name string
---@param session { lines: prompt.Line[], modules: string[], saved: string[], inventory: string? }
---@return string? path nil: nothing was written
return function(name, session)
  if name == "" then return native.say("Name the file: :save FILE\n") end
  local home = name:find("^~/") and os.getenv("HOME")
  local path = home and home .. name:sub(2) or name
  local script = ("-- A session of `opshost repl`. Run it again with: opshost run%s %s%s\n%s"):format(
    native.internal("inventory/sudo_option").words(native.chosen_sudo()),
    session.inventory and "--inventory " .. session.inventory .. " " or "", name,
    native.internal("prompt/script")(session.lines, native.internal("prompt/session").variables, session.modules))
  local replaces = native.internal("front/text").find(session.saved, path) ~= nil
  local failure = not replaces and native.real_path(path) and "it exists already"
    or native.put_file(path, script, OWNER_ONLY, replaces)
  native.say(failure and ("Nothing was written to %s: %s\n"):format(path, failure) or "Written to " .. path .. "\n")
  return not failure and path or nil
end
