-- What the faults of servers share: shell lines, clients in the background, and sites.
local catalogue, machine = require "products.triage.catalogue", require "local"

local tools = {}

function tools.sh(line, ...) return machine.run({ "bash", "-ec", line, "bash", ... }, { timeout = "2m" }).stdout end

--- A fault of the catalogue that lasts while a shell line runs in the background. Its `make` runs before the line, and
--- its `repair` after the line's end.
function tools.with_client(line, fault)
  local make, repair, pid = fault.make, fault.repair, nil
  function fault.make()
    if make then make() end
    pid = tools.sh([[setsid bash -c "$1" </dev/null &>/dev/null & echo $!]], line):match("%d+")
  end
  function fault.repair()
    if pid then tools.sh([[kill -KILL -- "-$1" || true]], pid) end
    pid = nil
    if repair then repair() end
  end
  return fault
end

--- A fault that one shell line makes, and another one repairs.
function tools.by_shell(make, repair, fault)
  fault.make, fault.repair = function() tools.sh(make) end, function() tools.sh(repair) end
  return fault
end

--- A site that runs only these areas. `settings` is the Lua source of all settings of site.lua.
function tools.site(inventory, areas, settings)
  local site = catalogue.site { inventory = inventory, args = { "--only", areas } }
  machine.write_file(site.scripts .. "/site.lua", ("return { settings = %s }"):format(settings))
  return site
end

function tools.inventory(text)
  local file = machine.temp() .. "/hosts.ini"
  machine.write_file(file, (text:gsub("%$([%u%d_]+)", os.getenv)))
  return file
end

return tools
