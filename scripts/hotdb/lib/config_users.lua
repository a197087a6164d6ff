-- The compute nodes that work with one config database. An upgrade's SQL changes it for all of them. The inventory has
-- the nodes, and the database its connections: also those of nodes that the inventory does not have.
local ops = require "ops"
local site_access = require "hotdb.lib.site_access"
local snapshot = require "hotdb.lib.snapshot"

local M = {}

local function is_address_of(host, address)
  return address == host.name or address == host.address or address == host.vars.hotdb_address
end

local function read(node, db)
  if not node:text("conf/server.xml") then return { runs = #node:processes() > 0 } end
  local seen = { runs = #node:processes() > 0, is_named = db:is_named_by(node), room = snapshot.room_of(node) }
  seen.serves = seen.runs and node.machine:port_answers(node:ports().service)
  return seen
end

-- What a node does with the database `db`; nil: nothing. `is_client`: whether its host is connected with it.
-- `is_silent`: whether the host could not be asked before.
local function look(node, db, is_client, is_silent)
  local seen = not is_silent and ops.try(function() return read(node, db) end, { "ssh.*" })
  local function answer(works, about)
    return { name = node.name, works = works, runs = not seen or seen.runs, is_silent = not seen, about = about }
  end
  if not seen then
    return answer(is_client, "cannot be queried, and is " .. (is_client and "" or "not ") .. "connected with it")
  end
  if not seen.is_named and not (is_client and seen.runs) then return nil end
  if seen.room == "recovery" and not seen.serves then
    return answer(false, "is in the recovery room, which gets the changes by replication")
  end
  return answer(seen.runs, seen.runs and "runs" or "is stopped; upgrade it before it starts again")
end

-- The hosts that may have a node with the database: those in the group, and others that are connected with it. Further
-- results: the connected ones, by name; those that are not among `hosts`; whether other accounts are seen.
local function candidates(db, hosts)
  local list, is_client, strangers = site_access.select(hosts, "nodes"), {}, {}
  local clients, sees_others = db:clients()
  for _, client in ipairs(clients) do
    local host = ops.list.filter(hosts, function(one) return is_address_of(one, client.address) end)[1]
    if not host then
      strangers[#strangers + 1] = client
    else
      -- The platform is connected, too: whether a node runs is seen on the host.
      if not is_client[host.name] and not site_access.is_in(host, "nodes") then list[#list + 1] = host end
      is_client[host.name] = true
    end
  end
  return list, is_client, strangers, sees_others
end

--- The other compute nodes that use the config database `db` (`hotdb.lib.config_db`): a list of {name, works, runs,
--- is_silent, about}. `works`: a change of its tables would hit a node at work. `runs`: it runs, or cannot be asked.
--- `hosts`: the inventory's. `nodes`: the own ones, which are left out. `before`: an earlier result; hosts that were
--- silent then are not asked again. The second result is for `ask_about`.
function M.find(db, hosts, nodes, before)
  local own, is_silent = site_access.names(nodes), {}
  for _, one in ipairs(before or {}) do is_silent[one.name] = one.is_silent end
  local list, is_client, strangers, sees_others = candidates(db, hosts)
  local others = ops.list.filter(list, function(host) return not ops.list.contains(own, host.name) end)
  local seen = site_access.ask_all(site_access.programs(others, "node"), function(node)
    return look(node, db, is_client[node.name] == true, is_silent[node.name] == true) or false
  end)
  return ops.list.filter(seen, function(one) return one end), { strangers = strangers, sees_others = sees_others }
end

--- Whether a node that runs uses the database: its server.xml may have another name for the server.
function M.uses(db, node)
  if db:is_named_by(node) then return true end
  local host = node.machine.host
  return ops.list.filter((db:clients()), function(client) return is_address_of(host, client.address) end)[1] ~= nil
end

--- Whether none of these nodes, from `find`, works with the database. Returns a boolean and what was seen.
function M.none_works(others)
  local working = ops.list.filter(others, function(one) return one.works end)
  return #working == 0, #working == 0 and "no other compute node works with it" or M.text(working, "; ")
end

--- These nodes as text for people, by default a line for each.
function M.text(others, separator)
  return table.concat(ops.list.map(others, function(one) return one.name .. " " .. one.about end), separator or "\n")
end

--- Asks a person about nodes that the inventory may lack. `unknown`: the second result of `find`. `shown`: the database
--- as text.
function M.ask_about(ctx, unknown, shown)
  if not unknown.sees_others then
    ctx:confirm("all compute nodes are known", {
      text = ("The account for %s sees no connections of other accounts; it needs the PROCESS privilege for that. Does "
        .. "the inventory have all compute nodes that use this database?"):format(shown),
    })
  end
  if #unknown.strangers == 0 then return end
  local clients = {}
  for i, one in ipairs(unknown.strangers) do clients[i] = ("%s (as %s)"):format(one.address, one.user) end
  local answer = ctx:choose("clients of the config database", {
    text = ("%s is also used by hosts that this run does not know from the inventory: %s. Is none of them a compute "
      .. "node (none), or may one be (node)?"):format(shown, table.concat(clients, ", ")),
    choices = { "none", "node" },
    assume = "none",
  })
  if answer == "none" then return end
  ctx:refuse("another compute node is using " .. shown .. "; stop it, abandon this run, and begin again")
end

return M
