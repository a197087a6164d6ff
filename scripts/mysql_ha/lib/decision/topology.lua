-- The facts as a graph of sources and replicas, for the rules in this directory.
local list, transactions = require "ops.list", require "mysql_ha.lib.transactions"

local topology = {}

---@class mysql_ha.View
---@field settings { lossless: boolean, keepalived: boolean, max_lag: integer }
---@field selection string
---@field members mysql_ha.Member[]
---@field by_name table<string, mysql_ha.Member>
---@field up mysql_ha.Member[]
---@field silent mysql_ha.Member[]  all others
---@field source table<mysql_ha.Member, mysql_ha.Member?>
---@field replicas table<mysql_ha.Member, mysql_ha.Member[]>
---@field pair mysql_ha.Pair?
---@field reconsider fun(request: mysql_ha.Request): mysql_ha.Decision  a request may name another side of the pair
---@field roles mysql_ha.Roles
---@field findings mysql_ha.Finding[]
---@field outage mysql_ha.Finding?
---@field earlier_failure mysql_ha.EarlierFailure?
local View = {}
View.__index = View

---@param facts mysql_ha.Facts
---@param settings table
---@return mysql_ha.View
function topology.of(facts, settings)
  local view = setmetatable({ settings = settings, selection = facts.selection, members = facts.members, by_name = {},
    up = {}, silent = {}, source = {}, replicas = {} }, View)
  for _, member in ipairs(facts.members) do
    view.by_name[member.name] = member
    table.insert(member.state == "up" and view.up or view.silent, member)
  end
  -- A dead server cannot report its id. If it is the only silent one, a source that is silent too is taken for it.
  local only = #view.silent == 1 and view.silent[1] or nil
  for _, member in ipairs(view.up) do
    local channel = member.replica
    if channel then
      local may_be_only = only and channel.io ~= "running" and not member.writable
        and (only.origin or channel.origin) == (channel.origin or only.origin)
      view.source[member] = view.by_name[channel.source or ""] or may_be_only and only or nil
    end
  end
  for _, member in ipairs(facts.members) do
    view.replicas[member] = list.filter(view.up, function(other)
      return other ~= member and view:is_below(other, member)
    end)
  end
  return view
end

--- The server at the top of a member's chain of sources, which may be the member itself.
---@param member mysql_ha.Member
---@return mysql_ha.Member?  nil: the chain is a ring, or leaves the group
function View:top(member)
  for _ = 1, #self.members do
    if not member.replica then return member end
    member = self.source[member] --[[@as mysql_ha.Member]]
    if not member then return nil end
  end
  return nil
end

--- Whether a member gets its transactions from another one, also through further replicas.
---@param member mysql_ha.Member
---@param other mysql_ha.Member
---@return boolean
function View:is_below(member, other)
  local source = self.source[member]
  for _ = 1, #self.members do
    if source == other or not source then return source == other end
    source = self.source[source]
  end
  return false
end

---@param member mysql_ha.Member
---@return mysql_ha.Member[]  its replicas, and theirs
function View:below(member) return self.replicas[member] end

---@param source mysql_ha.Member
---@return mysql_ha.Member[]  those that point to it directly
function View:replicas_of(source)
  return list.filter(self.up, function(member) return self.source[member] == source end)
end

--- The servers in which a member's transactions may be local statements: itself, and the replicas above it.
---@param member mysql_ha.Member
---@param top mysql_ha.Member  the primary
---@return table<string, boolean>  their names in GTIDs
function View:local_origins(member, top)
  local origins = {}
  for _, other in ipairs(self:below(top)) do
    if other == member or self:is_below(member, other) then origins[other.origin] = true end
  end
  return origins
end

---@param member mysql_ha.Member
---@return mysql_ha.Member[]  the other servers that are up
function View:others(member) return list.filter(self.up, function(other) return other ~= member end) end

--- The other side, if the member is one of a two-way pair.
---@param member mysql_ha.Member
---@return mysql_ha.Member?
function View:partner(member)
  local names = self.pair and self.pair.names or {}
  return self.by_name[member.name == names[1] and names[2] or member.name == names[2] and names[1] or ""]
