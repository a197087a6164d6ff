-- Functions on tables with named fields. None changes its argument.
local native = ...

local module = native.internal("declare").module("ops.table", "Tables with named fields: keys, merge", {
  example = [[
local tables = require "ops.table"
print(table.concat(tables.keys(tables.merge({ port = 80 }, { workers = 4 })), " "))]],
})

module.fn { "keys",
  params = { { "fields", "table<string, any>", "the table" } },
  returns = "string[]",
  doc = "The names of the fields, sorted, so that a plan, a run and a resume have the same order",
  run = function(fields)
    local keys = {}
    for key in pairs(fields) do keys[#keys + 1] = key end
    table.sort(keys)
    return keys
  end,
}

module.fn { "merge",
  params = { { "defaults", "table<string, any>", "the first table" },
    { "overrides", "table<string, any>", "its fields replace those of the first; nested tables are not merged" } },
  returns = "any",
  doc = "A new table with the fields of both",
  run = function(defaults, overrides)
    local merged = {}
    for key, value in pairs(defaults) do merged[key] = value end
    for key, value in pairs(overrides) do merged[key] = value end
    return merged
  end,
}

return module.seal()
