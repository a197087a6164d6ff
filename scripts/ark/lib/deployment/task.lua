-- The task of an installation: Panama's archive with the run script of each container. The scripts have passwords, so
-- their text and their variables may not get into the journal.
local ipv4 = require "ark.lib.deployment.ipv4"
local placement = require "ark.lib.deployment.placement"
local run_scripts = require "ark.lib.run_scripts"
local shell_words = require "ark.lib.shell_words"
local site = require "ark.deployment.site"

local M = {}

--- The name of the task and the path of its archive on the client host. `wanted`: "task_7" or "7"; nil: there is only
--- one.
function M.find(ctx, client, folder, wanted)
  local tasks, names = folder .. "/" .. site.tasks, {}
  if client.ssh:exists(tasks) then
    for _, file in ipairs(client.ssh:list(tasks)) do
      local name = file.name:match("^(.+)%.tgz$") or file.name:match("^(.+)%.tar%.gz$")
      if name and (not wanted or name == wanted or name == "task_" .. wanted) then
        names[#names + 1] = name
        names[name] = tasks .. "/" .. file.name
      end
    end
  end
  if #names == 1 then return names[1], names[names[1]] end
  if #names > 1 then ctx:refuse("there are several tasks; name one with --task", table.concat(names, ", ")) end
  return ctx:refuse(("%s on %s has no archive of %s; download its run scripts from Panama to that "
    .. "directory"):format(tasks, client.name, wanted and "the task " .. wanted or "a task"))
end

-- Prints each file of an archive behind a line with its size and its name.
local READ = [[tar -xf "$0" --to-command='printf "%s %s\n" "$TAR_SIZE" "$TAR_FILENAME"; cat']]

--- Reads that output: a list of {path, text}.
function M.files(output)
  local files, at = {}, 1
  while at <= #output do
    local size, path, behind = output:match("^(%d+) ([^\n]*)\n()", at)
    if not size then error("the archive of the task cannot be read: tar is not GNU tar", 0) end
    at = behind + tonumber(size)
    files[#files + 1] = { path = path, text = output:sub(behind, at - 1) }
  end
  return files
end

-- The number of commands that may make a container, also with options in front of "run".
local function count_runs(text)
  local count = 0
  for _, words in ipairs(shell_words.commands(text)) do
    local is_docker, is_run = false, false
    for _, word in ipairs(words) do
      is_run = is_run or is_docker and (word == "run" or word == "create")
      is_docker = is_docker or word:match("[^/]*$") == "docker"
    end
    if is_run then count = count + 1 end
  end
  return count
end

-- As run_scripts.parse, but raises a text for a script whose container would be left out.
local function parse(text)
  local spec, count = run_scripts.parse(text), count_runs(text)
  if count > 1 then error(("it makes %d containers; give each a script of its own"):format(count), 0) end
  if count == 1 and not spec then error("its container is not created by a plain `docker run`", 0) end
  -- The name becomes that of a file.
  if spec and not (spec.name or ""):find("^%w[%w_.-]*$") then
    error("its container has no valid --name", 0)
  end
  return spec
end

--- The run scripts of an archive: a list of {name, text, spec, host, component, product, class, pair, labels, address},
--- with the fields of a container as `ark.lib.run_scripts` has them. `host`: of the folder that it is in, nil if that
--- is named after none.
function M.read(ctx, client, archive, host_names)
  local scripts, problems = {}, {}
  local result = client.ssh:read({ "bash", "-c", READ, archive })
  if (result.stdout_dropped or 0) > 0 then
    ctx:refuse(archive .. " has more text than opshost reads; keep only the run scripts in it")
  end
  for _, file in ipairs(M.files(result.stdout)) do
    local ok, spec = pcall(parse, file.text)
    if not ok then
      problems[#problems + 1] = ("%s: %s"):format(file.path, tostring(spec))
    elseif spec then
      local script = run_scripts.container({ name = spec.name, spec = spec },
        run_scripts.host_in(file.path, host_names))
      script.text, script.spec = file.text, spec
      scripts[#scripts + 1] = script
    end
  end
  if #problems > 0 then
    ctx:refuse(("run scripts of %s are not understood:\n  %s"):format(archive, table.concat(problems, "\n  ")))
  end
  if #scripts == 0 then ctx:refuse(archive .. " has no run script of a container") end
  table.sort(scripts, function(one, other) return one.name < other.name end)
  return scripts
end

--- Why containers of these scripts could not all run in a network {name, pool}: a list of texts.
function M.problems(scripts, network)
  local problems, owners, is_known = {}, {}, {}
  local function add(script, text, ...) problems[#problems + 1] = script.name .. ": " .. text:format(...) end
  for _, script in ipairs(scripts) do
    local address = script.address
    if is_known[script.name] then
      add(script, "two run scripts create it")
    elseif address and script.spec.network ~= network.name then
      add(script, "its network is %s, and not %s", script.spec.network or "Docker's own", network.name)
    elseif address and not ipv4.is_in(network.pool, ipv4.number(address) or -1) then
      add(script, "its address %s is not among %s to %s", address, ipv4.text(network.pool.first),
        ipv4.text(network.pool.last))
    elseif address and owners[address] then
      add(script, "%s has the address %s, too", owners[address], address)
    elseif address then
      owners[address] = script.name
    end
    is_known[script.name] = true
  end
  return problems
end

-- The labels that Swarm looks for on a host: '["nodetype==drds"]'.
local function wanted_labels(script)
  local labels = {}
  for name, value in (script.labels[run_scripts.CONSTRAINTS] or ""):gmatch('"([^"=]+)==([^"]*)"') do
    labels[name] = value
  end
  return next(labels) and labels or nil
end

-- A constraint of a script that is no "label==value", or that a later one contradicts; nil: it has none.
local function other_constraint(script)
  for rule in (script.labels[run_scripts.CONSTRAINTS] or ""):gmatch('"([^"]*)"') do
    local name, value = rule:match("^([^=]+)==(.*)$")
    if not name or wanted_labels(script)[name] ~= value then return rule end
  end
  return nil
end

--- What containers have in common that belong on different hosts. In the network of a host all control databases have
--- the same port.
function M.kind_of(script)
  if script.class == "database" and script.spec.network == "host" then return "control databases" end
  return ("%s_%s"):format(script.component or script.name, script.product or "")
end

--- Gives each script its `host`. `places`: from M.places, in a resume as the first attempt had them. Returns the names
--- that only one of both has.
function M.assign(scripts, places)
  local strangers, is_known = {}, {}
  for _, script in ipairs(scripts) do
    script.host, is_known[script.name] = places[script.name], true
    if not script.host then strangers[#strangers + 1] = script.name end
  end
  for name in pairs(places) do
    if not is_known[name] then strangers[#strangers + 1] = name end
  end
  table.sort(strangers)
  return strangers
end

--- Where the containers go: {name = host}, and a list of problems. `hosts`: a list of {name, labels}. `there`: {name =
--- host} of the containers that exist; they stay where they are.
function M.places(scripts, hosts, there)
  local places, problems, counted, by_name = {}, {}, {}, {}
  for i, host in ipairs(hosts) do
    counted[i] = { name = host.name, labels = host.labels, count = 0, by_component = {} }
    by_name[host.name] = counted[i]
  end
  local function put(script, host)
    local counts, kind = by_name[host], M.kind_of(script)
    places[script.name] = host
    counts.count, counts.by_component[kind] = counts.count + 1, (counts.by_component[kind] or 0) + 1
  end
  local function choose(script)
    local rule = other_constraint(script)
    local host, problem = placement.choose(counted, { name = M.kind_of(script), labels = wanted_labels(script) })
    if rule then
      problem = ("%s: its constraint %s is not understood; put its script in a folder with the name of its host")
        :format(script.name, rule)
    end
    if not problem then return put(script, host.name) end
    if problems[#problems] ~= problem then problems[#problems + 1] = problem end
    return nil
  end
  for _, script in ipairs(scripts) do
    local host = there[script.name] or script.host
    if host then put(script, host) end
  end
  -- Containers with labels have fewer hosts to choose from, so they come first.
  for _, has_labels in ipairs { true, false } do
    for _, script in ipairs(scripts) do
      if not places[script.name] and (wanted_labels(script) ~= nil) == has_labels then choose(script) end
    end
  end
  return places, problems
end

return M
