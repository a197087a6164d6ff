-- The names of private modules, LIBRARY.internal.NAME, and of their copies, LIBRARY.internal.copy_VERSION.NAME.
--
-- A copy has a name of its own, and `scripts export` writes that name into the exported file. So the library never
-- loads a copy, copies of several versions coexist, and resumes, plans, bundles and fleets see ordinary modules.
local native = ...

local overrides = native.internal("library/overrides")
local registry = native.internal("library/registry")

--- A string that names a private module, or begins a computed name.
---@class library.PrivateName
---@field name string  as it is written
---@field module string  the name without copy_VERSION
---@field is_copy boolean
---@field is_prefix boolean  the script completes the name at run time
---@field at integer  the first byte of `name` in the source

local private = {}

---@param name string
---@return string  the name of the original, if `name` is that of a copy
function private.original_name(name)
  return (name:gsub("^([^.]+%.internal%.)copy_%x%x%x%x%x%x%x%x%.", "%1"))
end

---@param module string
---@param version string  8 hexadecimal digits
---@return string
function private.copy_name(module, version) return (module:gsub("%.internal%.", "%0copy_" .. version .. ".", 1)) end

--- True also for a copy. A directory internal/ outside of a library has no special meaning.
---@param name string
---@return boolean
function private.is_private(name)
  local library = name:match("^([^./]+)%.internal%.")
  if not library then return false end
  -- shared/ has no library.lua.
  return private.original_name(name) ~= name or registry.locate(library) ~= nil or native.find_script(name, true) ~= nil
end

--- All strings count, not only the arguments of `require`: a script may pass a name to a function that loads it later.
---@param source string
---@return library.PrivateName[]
function private.names_in(source)
  local found = {}
  for _, token in ipairs(source:find(".internal.", 1, true) and native.internal("source/tokens").list(source) or {}) do
    local name = token.kind == "string" and token.text:match("^[%w_-]+%.internal%.[%w_.-]*") or ""
    local rest = token.text:sub(#name + 1)
    local at = name ~= "" and (rest == "" or rest:find("^%%")) and source:find(name, token.at, true)
    if at and at < token.last then
      local module = private.original_name(name)
      found[#found + 1] = { name = name, module = module, is_copy = module ~= name, at = at,
        is_prefix = rest ~= "" or name:find("%.$") ~= nil or source:find("^%s*%.%.", token.last + 1) ~= nil }
    end
  end
  return found
end

--- The modules among `modules` that a string may name, sorted.
---@param name string
---@param is_prefix boolean
---@param modules table<string, any>
---@return string[]
function private.matches(name, is_prefix, modules)
  if not is_prefix then return { modules[name] and name or nil } end
  local found = {}
  for module in pairs(modules) do found[#found + 1] = module:sub(1, #name) == name and module or nil end
  table.sort(found)
  return found
end

---@param source string
---@param new_name fun(one: library.PrivateName): string
---@return string
function private.renamed(source, new_name)
  local parts, from = {}, 1
  for _, one in ipairs(private.names_in(source)) do
    parts[#parts + 1], from = source:sub(from, one.at - 1) .. new_name(one), one.at + #one.name
  end
  return table.concat(parts) .. source:sub(from)
end

--- The text with the names of the originals, to compare it with an original.
---@param source string
---@return string
function private.without_copies(source) return private.renamed(source, function(one) return one.module end) end

local warned = {}

--- Warns once for each directory of copies, because an upgrade may change many of them.
---@param name string  of a copy
---@param file string
function private.warn_if_outdated(name, file)
  local module, directory = private.original_name(name), name:match("^[^.]+%.internal%.[^.]+")
  local base, original = overrides.base_of(file), registry.original(module)
  if warned[directory] or not base or original and base == overrides.normalized(original.text) then return end
  warned[directory] = true
  native.warn(("the private module %s has changed since %s was copied from it. Your exported files still use the copy;"
    .. " `opshost scripts diff` shows the changes"):format(module, native.printable(file)))
end

return private
