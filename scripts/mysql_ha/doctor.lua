-- opshost run mysql_ha.doctor [--servers HOSTS]: checks that a switchover and a failover would work, and
-- says what a failover would do now.
-- Exit code 2: something differs or is unknown, or the unattended failover of the site would not start.
-- Changes nothing.
local assumptions, groups, ops = require "mysql_ha.lib.assumptions", require "mysql_ha.lib.group", require "ops"
local archive, report = require "mysql_ha.lib.backups.archive", require "mysql_ha.lib.report"
local doctor, single = require "ops.doctor", require "mysql_ha.lib.single"

local group = groups.of_arguments(ops.args)
local state = #group.servers == 1 and single.name(group:survey()) and report.read(group)
if state and not (state.servers[1].unlisted or {})[1] then
  local server = group.servers[1]
  print(server.name .. " is a single server, so the settings of a failover are not checked.")
  local warning = single.restart_warning(server)
  if warning then print(report.printable(warning)) end
  doctor.declare("mysql_ha", {
    { id = "supported", text = "The server logs all transactions with GTIDs.",
      check = function()
        local obstacle = archive.obstacle(server, true)
        return not obstacle, obstacle or state.servers[1].version
      end },
    { id = "health", text = "The server is writable.",
      check = function()
        local row = assumptions:check(group, { "health" })[1]
        return row.verdict == "confirmed", row.seen
      end },
  }):doctor(group)
  return print(("Next: `%s`"):format(group:command "backup"))
end
for _, server in ipairs(group.servers) do
  if not server.runner then
    print(("%s: without ssh, opshost cannot fence it, or check its options. Set settings.mysql_ha.service.")
      :format(server.name))
  elseif server.container then
    print(("%s: in a container, a failover cannot read its logs as files, and upgrade does not work.")
      :format(server.name))
  elseif not server.service and not require("mysql_ha.library"):hook("mysql_ha.fence") then
    print(("%s: a stop command is no fence, so a failover asks a person. Set the hook mysql_ha.fence.")
      :format(server.name))
  end
end
for _, note in ipairs(require("mysql_ha.lib.checks.timeouts").notes(group)) do print(note) end
for _, warning in ipairs(group:survey().primary and report.read(group).warnings or {}) do
  print(report.printable(("Warning: %s."):format(warning.text)))
end
local rehearsal = require "mysql_ha.lib.checks.rehearsal"
local all = { unpack(assumptions --[[@as table]].list) }
local lines, obstacle
if require("mysql_ha.library").settings.heal.failover then
  table.insert(all, { id = "unattended", text = "mysql_ha.heal would replace a primary that has crashed.",
    check = function()
      lines, obstacle = rehearsal.lines(group)
      return not obstacle, obstacle or "a failover would start"
    end })
end
doctor.declare("mysql_ha", all):doctor(group, function() return lines or rehearsal.lines(group) end)
print(("Next: `%s`"):format(group:command("switchover"):gsub("^opshost run", "opshost plan")))
