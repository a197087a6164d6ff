-- Completes a site's copy of a library's module with what the original has, and knows the version that it copied.
local native = ...

local registry = native.internal("library/registry")
local text = native.internal("front/text")

local overrides = {}

--- Where `opshost scripts export` keeps the unedited text of a copy: .NAME.base beside it.
---@param file string
---@return string
function overrides.base_path(file) return (file:gsub("([^/]*)$", ".%1.base", 1)) end

--- A text without what editors and Git add on Windows.
---@param saved string
---@return string
function overrides.normalized(saved) return ((native.decode_text(saved, true).text or saved):gsub("\r\n", "\n")) end

--- The text of the original that the copy began as; nil: unknown.
---@param file string
---@return string?
function overrides.base_of(file)
  local base = native.text_if_exists(overrides.base_path(file))
  return base and overrides.normalized(base)
end

--- False for settings, which are merged over the defaults, and for a file that loads its original.
---@param name string
---@param source string  of the site's file
---@return boolean
function overrides.is_whole_copy(name, source)
  return not registry.section_of(name) and not text.find(native.internal("source/tokens").required(source), name)
end

--- A sentence with the command that migrates a file; nil: that command would leave the file as it is.
---@param file string
---@param name string?  of its module; nil if only the path is known
---@return string?
function overrides.migration_advice(file, name)
  local base, stem = overrides.base_of(file), native.absolute_path(file):gsub("/init%.lua$", ".lua"):gsub("%.lua$", "")
  for start in stem:gmatch(base and "/()" or "%z") do
    local module = stem:sub(start):gsub("/", ".")
    local original = module:find("^[%w_]+%.[%w_.]+$") and registry.original(module)
    if module == name or not name and original then
      local is_current = original and overrides.normalized(original.text) == base
      if is_current or not overrides.is_whole_copy(module, native.text_if_exists(file)) then return nil end
      return ("`opshost scripts migrate %s` moves your edits into the present library")
        :format(native.shell_word(stem:sub(1, start - 2)))
    end
  end
end

--- Exists in a script folder while only some of its files are migrated.
overrides.UNFINISHED = ".unfinished-migration"

--- Begins the block of an edit that `opshost scripts migrate` could not merge.
overrides.CONFLICT = "<<<<<<< your edit of "

--- The message about the first such block. Lua would accept one inside a long string or a comment.
---@param source string
---@param file string
---@return string?
function overrides.conflict_in(source, file)
  local at = ("\n" .. source):find("\n" .. overrides.CONFLICT, 1, true)
  return at and ("%s:%d: this edit was not merged. Make it by hand, and delete its block from <<<<<<< to >>>>>>>")
    :format(native.printable(file), select(2, source:sub(1, at - 1):gsub("\n", "")) + 1)
end

local warned = {}

---@param name string
---@param file string
function overrides.warn_if_outdated(name, file)
  local base, original = overrides.base_of(file), registry.original(name)
  if warned[file] or not base or not original or base == overrides.normalized(original.text) then return end
  warned[file] = true
  native.warn(("the %s %s has changed since %s was copied from it; `opshost scripts diff %s` shows how")
    :format(original.is_built_in and "built-in" or "original", name, file, name))
end

--- An __index that finds the functions of an original. The module runs only when one is needed.
---@param name string
---@return fun(own: table, key: any): any
local function built_in_fields(name)
  local built_in
  return function(_, key)
    -- Scripts such as ark.facts do their work when they run, so they must not run for this.
    local source = registry.read_original(name)
    if type(key) ~= "string" then return nil end
    if not source:find("\nfunction M." .. key .. "(", 1, true) and not source:find("\nM." .. key .. " = ", 1, true) then
      return nil
    end
    built_in = built_in or registry.run_original(name)
    return built_in[key]
  end
end

--- The module of a site's file that replaces the original of `name`.
---@param name string
---@param own any what the file returned
---@return any
function overrides.complete(name, own)
  -- Newer built-in scripts call functions that a copy from an older version cannot have.
  if type(own) == "table" and getmetatable(own) == nil then setmetatable(own, { __index = built_in_fields(name) }) end
  return own
end

return overrides
