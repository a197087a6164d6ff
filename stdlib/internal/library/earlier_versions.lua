-- Which built-in procedures keep api = 1 in a run.
local native = ...

local text = native.internal("front/text")

local earlier_versions = {}

local ALWAYS_API_2 = { "mysql_ha.backup", "mysql_ha.recover", "mysql_ha.restore_test" }

--- True if a run that version 0.6.0 has begun had api = 1 in this built-in procedure.
---@param procedure string
---@return boolean
function earlier_versions.had_api_1(procedure) return not text.find(ALWAYS_API_2, procedure) end

--- The options that the built-in steps need with api = 2. Version 0.6.0 has none of them.
local OF_API_2 = { "trust_done = true", "recheck = false", " api = 1," }

---@param source string
---@return boolean
local function has_options_of_api_2(source)
  return text.map(OF_API_2, function(option) return source:find(option, 1, true) end)[1] ~= nil
end

--- True for a site's file that has the steps of a built-in module, but not their options for api = 2.
---@param file { path: string, relative: string }
---@return boolean
local function is_older_copy(file)
  local original = native.built_in_text((file.relative:gsub("/copy_%x+/", "/")))
  if not original or not has_options_of_api_2(original) then return false end
  local copy = native.text_if_exists(file.path) or ""
  local has_steps = copy:find(":step%(") or copy:find(":wait%(") or copy:find(":require%(")
  -- A procedure names its own version.
  return has_steps ~= nil and not copy:find("procedure.define", 1, true) and not has_options_of_api_2(copy)
end

---@type string[]?  the first part of their paths
local with_older_copies

--- True if the site replaces a module of this procedure's library, or a shared one, by a copy of version 0.6.0 or
--- older. With api = 2 a resume would repeat the changes of its steps.
---@param procedure string
---@return boolean
function earlier_versions.has_older_copy(procedure)
  with_older_copies = with_older_copies or text.map(native.script_folder_files(), function(file)
    return is_older_copy(file) and file.relative:match("^[^/]*")
  end)
  return (text.find(with_older_copies, procedure:match("^[^.]*")) or text.find(with_older_copies, "shared")) ~= nil
end

return earlier_versions
