-- What the library assumes about a HotDB site. The checks take a list of `hotdb.lib.program`.
local backup_tasks = require "hotdb.lib.backup_tasks"
local common = require "shared.assumptions"
local config_checks = require "hotdb.lib.checks.config_db"
local config_db = require "hotdb.lib.config_db"
local connections = require "hotdb.lib.connections"
local doctor = require "ops.doctor"
local keepalived_form = require "hotdb.lib.keepalived_form"
local licences = require "hotdb.lib.licence"
local ops = require "ops"
local probes = require "hotdb.lib.program.probes"
local site = require "hotdb.site"
local snapshot = require "hotdb.lib.snapshot"
local tools = require "shared.tools"

local parsing = common.parsing

local TOOLS = "chown cp df find grep gzip mv ps readlink sha256sum ss stat tail tar tr xargs"
local INSTALL, COMMANDS = "install-and-deploy.md", "hotdb-server-manager-commands.md"

--- One program of each host.
---@param programs any[]
---@return any[]
local function hosts(programs)
  local list, known = {}, {}
  for _, program in ipairs(programs) do
    if not known[program.name] then list[#list + 1], known[program.name] = program, true end
  end
  return list
end

---@param kinds string names in `site.programs`
---@return fun(programs: any[]): any[]
local function of_kind(kinds)
  return function(programs) return ops.list.filter(programs, function(one) return kinds:find(one.kind, 1, true) end) end
end

local all, nodes, with_database = of_kind "node platform backup_program listener", of_kind "node",
  of_kind "node platform"

--- A stopped node is normal in a recovery room. The assumption "processes" checks that it really is stopped.
---@param programs any[]
---@return any[]
local function running_nodes(programs)
  return ops.list.filter(nodes(programs), function(node)
    -- The check itself reports the error, in the row of this node.
    local ok, processes = pcall(node.processes, node)
    return not ok or #processes > 0
  end)
end

--- For checks of every program, of which a host may have several.
---@param check fun(program: any): boolean?, string?
---@return shared.Check
local function installed(check)
  return parsing(function(program)
    local folder = program:locate()
    if program.is_optional and not program.machine:exists(folder) and #program:processes() == 0 then
      return true, program.title .. ": not installed"
    end
    local holds, seen = check(program)
    return holds, program.title .. ": " .. seen
  end)
end

---@return boolean, string
local function check_times()
  for name, value in pairs(site.times) do
    if not pcall(ops.seconds, value) then return false, ("times.%s is %q"):format(name, tostring(value)) end
  end
  return true, "all are valid"
end

---@param program any
---@return boolean?, string?
local function check_tools(program)
  local machine = program.machine
  local missing = tools.missing(machine, TOOLS)
  if missing then return false, missing end
  machine:java_programs()
  machine:disk(site.root)
  connections.clients(machine, site.ports.listener)
  backup_tasks.dumps_on(machine)
  return true, "all are there"
end

---@param program any
---@return boolean?, string?
local function check_owner(program)
  local user, group = site.owner.user, site.owner.group
  if program.machine:read({ "getent", "group", group }, { accept = { 0, 2 } }).exit_code ~= 0 then
    return false, "there is no group " .. group
  end
  local name = program.machine.ssh:read({ "id", "-un" }, { as_user = user }).stdout
  return name == user .. "\n", "user " .. name:gsub("\n$", "")
end

---@param program any
---@return boolean?, string?
local function check_files(program)
  local files = { program.about.control }
  for _, setting in pairs(program.about.ports) do files[2] = setting[1] end
  for _, file in ipairs(files) do
    if not program.machine:exists(program:path(file)) then
      return false, program:path(file) .. " does not exist; after an abandoned upgrade, move the old folder back"
    end
  end
  program:ports()
  return true, program.folder
end

---@param program any
---@return boolean?, string?
local function check_processes(program)
  local process = program:processes()[1]
  if process then return true, ("process %d"):format(process.pid) end
  return probes.is_stopped(program, program:ports())
end

---@param program any
---@return boolean?, string?
local function check_logs(program)
  if next(program:log_sizes()) then return true, program:path("logs") end
  if #program:processes() == 0 then return true, "it is stopped, and has no log" end
  return false, program:path("logs") .. " has no file *.log"
end

---@param node any
---@return boolean?, string?
local function check_manager(node)
  local state = snapshot.of_node(node)
  if not state.version then return nil, state.problem or "the node has stopped" end
  if state.cluster then node:manager():cluster() end
  return true, "version " .. state.version
end

---@param program any
---@return boolean?, string?
local function check_account(program)
  local db = assert(config_db.open(program))
  for _, name in ipairs(db.names) do
    local may_dump, seen = db:may_dump(name)
    if not may_dump then return false, seen end
  end
  return true, db:shown(table.concat(db.names, ", "))
end

---@param node any
---@return boolean?, string?
local function check_keepalived(node)
  local settings = node:settings(node:text("conf/server.xml"), "conf/server.xml")
  local role, text = settings:get("haState") or "master", node.machine:text(site.keepalived_conf)
  local is_cluster = snapshot.of_node(node).cluster ~= nil
  if is_cluster or not text and role ~= "backup" and (settings:get("VIP") or "") == "" then
    return true, "the node is not part of a pair"
  end
  if not text then return false, site.keepalived_conf .. " does not exist" end
  local problems = keepalived_form.remaining(text, role)
  return #problems == 0, #problems == 0 and site.keepalived_conf or table.concat(problems, "; ")
end

return doctor.declare("hotdb", {
  { id = "timeouts", text = 'Each timeout is a duration, such as "20m".', source = "this library",
    setting = "times in hotdb.site", check = check_times },
  common.root("handbook", hosts),
  { id = "tools", text = "These programs exist, and ss, ps and df print a known format: " .. TOOLS .. ".",
    source = "this library", subjects = hosts, check = parsing(check_tools) },
  { id = "owner", text = "The user and the group hotdb exist, and the login may run commands as that user.",
    source = "handbook", setting = "owner in hotdb.site", subjects = hosts, check = check_owner },
  { id = "folders", text = "Each program has its start script and its configuration below /usr/local/hotdb.",
    source = "handbook; " .. INSTALL, setting = "root or programs in hotdb.site", subjects = all,
    check = installed(check_files) },
  { id = "processes", text = "A program's process is recognised by its class, jar, paths or working folder.",
    source = "node, platform: " .. INSTALL .. "; others: a guess", setting = "programs.NAME.process in hotdb.site",
    subjects = all, check = installed(check_processes) },
  { id = "logs", text = "A running program writes to logs/*.log in its folder.", source = INSTALL, subjects = all,
    check = installed(check_logs) },
  { id = "manager port", source = COMMANDS, setting = "hotdb_manager_user and hotdb_manager_password in the inventory",
    text = "The manager port of a running node can be reached through ssh, and its answers have the known columns.",
    subjects = running_nodes, check = parsing(check_manager) },
  { id = "licence", text = "The licence of a running node is valid for all data nodes and logical databases.",
    source = "service-license.md", setting = "the files in keys/", subjects = running_nodes,
    check = parsing(function(node)
      local state = snapshot.of_node(node)
      if not state.licence then return nil, state.problem end
      return licences.is_enough(state.licence, state)
    end) },
  { id = "config account", source = "this library; the accounts of " .. INSTALL .. " differ",
    text = "The account may dump the config database, and its password is not a part of its or the database's name.",
    setting = "hotdb_config_user and hotdb_config_password in the inventory", subjects = with_database,
    check = installed(check_account) },
  { id = "config server", text = "The position in the binary log shows which config database a node uses.",
    source = COMMANDS, subjects = running_nodes,
    check = parsing(function(node)
      local name, problem = config_db.open_for_report(node):in_use(node:manager())
      return name ~= nil, name or problem
    end) },
  { id = "mysql clients", text = "The hosts of the nodes and of the platform have mysql and mysqldump.",
    source = "handbook", setting = "mysql_bin in hotdb.site", subjects = with_database,
    check = config_checks.has_clients },
  { id = "keepalived", text = "keepalived.conf of a pair has the vendor's check scripts and one VRRP instance.",
    source = "handbook", setting = "keepalived_conf or keepalived_scripts in hotdb.site", subjects = nodes,
    check = parsing(check_keepalived) },
  { id = "page", text = "The platform answers HTTP on 127.0.0.1.", source = INSTALL, subjects = of_kind "platform",
    check = installed(function(platform) return probes.page_answers(platform, platform:ports().platform) end) },
  { id = "start scripts", text = "The start scripts ask nothing, and return while the program runs.",
    source = "handbook", needs_change = "a program would have to restart" },
  { id = "failover", text = "A node opens its service port when its host gets the virtual address.", source = INSTALL,
    setting = "times.switch or times.storage in hotdb.site", needs_change = "the pair would have to switch" },
  { id = "trial licence", source = "handbook; service-license.md, by which later packages have none",
    text = "A package from 2.5.6 on has a trial licence for 16 data nodes, 2 logical databases and 90 days.",
    setting = "trial_licence in hotdb.site", needs_change = "the new version would have to start" },
  { id = "backup tasks", text = "A backup task runs mysqldump, or another known program, on the storage host.",
    source = "a guess", setting = "backup_commands in hotdb.site", needs_change = "a backup would have to run" },
})
