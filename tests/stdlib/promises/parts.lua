-- What the generated procedures call. A host is a directory: hosts.py keeps its flags, and serves its commands.
local ensure = require "ops.ensure"
local machine = require "local"

local parts = {}

function parts.host(ctx, name)
  local host = { name = name, on = ensure.on(ctx, machine, { backups = os.getenv "SITE" .. "/backups" }) }

  function host.path(file) return name .. "/etc/" .. file end

  function host.has(flag) return function() return machine.exists(name .. "/flags/" .. flag) ~= nil end end

  function host.lacks(flag) return function() return not host.has(flag)() end end

  function host.sends(node, ...)
    local verbs = { ... }
    return function()
      for _, verb in ipairs(verbs) do machine.run { "site", verb, name, node } end
    end
  end

  function host.position() return machine.read_file(name .. "/position") end

  --- The same host, with commands that name a position of its data.
  function host.carrying(position)
    local function carries(node, verb) return function() machine.run { "site", verb, name, node, position } end end
    return setmetatable({ carries = carries }, { __index = host })
  end

  --- The health check of a block. It is a command, so that the log has it, and a state can expire during it.
  function host.verifies(node)
    return function() return machine.read({ "site", "verify", name, node }).stdout == "healthy" end
  end

  --- Reads a file, sends two unrepeatable commands, and writes what it has read with or without the node's line.
  function host.rewrites(node, verb)
    return function()
      local line = node .. " = new\n"
      local text = machine.read_file(host.path "notes"):gsub(line, "")
      host.sends(node, "prepare", verb)()
      machine.write_file(host.path "notes", text .. (verb == "apply" and line or ""))
    end
  end

  --- Logs that the script has come this far. It is also a place for a kill between two steps.
  function host.reached(node)
    if os.getenv "GOES_FORWARD" and not ctx.planning then machine.read { "site", "reached", name, node } end
  end

  return host
end

return parts
