-- The variable ansible_managed, from the setting of that name.
local native = ...

local values = native.internal("template/values")
local with_local_reads = native.internal("with_local_reads")

local machine = native.globals.require("local")

---@type table<string, string?>
local outputs = {}

--- Offline tests let a command with the name "ops.template" run, because it describes a file of the procedure.
---@param words string[]
---@return string
local function output_of(words)
  local command = { "sh", "-c", 'exec "$@"', "ops.template", unpack(words) }
  local key = table.concat(command, "\0")
  outputs[key] = outputs[key] or with_local_reads(machine.read, command).stdout:gsub("\n$", "")
  return outputs[key]
end

---@param file string?
---@return string
local function needed(file)
  return file or values.fail("value", "ansible_managed of ansible.cfg needs the template's path; set the option file")
end

---@type table<string, fun(file: string?): string>
local FIELDS = {
  host = function() return output_of { "uname", "-n" } end,
  uid = function(file) return output_of { "stat", "-L", "-c", "%U", needed(file) } end,
  -- Ansible has the task's `src`, which is usually relative to templates/.
  file = function(file) return needed(file):match(".*/templates/(.*)") or needed(file):match("[^/]*$") end,
}

--- Applies Python's str.format, and strftime with the time of the file. The result may be a template.
---@param setting string
---@param file string?  the absolute path of the template
---@return string
return function(setting, file)
  local escaped, fields = setting:gsub("{{", "\1"), {}
  -- A callback of gsub cannot wait for a program.
  for field in escaped:gmatch("{(%w*)}") do
    local read = FIELDS[field]
      or values.fail("value", "ansible_managed of ansible.cfg has {%s}; use {file}, {host} or {uid}", field)
    fields[field] = read(file)
  end
  local result = escaped:gsub("{(%w*)}", fields):gsub("}}", "}"):gsub("\1", "{")
  if not result:find("%", 1, true) then return result end
  return output_of { "env", "LC_ALL=C", "date", "-r", needed(file), "+" .. result }
end
