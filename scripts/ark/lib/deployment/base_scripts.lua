-- The run scripts of the base, made from the settings of the site.
local ops = require "ops"
local run_scripts = require "ark.lib.run_scripts"
local site = require "ark.deployment.site"

local M = {}

--- The text with what `words` has in the place of words in capitals.
function M.filled(text, words) return (text:gsub("[%u_]+", words)) end

--- The name of a registry in front of an image; nil: it has none.
function M.registry_of(image)
  local first = image:match("^([^/]+)/")
  return first and (first:find("[.:]") or first == "localhost") and first or nil
end

--- The complete name of the image that a setting means, or nil and why there is none. `images`: names in the packages,
--- without a registry; `registry`: the name under which the hosts know it.
function M.image(wanted, images, registry)
  if M.registry_of(wanted) then return wanted end
  local found = ops.list.filter(images, function(image) return image:find(wanted, 1, true) end)
  if #found == 1 then return registry .. "/" .. found[1] end
  return nil, #found == 0 and "no package has an image whose name contains " .. wanted
    or ("several images have %s in their names: %s"):format(wanted, table.concat(found, ", "))
end

local function belongs(entry, host, about)
  if entry.on == "client" then return host.name == about.client end
  return entry.on ~= "managers" or about.is_manager[host.name] == true
end

local function script_of(entry, host, words)
  local text = ("docker run -d --restart=always --name=%s %s\n"):format(entry.name, M.filled(entry.run, words))
  local spec = run_scripts.parse(text)
  local script = run_scripts.container({ name = entry.name, spec = spec }, host.name)
  script.text, script.spec, script.saved = "#!/bin/sh\nexec " .. text, spec, entry.saved
  return script
end

local function entries_for(mode)
  return ops.list.filter(site.base_containers, function(entry)
    return not entry.mode or entry.mode == (mode or "physical")
  end)
end

--- The run scripts of the base: a list as `ark.lib.deployment.task` has them, in the order of their start; and a list
--- of problems. Fields of `about`:
---   hosts         a list of {name, address}
---   client        the name of the client host
---   managers      the hosts with Swarm managers, as in `hosts`
---   images        names of all images in the packages; `registry`: the name under which the hosts know them
---   folder        of the image registry
---   mode          "physical" (default) or "virtual" machines
---   is_online     true: the hosts reach the registries of the images, and need none of their own
function M.read(about)
  local scripts, problems, addresses, servers = {}, {}, {}, {}
  about.is_manager = {}
  for i, host in ipairs(about.managers) do
    addresses[i], servers[i], about.is_manager[host.name] = host.address, host.address .. ":2181", true
  end
  for _, entry in ipairs(entries_for(about.mode)) do
    local image, problem = entry.image, nil
    if not entry.saved then image, problem = M.image(entry.image, about.images, about.registry) end
    if problem then problems[#problems + 1] = ("%s: %s"):format(entry.name, problem) end
    local is_needed = image and not (entry.saved and about.is_online)
    for _, host in ipairs(is_needed and about.hosts or {}) do
      if belongs(entry, host, about) then
        scripts[#scripts + 1] = script_of(entry, host, {
          IMAGE = image, HOST = host.name, ADDRESS = host.address, REGISTRY = about.folder,
          MANAGERS = table.concat(addresses, ","), ZOOKEEPERS = table.concat(servers, ","),
        })
      end
    end
  end
  return scripts, problems
end

return M
