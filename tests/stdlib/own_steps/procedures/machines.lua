-- Connects to the machines of the procedures. For one process, SHORT_LIMIT="HOST|COMMAND|DURATION" gives one command a
-- short timeout, and HEALTH_LIMIT=DURATION shortens the waits for a healthy host.
local ssh = require "ssh"

local machines = { HEALTH_TIMEOUT = os.getenv("HEALTH_LIMIT") or "60s" }

local function timeout_of(machine, argv)
  local host, command, duration = (os.getenv("SHORT_LIMIT") or ""):match("^(.-)|(.-)|(.*)$")
  local line = table.concat(argv, " ")
  if host and (machine == host and line == command or line == command .. " " .. host) then return duration end
end

function machines.connect(name)
  local host = ssh.connect { host = name }
  local machine = { connection = host }
  function machine:run(argv, options)
    options = options or {}
    options.timeout = timeout_of(name, argv)
    return host:run(argv, options)
  end
  function machine:commands(run, undo)
    local function sending(line) return function() self:run { line:match("(%S+) (%S+)") } end end
    return { repeatable = true, run = sending(run), undo = sending(undo) }
  end
  function machine:succeeds(argv) return host:read(argv, { accept = { 0, 1 } }).exit_code == 0 end
  function machine:is_healthy() return self:succeeds { "healthcheck" } end
  return machine
end

return machines
