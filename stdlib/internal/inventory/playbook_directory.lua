-- Ansible reads group_vars/ and host_vars/ beside the playbook that it runs. opshost runs no playbook, so it has to
-- choose that directory.
local native = ...

local files = native.internal("inventory/files")
local settings = native.internal("inventory/ansible_settings")
local text = native.internal("front/text")

--- These have the playbooks of other projects and of tests.
local SKIPPED = { roles = true, collections = true, ansible_collections = true, molecule = true, tests = true,
  test = true, group_vars = true, host_vars = true, node_modules = true, venv = true }
local DEEPEST = 2

---@param prefix string
---@return string[]
local function variable_directories(prefix)
  return text.map({ "group_vars", "host_vars" }, function(name)
    return files.info(prefix .. name) and prefix .. name
  end)
end

---@param prefix string
---@return boolean
local function has_playbook(prefix)
  for _, entry in ipairs(files.list(prefix)) do
    local start = "\n" .. (entry.name:find("%.ya?ml$") and files.text(prefix .. entry.name) or "")
    local is_list = start:find("\n ? ?%- ") and not start:find("\n[%w_]+:")
    if is_list and (start:find("\n[ -]+hosts:") or start:find("\n[ -]+[%a.]*import_playbook:")) then return true end
  end
  return false
end

--- A submodule, whose .git is a file, belongs to the project.
---@param prefix string
---@return boolean
local function is_other_project(prefix)
  return files.info(prefix .. "ansible.cfg") ~= nil or (files.info(prefix .. ".git") or {}).type == "directory"
end

--- The directories below `prefix` that have both playbooks and variables.
---@param prefix string
---@param depth integer
---@param found string[]
---@return string[]
local function candidates(prefix, depth, found)
  for _, entry in ipairs(files.list(prefix)) do
    local inner = prefix .. entry.name .. "/"
    if entry.type == "directory" and not SKIPPED[entry.name] and not entry.name:find("^%.")
      and not is_other_project(inner) then
      if variable_directories(inner)[1] and has_playbook(inner) then found[#found + 1] = inner end
      if depth < DEEPEST then candidates(inner, depth + 1, found) end
    end
  end
  return found
end

--- Returns the directory as a prefix of paths, and those with variables that only other playbooks would read.
---@param config inventory.Config
---@param beside string[]  the prefixes of the inventory's sources, whose variables are read anyway
---@return string
---@return string[]
return function(config, beside)
  local setting, top = config:get(settings.PLAYBOOK_DIR), config.prefix
  local chosen, others = top, { top }
  if setting then
    chosen = config:path(setting):gsub("/*$", "/", 1)
    if not files.info(chosen) then
      text.fail("inventory.value", "%s names %s, which does not exist", config.shown(setting), chosen)
    end
  else
    others = candidates(top, 1, {})
    if #others == 1 and not variable_directories(top)[1] and not has_playbook(top) then chosen = others[1] end
  end
  local is_read, unread = {}, {}
  for _, prefix in ipairs { chosen, unpack(beside) } do
    for _, path in ipairs(variable_directories(prefix)) do is_read[files.real(path)] = true end
  end
  for _, prefix in ipairs(others) do
    for _, path in ipairs(variable_directories(prefix)) do
      if not is_read[files.real(path)] then unread[#unread + 1] = prefix end
    end
  end
  return chosen, text.unique(unread)
end
