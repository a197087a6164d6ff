-- opshost run mysql_ha.upgrade --version 8.4.2 --archive mysql-8.4.2.tar.xz
-- opshost run mysql_ha.upgrade --version 10.11.14 --packages mariadb-server --package-version 1:10.11.14-0+deb12u2
local ensure, list, procedure = require "ops.ensure", require "ops.list", require "ops.procedure"
local group, member = require "mysql_ha.lib.group", require "mysql_ha.lib.member"
local program, rolling = require "mysql_ha.lib.program", require "mysql_ha.lib.rolling"
local param, settings = procedure.param, require("mysql_ha.library").settings

---@param ctx ops.procedure.Context
---@param p table
local function check_parameters(ctx, p)
  if not p.version:find("^%d+%.%d+%.%d+$") then
    ctx:refuse(("--version needs three numbers, such as 8.4.2, not %q"):format(p.version))
  elseif (p.archive == nil) == (p.packages == nil) then
    ctx:refuse("give either --archive or --packages")
  elseif p.archive and p.package_version then
    ctx:refuse("--package-version belongs to --packages, not to --archive")
  end
end

--- The versions that servers had before abandoned upgrades. ctx:last shows only the latest run, so each passes them on.
---@param ctx ops.procedure.Context
---@param servers mysql_ha.Group
---@param primary string
---@return table<string, string>
local function former_versions(ctx, servers, primary)
  return ctx:fact("former versions", function()
    local last = ctx:last("mysql_ha.upgrade", { target = primary })
    local versions = last and last.facts["former versions"] or {}
    for _, name in ipairs(last and last.state == "abandoned" and servers.names or {}) do
      versions[name] = versions[name] or (last.facts["program of " .. name] or {}).version
    end
    return versions
  end)
end

--- Refuses a server that cannot be upgraded. Returns its program.
---@param ctx ops.procedure.Context
---@param server mysql_ha.Server
---@param p table
---@param former string?  its version before an abandoned upgrade
---@return mysql_ha.Program
local function check_server(ctx, server, p, former)
  if server.container then
    ctx:refuse(("%s runs in a container, whose version comes from its image. Replace the containers of the replicas "
      .. "first, then switch over"):format(server.name))
  end
  local old = ctx:fact("program of " .. server.name, function()
    local running = program.of(server)
    -- A run that was abandoned after the first start has left the new version with the old system tables.
    if running.version == p.version and not program.is_converted(server, running, former) then
      local is_by_link = p.archive and program.is_below(server, running, settings.link)
      running.pending_tool = (is_by_link and settings.link .. "/bin/" or "")
        .. program.converter(running.is_mariadb, p.version)
    end
    return running
  end)
  if old.version == p.version then return old end
  -- Not checked again: it queries the server, which the next change stops.
  ctx:require(("%s can be upgraded to %s"):format(server.name, p.version), function()
    local obstacle = program.obstacle(server, old, p.version)
      or p.archive and not program.is_below(server, old, settings.link)
      and ("it runs %s, which is not below the link %s (the setting `link`)"):format(old.path, settings.link) or nil
    return obstacle == nil, obstacle or ("it runs " .. old.version)
  end, { recheck = false })
  return old
end

--- The directory of an archive's version, beside the link.
---@param p table
---@return string
local function directory_of(p) return settings.link:match("^.*/") .. p.version end

--- Replaces the programs of a stopped server. Returns the path of the new one.
---@param ctx ops.procedure.Context
---@param server mysql_ha.Server
---@param old mysql_ha.Program
---@param p table
---@return string
local function install(ctx, server, old, p)
  local on = ensure.on(ctx, server:host())
  if p.archive then
    on:link(settings.link, directory_of(p), { name = "select the version" })
    return settings.link .. "/bin/" .. (old.is_mariadb and "mariadbd" or "mysqld")
  end
  -- A start by the package's own scripts would convert the data before the point of no return.
  on:package(p.packages, { name = "install the packages", version = p.package_version, restart = false,
    update = p.package_version ~= nil })
  return old.path
end

--- The tool logs in as the host's root does.
---@param ctx ops.procedure.Context
---@param server mysql_ha.Server
---@param tool string
local function convert_system_tables(ctx, server, tool)
  local socket = ctx:fact("socket", function() return server.db:one("SELECT @@socket AS path").path end)
  member.as_administrator(ctx, server, "system tables", function()
    ctx:step("convert", {
      title = "convert the system tables of " .. server.name, repeatable = true,
      run = function()
        -- Since 11.4 the client insists on TLS, even on the socket of a server that has none.
        server:host():run({ tool, "--skip-write-binlog", "--skip-ssl", "--socket=" .. socket },
          { timeout = settings.times.copy })
      end,
    })
  end)
