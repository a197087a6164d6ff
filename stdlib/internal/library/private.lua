-- The private modules of a library: LIBRARY.internal.NAME.
--
-- Exports of 0.5.0 to 0.7.0 have copies of them, named LIBRARY.internal.copy_VERSION.NAME. Only the exported files
-- require these names, so the copies are ordinary modules.
local native = ...

local overrides = native.internal("library/overrides")
local registry = native.internal("library/registry")

local private = {}

---@param name string
---@return boolean
function private.is_exported_copy(name) return name:find("^[^.]+%.internal%.copy_%x+%.") ~= nil end

--- A module's name or source, with the names of the originals in place of those of their copies.
---@param source string
---@return string
function private.without_copies(source) return (source:gsub("(%.internal%.)copy_%x+%.", "%1")) end

--- True also for a copy. A directory internal/ outside of a library has no special meaning.
---@param name string
---@return boolean
function private.is_private(name)
  local library = name:match("^([^./]+)%.internal%.")
  return library ~= nil and (private.is_exported_copy(name) or registry.locate(library) ~= nil)
end

local warned = {}

--- Warns once for each directory of copies, because an upgrade may change many of them.
---@param name string  of a copy
---@param file string
function private.warn_if_outdated(name, file)
  local directory = name:match("^[^.]+%.internal%.[^.]+")
  local base, original = overrides.base_of(file), registry.original(private.without_copies(name))
  if warned[directory] or not base or original and base == overrides.normalized(original.text) then return end
  warned[directory] = true
  native.warn(("%s is an exported copy of a private module that has changed or moved since, so it lacks later fixes."
    .. " %s"):format(native.printable(file), overrides.migration_advice(file, name) or "Export its users again"))
end

return private