end

--- Whether two servers replicate from each other, and nothing shows which of them is the primary.
---@return boolean
function View:is_undecided() return self.pair ~= nil and self.pair.is_ring and not self.pair.head end

--- A replica that is connected to this server.
---@param source mysql_ha.Member?  nil: to a server that is not identified
---@return mysql_ha.Member?
function View:listener(source)
  return list.filter(self.up, function(member)
    local channel = member.replica
    -- An I/O thread that waits for space reads nothing, so it does not notice that its source has died.
    return channel ~= nil and channel.io == "running" and self.source[member] == source
      and not (channel.is_paused and source and source.state ~= "up")
  end)[1]
end

---@param words string  such as "rejoin --target db1"
---@return string
function View:command(words) return "opshost run mysql_ha." .. words .. self.selection end

--- A finding or a refusal.
---@param server mysql_ha.Member?
---@param text string
---@param words string?
---@param advice string?  a sentence that ends with the command; default: "; run"
---@return mysql_ha.Finding
function View:finding(server, text, words, advice)
  local command = words and self:command(words) or nil
  return { server = server and server.name, command = command,
    text = advice and ("%s. %s `%s`"):format(text, advice, command) or text }
end

--- A refusal that leads to the most urgent finding.
---@param reason string
---@return mysql_ha.Finding
function View:redirect(reason)
  local first = self.findings[1]
  return first and { server = first.server, command = first.command, text = reason .. ": " .. first.text }
    or { text = reason }
end

---@param finding mysql_ha.Finding
---@return string
function topology.sentence(finding)
  local is_named = not finding.command or finding.text:find("`" .. finding.command .. "`", 1, true)
  return is_named and finding.text or ("%s; run `%s`"):format(finding.text, finding.command)
end

---@param members mysql_ha.Member[]
---@return string[]
function topology.names(members) return list.map(members, function(member) return member.name end) end

--- Follows the advice to start these servers. A fenced server does not start, and `rejoin` needs a primary.
---@param members mysql_ha.Member[]
---@param selection string?  of the view
---@return string  empty if none is fenced
function topology.fence_advice(members, selection)
  local fenced = topology.names(list.filter(members, function(member) return member.is_fenced end))
  return fenced[1] and (" (to remove the fence of %s, use `opshost run mysql_ha.start --target %s%s`)")
    :format(table.concat(fenced, " and "), table.concat(fenced, ","), selection or "") or ""
end

---@return string
function View:advice_to_start()
  return "Start the servers that are down" .. topology.fence_advice(self.silent, self.selection)
end

---@param member mysql_ha.Member
---@return string  the source as the replica names it
function topology.address(member) return ("%s:%d"):format(member.replica.host, member.replica.port) end

--- The error of an I/O thread whose position the source does not have. The second code is that of MySQL 8.
local LOG_IS_GONE = { [1236] = true, [13114] = true }

---@param member mysql_ha.Member  a replica
---@return boolean
function topology.has_lost_its_position(member)
  return member.replica.io_error ~= nil and LOG_IS_GONE[member.replica.io_error.errno] == true
end

--- The first of the best.
---@generic T
---@param items T[]
---@param ranks fun(item: T): any[]  numbers or booleans, the most important first; higher or true is better
---@return T?
function topology.best(items, ranks)
  local best, highest
  for _, item in ipairs(items) do
    local own = list.map(ranks(item), function(rank) return rank == true and 1 or rank or 0 end)
    local i = 1
    while highest and own[i] and own[i] == highest[i] do i = i + 1 end
    if not highest or own[i] and own[i] > highest[i] then best, highest = item, own end
  end
  return best
end

---@param member mysql_ha.Member
---@return number  8004 for the series 8.4. Replication works from an older series to a newer one only
function topology.series(member)
  local major, minor = member.version:match("^(%d+)%.(%d+)")
  return major * 1000 + minor
end

--- The part of a set that a member has written itself, and the rest.
---@param set string
---@param member mysql_ha.Member
---@return string own
---@return string rest
function topology.own(set, member) return transactions.divide(set, { [member.origin or ""] = true }) end

return topology
