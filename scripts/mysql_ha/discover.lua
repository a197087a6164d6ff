-- opshost run mysql_ha.discover ADDRESS [OPTION...]: finds the servers of a cluster from one of them, and prints an
-- inventory and a project. --help lists the options. Exit code 2: there are problems. Changes no server.
local inventory, list, ops, secret = require "ops.inventory", require "ops.list", require "ops", require "ops.secret"
local arguments, probe = require "mysql_ha.lib.discovery.arguments", require "mysql_ha.lib.discovery.probe"
local project, report = require "mysql_ha.lib.discovery.project", require "mysql_ha.lib.report"
local known_logins, search = require "mysql_ha.lib.discovery.known_logins", require "mysql_ha.lib.discovery.search"

if list.contains(ops.args, "--help") then return print(arguments.USAGE) end
local options = arguments.parse(ops.args)
local logins = known_logins(options)
options.logins = logins
local servers, problems = search(options)
local notes = {}

---@param lines string[]
---@param format string
---@param ... any
local function add(lines, format, ...) lines[#lines + 1] = format:format(...) end

---@param lines string[]
local function show(lines)
  for _, line in ipairs(lines) do print(report.printable("- " .. line)) end
end

for _, host in ipairs(options.uses_ssh and ops.each(servers, {}, function(server)
  return { probe.host(server, options) }
end) or {}) do
  local server, virtual, failure = host.item, host.value[1], host.value[2]
  local known_as, given = (server.known_as or server.address).host, options.variables
  if failure then
    add(problems, "the host of %s cannot be read: %s. Repair that, or leave out the options of ssh", server.name,
      failure.message)
  elseif list.contains(virtual, server.address.host) or list.contains(virtual, known_as) then
    local address = list.contains(virtual, known_as) and known_as or server.address.host
    add(problems, "keepalived moves %s, so it does not always lead to %s. Add the server's own address to the command, "
      .. "and --skip %s", address, server.name, address)
  elseif not (server.service or given.mysql_service or given.mysql_container or given.mysql_start) then
    add(notes, "No service was found that runs %s. Set mysql_service, mysql_container, or mysql_start and mysql_stop.",
      server.name)
  end
end

if servers[1] then
  print(report.tree(list.map(servers, function(server)
    local status = server.status or {}
    return { name = server.name, reachable = true, version = server.version, writable = server.writable,
      source = server.source and server.source.name or status.primary_host, io = status.io, applier = status.applier,
      lag = status.lag, semi_sync = server.semi_sync }
  end)) .. "\n")
end
if logins.problem then
  add(problems[1] and problems or notes, "The logins of the inventory were not used: %s", logins.problem)
end
if problems[1] then
  show(problems)
  os.exit(2)
end

for _, server in ipairs(servers) do
  local other = list.filter(server.routes, function(way) return not way.from and way.host ~= server.address.host end)[1]
  if other then
    add(notes, "%s also answers at %s. The inventory has %s, as its replicas do; that must not be a virtual address.",
      server.name, other.host, server.address.host)
  elseif server.known_as and server.known_as.host ~= server.address.host then
    add(notes, "The replicas know %s as %s. The inventory has %s; that must not be a proxy or a virtual address.",
      server.name, server.known_as.host, server.address.host)
  end
end
local omitted = logins:pass_on(servers)
if omitted[1] then
  add(notes, "Copy these variables from your inventory, with any host that they name: %s.", table.concat(omitted, ", "))
end
local users, password = project.replication_users(servers), options.replication_password
if users[2] then
  add(notes, "The replicas use the accounts %s. opshost attaches them with the first.", table.concat(users, ", "))
end
if password ~= "input" and not ops.try(function() return secret.from(password) end, { "secret.*" }) then
  add(notes, "Put the password of the replication account into %s.", password)
end
if not options.uses_ssh then
  add(notes, "Without --ssh, opshost cannot fence or restart a server, or see keepalived.")
end
add(notes, "A replica that is not connected cannot be found. If one is missing, add its address to the command.")

local files, directory = project.files(servers, options), options.directory
local existing = directory and project.write(files, directory)
if existing then
  show { existing .. " exists, so nothing was written. Give --write another directory" }
  os.exit(2)
end
for _, file in ipairs(files) do
  print((directory and ("Created %s/%s:\n%s"):format(directory, file.name, file.text))
    or ("%s:\n%s"):format(file.name, file.text))
end
show(notes)
if not directory then
  local words = logins.first and inventory.arguments() or {}
  for _, word in ipairs { "mysql_ha.discover", unpack(ops.args) } do words[#words + 1] = word end
  print(("\nNext: `opshost run %s --write mysql-cluster`"):format(table.concat(list.map(words, arguments.quoted), " ")))
else
  print(("\nNext: %s`opshost run mysql_ha.doctor`")
    :format(directory == "." and "" or ("`cd %s`, then "):format(arguments.quoted(directory))))
end
