-- Completes a site's copy of a built-in module with what the built-in one has, and knows the version that it copied.
local native = ...

local overrides = {}

--- Where `opshost scripts export` keeps the unedited text of a copy: .NAME.base beside it.
---@param file string
---@return string
function overrides.base_path(file) return (file:gsub("([^/]*)$", ".%1.base", 1)) end

--- A text without what editors and Git add on Windows.
---@param text string
---@return string
function overrides.normalized(text) return (text:gsub("^\239\187\191", ""):gsub("\r\n", "\n")) end

--- The built-in text that the copy began as; nil: unknown.
---@param file string
---@return string?
function overrides.base_of(file)
  local text = native.text_if_exists(overrides.base_path(file))
  return text and overrides.normalized(text)
end

local warned = {}

---@param name string
---@param file string
function overrides.warn_if_outdated(name, file)
  local base, built_in = overrides.base_of(file), native.find_script(name, true)
  if warned[file] or not base or not built_in or base == built_in.text then return end
  warned[file] = true
  native.warn(("the built-in %s has changed since %s was copied from it; `opshost scripts diff %s` shows how")
    :format(name, file, name))
end

--- An __index that finds the functions of a built-in module. The module runs only when one is needed.
---@param name string
---@return fun(own: table, key: any): any
local function built_in_fields(name)
  local built_in
  return function(_, key)
    -- Scripts such as ark.facts do their work when they run, so they must not run for this.
    local source = select(2, native.find_built_in(name))
    if type(key) ~= "string" then return nil end
    if not source:find("\nfunction M." .. key .. "(", 1, true) and not source:find("\nM." .. key .. " = ", 1, true) then
      return nil
    end
    built_in = built_in or native.run_built_in(name)
    return built_in[key]
  end
end

--- The module of a site's file that replaces the built-in script `name`.
---@param name string
---@param own any what the file returned
---@return any
function overrides.complete(name, own)
  -- Newer built-in scripts call functions that a copy from an older version cannot have.
  if type(own) == "table" and getmetatable(own) == nil then setmetatable(own, { __index = built_in_fields(name) }) end
  return own
end

return overrides
