-- Where the facts cannot tell two truths apart. A run that ends in one of these is counted, and is no failure.
local servers = require "products.mysql_ha.states.servers"

local limits = {}

local function has_reused_a_gtid(world)
  local seen = {}
  for _, one in ipairs(world.transactions) do
    if seen[one.key] then return true end
    seen[one.key] = true
  end
  return false
end

limits.ALL = {
  -- A server that has lost transactions of its own, in a crash or a rebuild, gives their GTIDs to new ones. A replica
  -- that was away meanwhile still has the old ones, and only a comparison of the rows would show that.
  { "a GTID was used twice", function(world, failure)
    return failure.kind == "false health" and has_reused_a_gtid(world)
  end },

  -- MariaDB shows only the last GTID of each server. If a replica has a transaction that a failover with --accept-loss
  -- left out, or lacks one that it let in, the fork in its history disappears behind later GTIDs. It then has other data, or cannot connect.
  { "MariaDB hides a fork", function(world, failure)
    if not world.is_mariadb or failure.kind ~= "false health" and failure.kind ~= "opens in vain" then return false end
    for _, one in ipairs(world.transactions) do
      for _, server in ipairs(one.is_given_up and world or {}) do
        if servers.has(server, one) and server.log[#server.log] ~= one or server.applied == one then return true end
      end
    end
  end },

  -- A replica's own transactions are local statements, or writes from its time as the primary. If the old primary's
  -- log cannot be read and no other replica is left, nothing shows which. Every pair has them after a switchover.
  { "the last replica's own transactions are kept", function(world, failure)
    return failure.kind == "spreads a local statement" and world.was_alone
  end },

  -- The opposite case: only the server that wrote them has such writes, and it is a read-only replica. The primary has
  -- lost them in a crash, or somebody promoted the replica by hand and it has restarted with its former source. They
  -- count as errant, and `rejoin` saves them to a file.
  { "a replica's own writes count as errant", function(world, failure)
    local transaction = failure.kind == "loses a write" and failure.transaction
    local origin = transaction and transaction.origin
    if not (origin and origin.channel and origin.process == "up" and servers.has(origin, transaction)) then return false end
    for _, server in ipairs(world) do
      local is_its_replica = server.channel and server.channel.source == origin
      if server ~= origin and not is_its_replica and servers.has(server, transaction) then return false end
    end
    return origin.starts > 1 or failure.new.has_doubtful_log
  end },
}

function limits.that_explains(world, failure)
  for _, limit in ipairs(limits.ALL) do
    if limit[2](world, failure) then return limit[1] end
  end
end

return limits
