-- The functions of `ops.inventory` for the hosts of --inventory. inventory/module.lua declares those that read files.
local native = ...

local module = native.internal("inventory/module")

local HOSTS_RAISES = { "inventory.not_chosen", "inventory.limit", "inventory.unknown_host", "inventory.template",
  unpack(module.LOAD_RAISES) }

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
