-- Reads a site before its deployment: all hosts at once, and what is around them.
local ipv4 = require "ark.lib.deployment.ipv4"
local mysql = require "mysql"
local ops = require "ops"
local probe = require "ark.lib.deployment.probe"
local site = require "ark.deployment.site"
local ssh = require "ssh"
local server_text = require "shared.lib.server.text"

local M = {}

--- The hosts of an inventory by what they are for: "hosts" that get the platform, and the groups of `site.groups`.
--- `is_named`: whether a group names those that get the platform; otherwise others may be among them.
function M.sort(hosts)
  local sorted, left = {}, {}
  for _, host in ipairs(hosts) do
    local is_apart = false
    for role, group in pairs(site.groups) do
      if ops.list.contains(host.groups, group) then
        sorted[role] = sorted[role] or {}
        table.insert(sorted[role], host)
        is_apart = is_apart or role ~= "arms"
      end
    end
    if not is_apart then left[#left + 1] = host end
  end
  sorted.is_named = sorted.hosts ~= nil
  sorted.hosts = sorted.hosts or left
  return sorted
end

-- Asks all of them at the same time. One that does not answer has a `problem` instead of `seen`.
local function ask_all(hosts, about, password)
  local asked = {}
  local results = ops.each(hosts, { parallel = math.max(#hosts, 1), on_error = "collect" }, function(host)
    return probe.ask(ssh.connect { host = host, as_user = false }, about, password)
  end)
  for i, host in ipairs(hosts) do
    local result = results[i]
    asked[i] = { name = host.name, groups = host.groups, seen = result.value,
      problem = result.error and server_text.message(result.error.message) or nil }
  end
  return asked
end

-- The addresses of the containers' VLAN that are in use, as the first host that answers sees it; nil: nobody looked.
local function used_addresses(hosts, asked, subnet)
  if not subnet or subnet.last - subnet.first >= site.most_addresses then return nil end
  local addresses = {}
  for number = subnet.first + 1, subnet.last - 1 do addresses[#addresses + 1] = ipv4.text(number) end
  for i, host in ipairs(asked) do
    if host.seen and host.seen.has_ping then
      return probe.answering(ssh.connect { host = hosts[i], as_user = false }, addresses)
    end
  end
  return nil
end

local ABOUT_DATABASE = "SELECT VERSION() AS version, @@character_set_server AS charset, "
  .. "@@lower_case_table_names AS lower_case, @@read_only AS is_read_only"

--- What requirement 13 asks of a server of `mysql`: {version, is_mariadb, charset, lower_case, is_read_only}, or
--- {problem}.
function M.ask_database(server)
  local row, failure = ops.try(function() return server:one(ABOUT_DATABASE) end, { "mysql.*", "ssh.*" })
  if failure then return { problem = server_text.message(failure.message) } end
  return {
    version = row.version:match("^[%d.]+"), is_mariadb = row.version:find("MariaDB", 1, true) ~= nil,
    charset = row.charset, lower_case = tonumber(row.lower_case),
    is_read_only = row.is_read_only ~= nil and tonumber(row.is_read_only) ~= 0 and row.is_read_only ~= "OFF",
  }
end

--- Reads only the hosts that get the platform. Returns what `ark.lib.deployment.requirements` calls `world.hosts`.
function M.read_hosts(sorted, about, password) return ask_all(sorted.hosts, about, password) end

--- Reads the site. `sorted`: from `M.sort`. `about`: see `ark.lib.deployment.probe`, and `subnet`. `password`: for
--- sudo. Returns what `ark.lib.deployment.requirements` calls a world.
function M.read(sorted, about, password)
  local world = { about = about, others = { has_arms = sorted.arms ~= nil } }
  world.hosts = M.read_hosts(sorted, about, password)
  for _, role in ipairs { "drds_test", "edas_test" } do
    if sorted[role] then world.others[role] = ask_all(sorted[role], {}) end
  end
  if sorted.database then world.others.database = M.ask_database(mysql.connect(sorted.database[1])) end
  world.others.used = used_addresses(sorted.hosts, world.hosts, about.subnet)
  return world
end

return M
