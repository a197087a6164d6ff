-- Recognises a site's copies of built-in modules that have moved into a library's lib/. Nothing loads such a copy.
local native = ...

local overrides = native.internal("library/overrides")
local private = native.internal("library/private")
local registry = native.internal("library/registry")
local text = native.internal("front/text")

---@class library.MovedCopy
---@field module string  the present name of its original
---@field message string

local moved_modules = {}

--- Their helper modules were beside their procedures.
local WAS_FLAT = { ark = true, hotdb = true, tianqing = true }
local OF_ARK_MAINTENANCE = { "broker_steps", "container_steps", "database_steps", "docker_steps", "drds_ports",
  "drds_steps", "guards", "network_steps", "site_access", "snapshot" }
--- Two modules have the words of each of these names.
local AMBIGUOUS = { ["mysql_ha.internal.drift"] = "decision.drift", ["mysql_ha.internal.probe"] = "evidence.probe",
  ["mysql_ha.internal.timeouts"] = "checks.timeouts" }

--- Modules that were renamed or divided, each with a successor that all of its procedures load.
local SUCCESSORS = {
  ["ark.internal.relay_log"] = "ark.steps.control_database",
  ["ark.lib.broker_steps"] = "ark.lib.name_servers",
  ["ark.lib.database_steps"] = "ark.lib.control_databases",
  ["ark.lib.deployment.acceptance"] = "ark.steps.deployment.acceptance",
  ["ark.lib.deployment.base_steps"] = "ark.steps.deployment.base",
  ["ark.lib.deployment.boot_steps"] = "ark.steps.docker",
  ["ark.lib.deployment.container_maker"] = "ark.steps.deployment.containers",
  ["ark.lib.deployment.engine_steps"] = "ark.steps.deployment.engines",
  ["ark.lib.deployment.fixes"] = "ark.steps.deployment.fixes",
  ["ark.lib.deployment.host_steps"] = "ark.steps.deployment.hosts",
  ["ark.lib.deployment.metadata_steps"] = "ark.steps.deployment.control_databases",
  ["ark.lib.deployment.middleware_steps"] = "ark.steps.deployment.middleware",
  ["ark.lib.deployment.network_check"] = "ark.steps.deployment.network",
  ["ark.lib.deployment.run_script_files"] = "ark.steps.deployment.run_scripts",
  ["ark.lib.deployment.trust_steps"] = "ark.steps.deployment.trust",
  ["ark.lib.deployment.vendor_installer"] = "ark.steps.deployment.vendor_installer",
  ["ark.lib.docker_steps"] = "ark.lib.docker_service",
  ["ark.lib.drds_steps"] = "ark.steps.drds",
  ["ark.lib.network_steps"] = "ark.lib.network",
  ["ark.lib.patience"] = "shared.patience",
  ["ark.lib.recovery.broker_store"] = "ark.recovery.broker",
  ["ark.lib.recovery.connections"] = "ark.lib.recovery.address_faults",
  ["ark.lib.recovery.pair"] = "ark.steps.database_pair",
  ["ark.lib.recovery.rebuild"] = "ark.lib.recovery.lost_data",
  ["ark.lib.recovery.remake"] = "ark.steps.recreate",
  ["ark.lib.recovery.replacement"] = "ark.steps.recreate",
  ["ark.lib.recovery.replication"] = "ark.steps.replication",
  ["ark.lib.recovery.revival"] = "ark.steps.revival",
  ["ark.lib.recovery.rounds"] = "ark.steps.rounds",
  ["ark.lib.recovery.verdict"] = "ark.steps.verdict",
  ["ark.lib.site_hooks"] = "shared.site_hooks",
  ["hotdb.internal.priority"] = "hotdb.steps.switch",
  ["hotdb.internal.sql_comments"] = "hotdb.lib.sql_text",
  ["hotdb.internal.sql_verdicts"] = "hotdb.lib.checks.config_db",
  ["hotdb.lib.balancer"] = "hotdb.steps.balancer",
  ["hotdb.lib.config_steps"] = "hotdb.steps.config_db",
  ["hotdb.lib.folder_swap"] = "hotdb.steps.folder",
  ["hotdb.lib.pair_steps"] = "hotdb.steps.pair",
  ["hotdb.lib.patience"] = "shared.patience",
  ["hotdb.lib.platform_page"] = "hotdb.lib.program.probes",
  ["hotdb.lib.preflight"] = "hotdb.lib.checks.preflight",
  ["hotdb.lib.program_steps"] = "hotdb.steps.program",
  ["hotdb.lib.recovery_room"] = "hotdb.steps.recovery_room",
  ["hotdb.lib.rooms"] = "hotdb.lib.checks.rooms",
  ["hotdb.lib.switch_steps"] = "hotdb.steps.switch",
  ["tianqing.lib.access_point.images"] = "tianqing.lib.access_point",
  ["tianqing.lib.access_point.template"] = "tianqing.lib.access_point",
  ["tianqing.lib.bm_steps"] = "tianqing.lib.bm_ports",
  ["tianqing.lib.checks"] = "tianqing.steps.environment",
  ["tianqing.lib.deployment_steps"] = "tianqing.steps.emergency",
  ["tianqing.lib.etcd"] = "tianqing.lib.etcd_keys",
  ["tianqing.lib.installer"] = "tianqing.lib.installation",
  ["tianqing.lib.old_sabre"] = "tianqing.steps.environment",
  ["tianqing.lib.package_steps"] = "tianqing.steps.package",
  ["tianqing.lib.unit_steps"] = "tianqing.lib.unit_state",
  ["tianqing.lib.verification"] = "tianqing.lib.checks.upgraded",
  ["triage.internal.command_line"] = "triage.lib.plain_errors",
  ["triage.internal.mysql_pair"] = "triage.checks.mysql.groups",
}

