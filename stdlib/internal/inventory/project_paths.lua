-- The variables in which Ansible gives the paths of a project to templates.
local native = ...

---@type table<string, fun(written: inventory.Written): string>
return {
  ansible_config_file = function(written) return written.project.file end,
  playbook_dir = function(written) return written.project.playbook_dir end,
  inventory_file = function(written) return native.absolute_path(written.file) end,
  inventory_dir = function(written) return (native.absolute_path(written.file):gsub("/[^/]*$", "")) end,
}
