-- As whom commands run on a host of an inventory, and by which method: ssh_as_user, and Ansible's become variables.
local native = ...

local inventory_host = native.internal("inventory/connect_options")
local switch_method = native.internal("ssh/switch_method")
local text = native.internal("front/text")

local become = {}

local BOOLEANS = { y = true, yes = true, on = true, t = true, ["true"] = true, ["1"] = true,
  n = false, no = false, off = false, f = false, ["false"] = false, ["0"] = false }
local METHODS = { "sudo", "su", "doas" }

---@param host table
---@param name string
---@return any  nil also for YAML's null
local function value_of(host, name)
  local value = inventory_host.value_of(host, name)
  if type(value) ~= "userdata" or native.reveal(value) then return native.reveal(value) or value end
end

---@param host table
---@param name string
---@param problem string
---@return string
local function problem_text(host, name, problem)
  return ("%s of the host %s is %s: %s"):format(name, native.describe(host.name),
    native.describe(value_of(host, name)), problem)
end

---@param host table
---@param message string
local function refuse(host, message) error(native.new_error("inventory.value", message, { target = host.name }), 0) end

---@param value any
---@return boolean?  nil: it is no boolean
local function boolean_of(value) return BOOLEANS[tostring(value):lower():match("^%s*(.-)%s*$")] end

---@param host table
---@param name string
---@return string
local function user_in(host, name)
  local user = value_of(host, name)
  if type(user) ~= "string" or not user:find("^[^%c-]%C*$") then
    refuse(host, problem_text(host, name, "write the name of a user"))
  end
  return user
end

--- The method as Ansible names it, without its collection.
---@param host table
---@return string
local function ansible_method(host)
  return (tostring(value_of(host, "ansible_become_method") or "sudo"):gsub("^%l+%.%l+%.", ""))
end

--- The variable that has a setting. As in Ansible, ansible_sudo_user wins over ansible_become_user.
---@param host table
---@param setting "user"|"exe"|"flags"
---@return string?
local function variable_of(host, setting)
  for _, name in ipairs { ("ansible_%s_%s"):format(ansible_method(host), setting), "ansible_become_" .. setting } do
    if value_of(host, name) ~= nil then return name end
  end
end

---@param host table
---@param options table  of ssh.connect
---@return boolean
function become.follows_ansible(host, options) return options.follow_become or rawget(host, "project") ~= nil end

--- The inventory's default for `as_user`.
---@param host table
---@param options table  of ssh.connect
---@return string?  nil: the login
function become.user(host, options)
  local own = value_of(host, "ssh_as_user")
  if own ~= nil then
    -- "0" could be meant as root's id, and "t" is a user's name.
    local is_on = boolean_of(#tostring(own) > 1 and own)
    if own == "" or is_on == false and #tostring(own) > 1 then return nil end
    return is_on and "root" or user_in(host, "ssh_as_user")
  end
  local given = become.follows_ansible(host, options) and value_of(host, "ansible_become") or false
  if boolean_of(given) == nil then refuse(host, problem_text(host, "ansible_become", "write true or false")) end
  if not boolean_of(given) then return nil end
  local name = variable_of(host, "user")
  return name and value_of(host, name) ~= "" and user_in(host, name) or "root"
end

--- Why a change as the login is refused: Ansible would make it as another user.
---@param host table
---@param options table  of ssh.connect
---@return string?
function become.ignored(host, options)
  if become.follows_ansible(host, options) or value_of(host, "ssh_as_user") ~= nil then return nil end
  local skipped = (rawget(host, "refused") or {}).ansible_become
  local user = rawget(host.vars, "ansible_become_user") or "root"
  if not (skipped or boolean_of(rawget(host.vars, "ansible_become")))
    or user == (options.user or rawget(host, "user")) then
    return nil
  end
  return ("this change would run as the login, but %s; or name the user with --sudo, as_user of ssh.connect, or"
    .. " the variable ssh_as_user, where false means the login"):format(skipped and skipped.message
    or ("ansible_become of %s is true; use -i ansible.cfg"):format(host.name))
end

---@param host table
---@param method string
---@return string? method
---@return string? problem
local function with_program_and_flags(host, method)
  local exe, flags = variable_of(host, "exe"), variable_of(host, "flags")
  local program = exe and tostring(value_of(host, exe)) or ""
  if program == "" then program = method end
  local whole, problem = switch_method.read(program)
  if not whole then return nil, problem_text(host, exe --[[@as string]], problem --[[@as string]]) end
  if method ~= "sudo" and not (" " .. whole .. " "):find("[ /]" .. method .. " ") then
    return nil, problem_text(host, exe --[[@as string]], "the method needs a program with the name " .. method)
  end
  local has_su = (" " .. whole .. " "):find("[ /]su ") ~= nil
  -- -H is Ansible's default. Outside a project it would give triage a second login beside the host's other handles.
  local sets_home = method == "sudo" and not has_su and rawget(host, "project") ~= nil
  if not flags then return sets_home and whole .. " -H" or whole end
  whole, problem = switch_method.read(whole .. " " .. tostring(value_of(host, flags)))
  return whole, problem and problem_text(host, flags, problem)
end

local warned_of = {}

--- The inventory's `as_user_method`. What cannot be followed is only a warning, unless Ansible would use it for each
--- command: a call may need no other user, and sudo may work too.
---@param host table
---@param options table  of ssh.connect
---@param is_used boolean  the connection has a default user
---@return string?  nil: sudo
function become.method(host, options, is_used)
  local own = value_of(host, "ssh_as_user_method")
  if own ~= nil then
    local method, problem = switch_method.read(tostring(own))
    return method or refuse(host, problem_text(host, "ssh_as_user_method", problem --[[@as string]]))
  end
  local follows = become.follows_ansible(host, options)
  local name = tostring(rawget(host.vars, "ansible_become_method") or "sudo")
  local method = follows and ansible_method(host) or name:gsub("^%l+%.%l+%.", "")
  local is_known = text.find(METHODS, method) ~= nil
  local plain = is_known and method ~= "sudo" and method or nil
  local problem = ("ansible_become_method of the host %s is %s, which is not supported"):format(
    native.describe(host.name), native.describe(follows and method or name))
  if is_known then
    if not follows then return plain end
    local whole, why = with_program_and_flags(host, method)
    if whole then return whole ~= "sudo" and whole or nil end
    problem = why --[[@as string]]
  end
  local advice = "; set ssh_as_user_method to sudo, su or doas"
  if follows and is_used then refuse(host, problem .. advice) end
  local kind = problem:gsub(' of the host ".-" ', "", 1)
  if not warned_of[kind] then native.warn(("%s, so as_user uses %s%s"):format(problem, plain or "sudo", advice)) end
  warned_of[kind] = true
  return plain
end

--- The variables that may have the password, by priority.
---@param host table
---@param options table  of ssh.connect
---@return string[]
function become.password_variables(host, options)
  if not become.follows_ansible(host, options) then return native.internal("inventory/sudo_passwords").VARIABLES end
  return { ("ansible_%s_pass"):format(ansible_method(host)), "ansible_become_pass", "ansible_become_password" }
end

return become
