-- The Lua part of `ops.inventory`: reads files.
local native = ...

local declare = native.internal("declare")
local with_local_reads = native.internal("with_local_reads")
local refused_variables = native.internal("inventory/refused_variables")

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

local LOAD_RAISES = {
  "inventory.not_trusted", "inventory.syntax", "inventory.circle", "inventory.unknown_group", "inventory.value",
  "inventory.encrypted", "data.syntax", "data.duplicate_key", "data.limit", "local.not_found", "local.permission",
  "local.wrong_type", "local.system", "local.too_large", "inventory.script", "inventory.vault", "inventory.plugin",
}
local HOSTS_RAISES = { "inventory.not_chosen", "inventory.limit", "inventory.unknown_host", "inventory.template",
  unpack(LOAD_RAISES) }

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
  raises = LOAD_RAISES,
  doc = "Read an inventory, and the files of group_vars/ and host_vars/ beside it",
  run = load,
}

module.fn { "hosts",
  params = { { "selection", "string?", "only these, in the syntax of --limit: \"@web,!web3\"" } },
  returns = "any",
  returns_doc = "a list of InventoryHost",
  waits = true,
  timeout = "60s",
  touches = "this machine",
  raises = HOSTS_RAISES,
  doc = "The hosts of `--inventory FILE`, restricted by `--limit HOSTS`. A name in `selection` also gives a host "
    .. "outside of the limit. A procedure records them in its journal, so a resume uses the same hosts",
  run = function(selection)
    if selection then return native.returned_list(native.internal("inventory/selection").hosts(selection)) end
    return native.returned_list(native.internal("inventory/chosen").hosts())
  end,
}

module.fn { "host",
  params = { { "name", "string", "its name in the inventory" } },
  returns = "any",
  returns_doc = "an InventoryHost, with `address`, `groups` and `vars`",
  waits = true,
  timeout = "60s",
  touches = "this machine",
  raises = HOSTS_RAISES,
  doc = "One host of `--inventory FILE`, also outside of `--limit`",
  run = function(name) return native.internal("inventory/selection").host(name) end,
}

module.fn { "limit",
  params = {},
  returns = "string?",
  returns_doc = "nil if none was given",
  doc = "The value of `--limit`. A procedure that must reach all hosts of a group can refuse it",
  example = [[
local limit = require("ops.inventory").limit()
print(limit and "only " .. limit or "all hosts")  --> all hosts]],
  run = function() return native.chosen_limit() end,
}

module.fn { "arguments",
  params = {},
  returns = "string[]",
  returns_doc = '`{"-i", FILE}`; empty without an inventory, and if a command finds it without an option',
  doc = "The options that give another opshost command the same inventory. Put them into a command that a script "
    .. "suggests, because a host's name may also exist in another site",
  run = function()
    local file, project, default = native.chosen_inventory(), native.project, os.getenv("OPSHOST_INVENTORY")
    if (default or "") == "" then default = project and not project.is_named and project.inventory or nil end
    return file and file ~= default and { "-i", file } or {}
  end,
}

module.fn { "raw",
  params = { { "text", "string", "a text with `{{ ... }}` or `{% ... %}`" } },
  returns = "string",
  returns_doc = "the same text",
  doc = "Allow changes to contain the Ansible templates in this text. Otherwise a change with a template from a"
    .. " variable is refused",
  run = function(text)
    native.internal("inventory/ansible_templates").allow(text)
    return text
  end,
}

return module.seal()