---@type table<string, string?>?
local built_in

--- A module of internal/ has kept the words of its name: compose_tag is compose.tag, and kill is server.kill.
---@param former string  below internal/
---@param module string
---@return boolean
local function has_words_of(former, module)
  for word in former:gmatch("%w+") do
    if not module:find(word, 1, true) then return false end
  end
  return former:find(module:match("[^.]*$"), 1, true) ~= nil
end

--- The name in lib/ of a helper module that was beside its procedures.
---@param name string
---@return string
local function name_in_lib(name)
  local moved = text.find(OF_ARK_MAINTENANCE, name:match("^ark%.maintenance%.(.+)"))
  return moved and "ark.lib." .. moved or (name:gsub("%.", ".lib.", 1))
end

--- The present name of a module; nil if it has not moved.
---@param name string
---@return string?
function moved_modules.present_name(name)
  built_in = built_in or native.built_in_paths()
  local library, rest = name:match("^([^.]+)%.(.+)")
  local is_built_in = library == "shared" or library and (registry.locate(library) or {}).folder == ""
  if not is_built_in or built_in[name] or private.is_exported_copy(name) then return nil end
  local lib, former = library .. ".lib.", AMBIGUOUS[name] or rest:match("^internal%.(.+)")
  local present = former and lib .. former or name_in_lib(name)
  if built_in[present] and (former or WAS_FLAT[library]) then return present end
  for _, module in ipairs(former and text.keys(built_in) or {}) do
    if text.starts(module, lib) and has_words_of(former, module:sub(#lib + 1)) then return module end
  end
end

--- The present name of a module, or else a module that all procedures of the former one load.
---@param name string
---@return string?
---@return boolean is_renamed  only its name has changed
function moved_modules.successor(name)
  local successor = SUCCESSORS[name] or WAS_FLAT[name:match("^[^.]*")] and SUCCESSORS[name_in_lib(name)]
  return successor or moved_modules.present_name(name), not successor
end

--- The directories that can have copies of built-in modules.
---@param folders string[]  script folders
---@return { path: string, library: string }[]
function moved_modules.directories(folders)
  local found = {}
  for _, library in ipairs(text.append({ { name = "shared" } }, native.library_manifests("", {}))) do
    for _, folder in ipairs(folders) do
      local path = folder:gsub("/$", "") .. "/" .. library.name
      if native.path_exists(path) then found[#found + 1] = { path = path, library = library.name } end
    end
  end
  return found
end

---@param folders string[]  script folders
---@return library.MovedCopy[]
function moved_modules.copies(folders)
  local copies = {}
  for _, directory in ipairs(moved_modules.directories(folders)) do
    for _, script in ipairs(native.script_listings { directory.path }) do
      local name = directory.library .. "." .. script.name
      local module, is_renamed = moved_modules.successor(name)
      if module and script.folder ~= "" then
        local by_hand = is_renamed and "Move the file to %s.lua in its script folder, or delete it"
          or "Make your changes again in the procedure's file or in %s.lua, and delete the copy"
        local advice = overrides.migration_advice(script.path, name)
          or by_hand:format((module:gsub("%.", "/"))) .. ". If it is no copy, rename it"
        local message = ("%s replaces the built-in module %s, which has moved, so the library would run without your"
          .. " changes. %s"):format(native.printable((script.path:gsub("^%./", ""))), name, advice)
        copies[#copies + 1] = { module = module, message = message }
      end
    end
  end
  return copies
end

return moved_modules
