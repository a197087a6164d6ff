-- The lower half of `ops.inventory`: its errors, and reading files. chosen.lua builds on it, and ops/inventory.lua adds
-- the functions that need chosen.lua.
local native = ...

local declare = native.internal("declare")
local refused_variables = native.internal("inventory/refused_variables")
local with_local_reads = native.internal("with_local_reads")

local module = declare.module("ops.inventory", "Hosts and groups of a site, from YAML and INI files")

module.error("inventory.not_chosen", "a script needs the hosts of an inventory, but none was given",
  "run it with --inventory FILE")
module.error("inventory.not_trusted", "the inventory is world-writable, so anybody could redirect connections",
  "chmod o-w the file")
module.error("inventory.refused", "a change would reach a host outside of --limit, or a call would reach another "
  .. "server than the inventory means", "correct --limit or the inventory, as the message says")
module.error("inventory.script", "an inventory script failed, timed out or printed no JSON",
  "run the script by hand and repair it")
module.error("inventory.plugin", "a source of an Ansible project needs an inventory plugin, which only Ansible can run",
  "export the hosts with the command in the message; see `opshost help ansible-projects`")
module.error("inventory.vault", "a file or value of ansible-vault cannot be decrypted",
  "try the password file with `ansible-vault view`")

module.record("LoadOptions", "How to read an inventory file", {
  { "format", '"auto"|"yaml"|"ini"', "\"auto\": by the file's extension, then by its first line", default = "auto" },
})

module.LOAD_RAISES = {
  "inventory.not_trusted", "inventory.syntax", "inventory.circle", "inventory.unknown_group", "inventory.value",
  "inventory.encrypted", "data.syntax", "data.duplicate_key", "data.limit", "local.not_found", "local.permission",
  "local.wrong_type", "local.system", "local.too_large", "inventory.script", "inventory.vault", "inventory.plugin",
}

---@param path string
---@param options { format: string }
---@return table Inventory
local function load(path, options)
  return with_local_reads(native.internal("inventory/sources").load, path, options.format)
end

refused_variables.guard(native.methods("ops.inventory", "Inventory"))

module.fn { "load",
  params = { { "path", "string", "a file, a directory or an executable script; or several, separated by commas" },
    { "options", "LoadOptions?", "its format" } },
  returns = "Inventory",
  waits = true,
  timeout = "60s",
  touches = "this machine",
  raises = module.LOAD_RAISES,
  doc = "Read an inventory, and the files of group_vars/ and host_vars/ beside it",
  run = load,
}

return module
