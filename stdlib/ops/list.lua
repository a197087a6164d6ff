-- Functions on lists. None changes its argument.
local native = ...

local module = native.internal("declare").module("ops.list", "Lists: map, filter, contains", {
  example = [[
local list = require "ops.list"
print(table.concat(list.map({ "web1", "web2" }, string.upper), " "))]],
})

local raw_type = native.raw_type

local LIST = { "list", "any[]", "the elements" }

module.fn { "map",
  params = { LIST, { "fn", "function", "called as fn(element); must not return nil" } },
  returns = "any[]",
  doc = "The results of a function for all elements, in order",
  run = function(list, fn)
    local results = {}
    for i, element in ipairs(list) do
      local result = fn(element)
      results[i] = result
      if raw_type(result) == "nil" then
        error(native.new_error("usage.argument", ("ops.list.map: the function returned nil for element %d, which would"
          .. " end the list; use ops.list.filter first"):format(i)), 0)
      end
    end
    return results
  end,
}

module.fn { "filter",
  params = { LIST, { "fn", "function", "called as fn(element)" } },
  returns = "any[]",
  doc = "The elements for which a function returns neither false nor nil, in order",
  run = function(list, fn)
    local kept = {}
    for _, element in ipairs(list) do
      local keeps = fn(element)
      if raw_type(keeps) == "cdata" then native.stop_if_unknown(keeps) end
      if keeps then kept[#kept + 1] = element end
    end
    return kept
  end,
}

module.fn { "contains",
  params = { LIST, { "value", "any", "compared with ==" } },
  returns = "boolean",
  doc = "Check whether a value is among the elements",
  run = function(list, value)
    for _, element in ipairs(list) do
      if element == value then return true end
    end
    return false
  end,
}

return module.seal()
