-- Finds out from the labels of its containers how a Compose project was started: name, files, profiles and scale.
local data, list = require "data", require "ops.list"
local keys = require("ops.table").keys
local warn_operator = require "everyday.lib.warn_operator"

---@class everyday.ComposeLayout
---@field flags string[]?  for `docker compose`; none if a bare command gives the same configuration
---@field labels table<string, string>?  keep the files known for a container that a rollback creates from stdin
---@field enabled table<string, boolean>?  the services with a profile that are in use
---@field scale table<string, integer>?  from --scale

local FILES, ENV_FILES = "opshost.compose.files", "opshost.compose.env-files"
local FORMAT = ([[<.project.working_dir>|<.project>|<.service>|{{.Status}}|<.project.config_files>|]]
  .. [[<.project.environment_file>|{{.Label "%s"}}|{{.Label "%s"}}]]):format(FILES, ENV_FILES)
  :gsub("<(.-)>", '{{.Label "com.docker.compose%1"}}')

--- Lists the containers of all projects, and marks those of the directory $1, which may be a link.
local CONTAINERS = [[
format=$2; listed=$(docker ps --all --filter label=com.docker.compose.oneoff=False --format "$format") || echo unknown
[ ! -d "$1" ] || printf '%s\n' "$listed" | while IFS= read -r line; do
  if [ "${line%%|*}" -ef "$1" ]; then printf 'here|%s\n' "$line"; else printf 'other|%s\n' "$line"; fi
done]]

---@param project everyday.ComposeProject
---@param format string
---@param ... any
local function warn(project, format, ...)
  warn_operator(project.ctx, ("%s: %s"):format(project.directory, format:format(...)))
end

---@param project everyday.ComposeProject
---@return table[]  the newest first
local function list_containers(project)
  local listed = project.host:read({ "sh", "-c", CONTAINERS, "sh", project.directory, FORMAT }).stdout
  if listed:find("^unknown") and project.host:exists(project.directory) then
    project.ctx:fail(("`docker ps` has failed, so the files of %s are unknown; check that Docker runs, and that this"
      .. " user may use it"):format(project.directory))
  end
  local found = {}
  for mark, directory, name, service, status, files, env_files, kept_files, kept_env_files in
    listed:gmatch(("([^|\n]*)|"):rep(8) .. "([^\n]*)") do
    if kept_files ~= "" then files, env_files = kept_files, kept_env_files end
    table.insert(found, { is_here = mark == "here", directory = directory, project = name, service = service,
      files = files, env_files = env_files, runs = (status:find("^Up") or status:find("^Restarting")) ~= nil })
  end
  return found
end

---@param project everyday.ComposeProject
---@param flags string[]
---@param ... string  further flags
---@return table?  nil: Compose cannot read the files
---@return string  its output, or its error
local function config_of(project, flags, ...)
  local args = { ... }
  for _, word in ipairs { "config", "--format", "json" } do table.insert(args, word) end
  local result = project:with({ flags = flags }):read(args, "any")
  if result.exit_code ~= 0 then return nil, result.stderr end
  return data.from_json(result.stdout), result.stdout
end

---@param project everyday.ComposeProject
---@param containers table[]
---@param default string?  the name that a bare command uses
---@return string?
local function choose_name(project, containers, default)
  local all, running = {}, {}
  for _, it in ipairs(containers) do
    if it.is_here or it.project == default then
      all[it.project], running[it.project] = true, running[it.project] or it.runs or nil
    end
  end
  local names = keys(next(running) and running or all)
  if not names[2] then return names[1] end
  local seen = ("the projects %s; choose one with the option `project`"):format(table.concat(names, ", "))
  if not default or not list.contains(names, default) then project.ctx:refuse(project.directory .. " has " .. seen) end
  warn(project, "using %s of %s", default, seen)
  return default
end