end

---@param ctx ops.procedure.Context
---@param servers mysql_ha.Group
---@param server mysql_ha.Server
---@param old mysql_ha.Program
---@param p table
local function upgrade_server(ctx, servers, server, old, p)
  member.stop(ctx, servers, server, p.allow_stall)
  -- A server that starts during the installation could convert its data before the point of no return.
  local path = ctx:guard(server.name .. " is stopped", function()
    return ctx.planning or member.is_stopped(server), "if somebody has started it, stop it again"
  end, function() return install(ctx, server, old, p) end, { in_rollback = true })
  if not ctx.planning then
    -- An option that the new version rejects keeps the server from starting. Here a rollback is still possible.
    ctx:require("the new version accepts the options", function()
      return program.is_ready(server, old, path, p.version)
    end)
  end
  if program.is_one_way(old, p.version) then
    ctx:point_of_no_return("first start", ("%s converts the data of %s, and %s cannot read it afterwards"):format(
      p.version, server.name, old.version))
  end
  member.start(ctx, server, true)
  -- If the service starts another program than the installed one, the old version would count as upgraded.
  ctx:wait(("%s runs %s"):format(server.name, p.version), function()
    local running = server.db:one("SELECT VERSION() AS version").version
    return running:match("^[%d.]+") == p.version, running
  end, { timeout = settings.times.query })
  local tool = program.converter(old.is_mariadb, p.version)
  if tool then convert_system_tables(ctx, server, p.archive and settings.link .. "/bin/" .. tool or tool) end
end

return procedure.define {
  summary = "Upgrade the replicas one at a time, switch over, then upgrade the former primary",
  command_timeout = "60s",
  forbid_skips = "a replica could be left with an older version than its primary",
  params = rolling.params {
    version = param.string { doc = "the version that the servers will report, such as 8.4.2" },
    archive = param.path { optional = true, doc = "a tar file of that version, with one directory at its top" },
    packages = param.strings { optional = true, doc = "names of packages, or .deb or .rpm files of this machine" },
    package_version = param.string { optional = true, doc = "with names of packages: their version in the repository" },
  },
  uses = group.USES,
  run = function(ctx, p)
    check_parameters(ctx, p)
    local servers = group.open(p.servers)
    local selected, primary = rolling.check(ctx, servers, p, p.version)
    local old, former = {}, former_versions(ctx, servers, primary)
    for _, name in ipairs(selected) do old[name] = check_server(ctx, servers:get(name), p, former[name]) end
    local names = list.filter(selected, function(name) return old[name].version ~= p.version end)
    if list.contains(names, primary) then
      -- Replication from a newer version to an older one is not supported, and can stop the applier.
      ctx:require("no replica stays older than the primary", function()
        local left = list.filter(servers:survey().members, function(one)
          return not old[one.name] and one.version:match("^[%d.]+") ~= p.version
        end)
        return #left == 0, left[1] and ("--only leaves out %s, which runs %s"):format(left[1].name, left[1].version)
      end)
    end

    -- Before the switchover, which may promote one of these servers.
    for _, name in ipairs(selected) do
      local tool = old[name].pending_tool
      if tool then ctx:group(name, function() convert_system_tables(ctx, servers:get(name), tool) end) end
    end
    ctx:group("unpack", function()
      ctx:each(p.archive and names or {}, {}, function(name)
        ensure.on(ctx, servers:get(name):host()):archive(p.archive, directory_of(p),
          { name = "archive", strip = 1, owner = "root", group = "root" })
      end)
    end)
    primary = rolling.run(ctx, servers, p, names, primary, function(server)
      upgrade_server(ctx, servers, server, old[server.name], p)
    end, true)
    local has_new_series = list.filter(names, function(name)
      return program.series(old[name].version) ~= program.series(p.version)
    end)[1]
    if has_new_series and settings.backup.directory then
      ctx:log(("The logs of %s cannot be applied to the backups of an earlier series. Take a new one: `%s`"):format(
        program.series(p.version), servers:command "backup"))
    end
    return { upgraded = names, primary = primary }
  end,
}
