-- --sudo and --sudo-user. After the name of a procedure they are read only once its file is loaded, because a parameter
-- of the same name wins.
local native = ...

local sudo_option = {}

local has_answered, first_answer = false, nil

--- The user for a connection that names none.
---@return string?
function sudo_option.user()
  if not has_answered then has_answered, first_answer = true, native.chosen_sudo() end
  return native.chosen_sudo()
end

--- Raises if a connection was made before the option was read: it would run as another user than in a resume.
function sudo_option.check_in_time()
  if not has_answered or first_answer == native.chosen_sudo() then return end
  error(native.new_error("usage.option", "the file of the procedure connects to a host while it is loaded, so --sudo "
    .. "and --sudo-user have no effect after its name; put them before the name"), 0)
end

--- The option as words of a command line, each after a blank.
---@param user string?
---@return string
function sudo_option.words(user)
  return not user and "" or user == "root" and " --sudo" or " --sudo-user " .. native.shell_word(user)
end

return sudo_option