---@param project everyday.ComposeProject
---@param start table  with `project`, and with `files` and `env_files` as in the labels
---@return string[]
local function flags_of(project, start)
  local flags = { "--project-directory=.", start.project and "--project-name=" .. start.project }
  for _, kind in ipairs { { "--file=", start.files }, { "--env-file=", start.env_files } } do
    for path in kind[2]:gmatch("[^,]+") do
      -- A relative path also works in a plan's copy of the directory, and in the directory of a later release.
      local prefix = (start.directory or project.directory) .. "/"
      table.insert(flags, kind[1] .. (path:sub(1, #prefix) == prefix and path:sub(#prefix + 1) or path))
    end
  end
  return flags
end

--- A container keeps its labels until it is recreated, so those of one project can name different files.
---@param project everyday.ComposeProject
---@param containers table[]
---@return table?  the container whose files describe the project
local function choose_files(project, containers)
  local candidates, is_known, unreadable = {}, {}, nil
  for _, it in ipairs(containers) do
    local flags = flags_of(project, it)
    local key = table.concat(flags, " ")
    if not is_known[key] and it.files ~= "" and not it.files:find("%f[^/%z]%-$") then
      local config, problem = config_of(project, flags)
      if config then table.insert(candidates, it) else unreadable = unreadable or { it, problem } end
    end
    is_known[key] = true
  end
  if not candidates[1] and unreadable then
    -- The body may repair the files. Only a single file that is gone has probably been renamed.
    local it, problem = unreadable[1], unreadable[2]
    if it.files:find(",") or it.env_files ~= "" or not problem:find("no such file") then return it end
    warn(project, "%s is gone, so Compose uses its default files", it.files)
  end
  if not candidates[2] then return candidates[1] end
  local best
  for _, it in ipairs(candidates) do
    local matches = not project:with({ flags = flags_of(project, it) }):outdated()[1]
    if matches and (not best or #it.files > #best.files) then best = it end
  end
  if best then return best end
  local newest = candidates[1]
  for _, it in ipairs(candidates) do
    if not (newest.files .. ","):find(it.files .. ",", 1, true) then
      project.ctx:refuse(("in %s, %s was started from %s, but %s from %s; give the right ones in the option `files`")
        :format(project.directory, newest.service, newest.files, it.service, it.files))
    end
  end
  return newest
end

--- Enables the profiles of the running services, but not the other services of these profiles.
---@param project everyday.ComposeProject
---@param layout table
---@param services table<string, table>  without further profiles
---@param counts table<string, integer>  of the running containers
---@return table<string, table>  with them
local function add_profiles(project, layout, services, counts)
  local further = list.filter(keys(counts), function(name) return not services[name] end)
  if not further[1] then return services end
  local all = (config_of(project, layout.flags, "--profile=*") or {}).services or services
  local enabled, profiles = {}, {}
  local function enable(name)
    if enabled[name] or not (all[name] or {}).profiles then return end
    enabled[name], profiles[all[name].profiles[1]] = true, true
    for needed, how in pairs(all[name].depends_on or {}) do
      if how.required ~= false then enable(needed) end
    end
  end
  for _, name in ipairs(further) do
    if not all[name] then warn(project, "the service %s is not in the files, and keeps running as it is", name) end
    enable(name)
  end
  if not next(enabled) then return services end
  -- The flag replaces COMPOSE_PROFILES.
  for name in pairs(services) do enable(name) end
  for _, profile in ipairs(keys(profiles)) do table.insert(layout.flags, "--profile=" .. profile) end
  layout.enabled = enabled
  return all
end

---@param project everyday.ComposeProject
---@param options { project: string?, files: string[]? }
---@return everyday.ComposeLayout
return function(project, options)
  local containers = list_containers(project)
  local given = { project = options.project, files = table.concat(options.files or {}, ","), env_files = "" }
  local is_given = options.project or options.files
  if not containers[1] then return { flags = is_given and flags_of(project, given) or nil } end

  local bare, bare_text = config_of(project, {})
  given.project = given.project or choose_name(project, containers, bare and bare.name)
  containers = list.filter(containers, function(it) return it.project == given.project end)
  if not containers[1] and not is_given then return {} end
  if options.files and containers[1] then given.env_files = containers[1].env_files end
  local start = not options.files and choose_files(project, containers) or given
  local layout = { flags = flags_of(project, start), scale = {} }
  local config, config_text = config_of(project, layout.flags)
  if config_text == bare_text and (config or not start.files:find(",")) and not is_given then
    layout.flags = {}
  else
    layout.labels = { [FILES] = start.files, [ENV_FILES] = start.env_files }
    local has_one_file = not start.files:find(",") and start.env_files == ""
    if bare and bare.name == start.project and has_one_file and not options.files then
      warn(project, "the containers were started from %s alone, so other files are ignored. To use a new override file,"
        .. " give the option `files`", start.files)
    end
  end

  local counts = {}
  for _, it in ipairs(containers) do
    if it.runs then counts[it.service] = (counts[it.service] or 0) + 1 end
  end
  local services = config and add_profiles(project, layout, config.services, counts) or {}
  for _, name in ipairs(keys(counts)) do
    local service = services[name] or {}
    local wanted = service.scale or (service.deploy or {}).replicas
    if not wanted and counts[name] > 1 then layout.scale[name] = counts[name] end
    if wanted and wanted < counts[name] then
      warn(project, "%s has %d containers, but the files ask for %d", name, counts[name], wanted)
    end
  end
  local outdated = config and project:with(layout):outdated() or {}
  if outdated[1] then
    warn(project, "the files and images already differ from %s. If a variable of your shell was set at the start, add"
      .. " it to .env", table.concat(outdated, ", "))
  end
  if layout.flags[1] then
    project.ctx:log(("%s: using docker compose %s"):format(project.directory, table.concat(layout.flags, " ")))
  end
  return layout
end
