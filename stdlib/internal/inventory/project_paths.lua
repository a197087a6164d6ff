-- The variables in which Ansible gives the paths of a project to templates.
local native = ...

--- Ansible gives the Python that runs it. That is unknown if Ansible is missing, or is started by a wrapper.
---@return string
local function playbook_python()
  local files = native.internal("inventory/files")
  for directory in (native.globals.os.getenv("PATH") or ""):gmatch("[^:]+") do
    local program = files.text(directory .. "/ansible-playbook")
    local python = program and program:match("^#! *(/%S*/python[%d.]*)%s")
    if python then return python end
    if program then break end
  end
  return native.internal("template/values").fail("value",
    "ansible_playbook_python is unknown, because ansible-playbook is not a Python script in PATH")
end

---@type table<string, fun(written: inventory.Written): string>
return {
  ansible_config_file = function(written) return written.project.file end,
  ansible_playbook_python = playbook_python,
  playbook_dir = function(written) return written.project.playbook_dir end,
  inventory_file = function(written) return native.absolute_path(written.file) end,
  inventory_dir = function(written) return (native.absolute_path(written.file):gsub("/[^/]*$", "")) end,
}
