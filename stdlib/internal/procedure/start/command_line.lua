-- The first words of a command line with which a script starts this opshost again, for the same site.
local native = ...

---@param command string
---@return string[]
return function(command)
  local argv = { native.real_path("/proc/self/exe") or "opshost", command }
  -- The other commands take the site from the run that they name.
  if command ~= "run" and command ~= "plan" then return argv end
  ---@param option string
  ---@param value string?
  local function add(option, value)
    if not value then return end
    table.insert(argv, option)
    table.insert(argv, value)
  end
  add("--project", (native.project or {}).file or "none")
  add("--inventory", native.chosen_inventory())
  add("--limit", native.chosen_limit())
  add("--sudo-user", native.chosen_sudo())
  local setup = native.surroundings(true)
  for _, folder in ipairs(setup.script_folders) do add("--scripts", native.real_path(folder)) end
  argv[#argv + 1] = setup.unsafe_lua and "--unsafe-lua" or nil
  return argv
end
