-- A selector whose value is nil, as in `pods { labels = service.spec.selector }`, selects everything. A report may mean
-- that, so the list is returned. But the script can no longer change anything with that module.
local native = ...

local raw_next, raw_pcall = native.raw_next, native.pcall

local nil_selectors = {}

--- True for `{ name = nil }`, and false for `{}`. The table has a slot for each key that was written, and `next` raises
--- for any other key.
---@param options table
---@param name string
---@return boolean
local function is_written_as_nil(options, name)
  return rawget(options, name) == nil and raw_pcall(raw_next, options, name)
end

--- Wraps methods whose last argument is a table of options.
---@param module string
---@param type_name string
---@param names string[]  of the methods
---@param selectors string[]  the options that select objects
function nil_selectors.guard(module, type_name, names, selectors)
  local methods = native.methods(module, type_name)
  for _, name in ipairs(names) do
    local method = methods[name]
    methods[name] = function(...)
      local options = select("#", ...) > 1 and select(-1, ...)
      for _, selector in ipairs(native.raw_type(options) == "table" and selectors or {}) do
        if is_written_as_nil(options, selector) then
          native.refuse_changes(module, ("`%s` of %s:%s at %s was nil, which selects everything. Check where its value "
            .. "comes from, or set the option only if it has a value"):format(selector, type_name, name,
            native.position()))
        end
      end
      return method(...)
    end
  end
end

return nil_selectors
