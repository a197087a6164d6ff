-- `:save [--changes] FILE` at the prompt.
local native = ...

local OWNER_ONLY = tonumber("600", 8)

---@class prompt.Session
---@field lines prompt.Line[]
---@field changing integer[]  the numbers of the lines that have sent a change
---@field modules string[]
---@field saved string[]  the files that it has written
---@field inventory string?

--- Only a file that this prompt has written is replaced.
---@param argument string  the file, after "--changes" if only those are wanted
---@param session prompt.Session
---@return string? path nil: nothing was written
return function(argument, session)
  local name, only_changes = argument:gsub("^%-%-changes%f[%s%z]%s*", "")
  if name == "" then return native.say("Name the file: :save [--changes] FILE\n") end
  local variables = native.internal("prompt/session").variables
  for _, number in ipairs(session.changing) do session.lines[number].is_change = true end
  for _, line in ipairs(session.lines) do
    if line.is_shell then line.is_change = not native.internal("prompt/commands/sh/only_reads")(line.text) end
    line.may_be_half_done = line.failed and line.is_change
      and (only_changes > 0 or line.is_shell or (line.shell_line or "") ~= "")
  end
  if only_changes > 0 and not native.internal("prompt/repair_lines")(session.lines, variables) then
    return native.say("Nothing was written: this session has made no change\n")
  end
  local home = name:find("^~/") and os.getenv("HOME")
  local path = home and home .. name:sub(2) or name
  local script = ("-- A session of `opshost repl`. Run it again with: opshost run%s %s%s\n%s"):format(
    native.internal("inventory/sudo_option").words(native.chosen_sudo()),
    session.inventory and "--inventory " .. session.inventory .. " " or "", name,
    native.internal("prompt/script")(session.lines, variables, session.modules))
  local replaces = native.internal("front/text").find(session.saved, path) ~= nil
  local failure = not replaces and native.real_path(path) and "it exists already"
    or native.put_file(path, script, OWNER_ONLY, replaces)
  native.say(failure and ("Nothing was written to %s: %s\n"):format(path, failure) or "Written to " .. path .. "\n")
  if not failure and script:find(native.internal("prompt/stale_values").HEADING, 1, true) then
    native.say("It has values that will be out of date, such as a process id. Comments mark them.\n")
  end
  if not failure and script:find(native.internal("prompt/stop_line"), 1, true) then
    native.say("It stops at a change that has failed or could not be saved. Edit it before you run it.\n")
  end
  return not failure and path or nil
end
