-- The lab's web site as triage and its visitors see it.
local catalogue, list, machine = require "products.triage.catalogue", require "ops.list", require "local"
local machines, ops, t = require "products.triage.lab.nodes.machines", require "ops", require "testing"

local site = { sh = machines.sh }

-- The checks of a shared and busy machine are not the subject here. The lab cannot date a failure before the boot.
local SETTINGS = ([[{ timeout = "%%s", recent = %d, skip = { "host.pressure", "host.space", "host.memory" }, %%s }]])
  :format(math.min(1800, machine.read_file("/proc/uptime"):match("^%d+") / 2))

--- options.timeout, options.settings (Lua source of further ones), options.inventory (lines to add).
function site.triage(args, options)
  options = options or {}
  local file = machine.temp() .. "/hosts.ini"
  machine.write_file(file, machine.read_file(os.getenv("LAB_WEBSITE_INVENTORY")) .. (options.inventory or ""),
    { mode = "0600" })
  return catalogue.site { inventory = file, env = options.env,
    settings = SETTINGS:format(options.timeout or "30s", options.settings or "") }:triage(unpack(args or {}))
end

--- How many of four requests of a visitor succeed.
function site.successes(path)
  local result = machine.read({ os.getenv("LAB_WEBSITE_REQUESTS"), "4", path }, { accept = { 0, 1 } })
  return tonumber(result.stdout:match("(%d+) of 4"))
end

function site.lab(...) machine.run({ os.getenv("LAB_COMMAND"), ... }, { timeout = "3m" }) end

--- Waits until HAProxy's status of a server begins with this word.
function site.await_state(server, status)
  ops.wait_until(function()
    local states = site.sh("dk1", "echo show stat | socat - /run/haproxy/admin.sock | cut -d, -f2,18")
    return states:find(("\n%s,%s"):format(server, status)) ~= nil
  end, { every = "300ms", timeout = "1m" })
end

--- Findings or remarks as lines of "HOST TEXT | EVIDENCE", in the order of the hosts' names.
function site.lines(findings, check)
  local lines = list.map(list.filter(findings, function(one) return one.check:find(check or "") ~= nil end),
    function(one) return table.concat({ one.host .. " " .. one.text, unpack(one.evidence or {}) }, " | ") end)
  table.sort(lines)
  return lines
end

--- Fails unless one of the lines matches each pattern.
function site.assert_has(findings, ...)
  local lines = site.lines(findings)
  for _, pattern in ipairs { ... } do
    t.truthy(list.filter(lines, function(line) return line:find(pattern) ~= nil end)[1],
      ("nothing matches %q in:\n%s"):format(pattern, table.concat(lines, "\n")))
  end
end

return site
