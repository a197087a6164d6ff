-- Fixes for requirements that opshost can make true. Kernel parameters are set without a question; before a firewall or
-- SELinux is switched off, a person decides.
local data = require "data"
local findings = require "ark.lib.deployment.findings"
local library = require "ark.library"
local lists = require "ark.lib.lists"
local site = require "ark.deployment.site"
local ssh = require "ssh"
local sysctl = require "ark.lib.deployment.sysctl"

local M = {}

-- A host whose files and programs are used as root.
local function open(host, password)
  local as_root = { as_user = host.user ~= "root" and "root" or nil }
  if as_root.as_user and password then as_root.as_user_password = password end
  return { name = host.name, ssh = ssh.connect { host = host, as_user = false }, as_root = as_root, kept = {} }
end

local function with(host, options)
  for name, value in pairs(host.as_root) do options[name] = value end
  return options
end

local function run(host, setting, values)
  host.ssh:run(library:command("deployment.commands." .. setting, values), with(host, { repeatable = true }))
end

-- Writes a file if its text changes. The drop-in is always written in the same way, since a plan cannot know whether an
-- earlier step will have made it.
local function correct(host, path, change)
  local exists = host.ssh:exists(path, with(host, {}))
  if exists and path ~= sysctl.drop_in then return host.ssh:edit(path, change, with(host, { repeatable = true })) end
  local text = exists and host.ssh:read_file(path, with(host, {})) or ""
  if change(text) ~= text then host.ssh:write_file(path, change(text), with(host, { mode = "0644" })) end
  return nil
end

local function set_parameter(ctx, host, seen, key)
  if not sysctl.is_set(seen, key) then
    ctx:step("set " .. key, {
      run = function() run(host, "set_kernel_parameter", { KEY = key, VALUE = tostring(sysctl.wanted[key].value) }) end,
      repeatable = true,
    })
  end
  local wrong, is_there = sysctl.lasting(seen, key)
  if not is_there then wrong = { sysctl.drop_in } end
  for _, path in ipairs(wrong) do
    -- With the parameters of earlier steps, whose changes a plan does not find in the file.
    host.kept[path] = host.kept[path] or {}
    table.insert(host.kept[path], key)
    ctx:step(("keep %s in %s"):format(key, path), {
      run = function()
        correct(host, path, function(text)
          for _, one in ipairs(host.kept[path]) do text = sysctl.corrected(text, one) end
          return text
        end)
      end,
      repeatable = true,
    })
  end
end

local function stop_firewalls(ctx, host, seen)
  for _, unit in ipairs(seen.firewalls.running) do
    ctx:step("stop " .. unit, { run = function() run(host, "stop_firewall", { UNIT = unit }) end, repeatable = true })
  end
  for _, unit in ipairs(seen.firewalls.enabled) do
    ctx:step("disable " .. unit, {
      run = function() run(host, "disable_firewall", { UNIT = unit }) end, repeatable = true,
    })
  end
end

local SELINUX = "/etc/selinux/config"

local function switch_selinux_off(ctx, host, seen)
  if seen.selinux == "enforcing" then
    ctx:step("SELinux is permissive", { run = function() run(host, "selinux_permissive") end, repeatable = true })
  end
  if seen.selinux_config == "disabled" then return end
  ctx:step("SELinux is disabled at boot", {
    run = function()
      correct(host, SELINUX, function(text)
        local settings = data.edit_assignments(text, { file = SELINUX })
        settings:set("SELINUX", "disabled")
        return settings:text()
      end)
    end,
    repeatable = true,
  })
end

-- `number`: of the requirement. `ask`: the question before it, about the hosts in "%s"; `name`: its name.
local FIXES = {
  { number = 5, run = stop_firewalls, name = "stop the firewall",
    ask = "Stop the firewall on %s, and keep it off at boot? All its listening ports become reachable." },
  { number = 6, run = switch_selinux_off, name = "switch SELinux off",
    ask = "Switch SELinux off on %s? It becomes permissive now, and disabled after the next boot." },
  { number = 9, run = function(ctx, host, seen) set_parameter(ctx, host, seen, "net.ipv4.ip_forward") end },
  { number = 23, run = function(ctx, host, seen) set_parameter(ctx, host, seen, "vm.max_map_count") end },
}

local function fix_for(requirement)
  return lists.find(FIXES, function(fix) return fix.number == requirement.number end)
end

--- Whether opshost can make a requirement true.
function M.is_known(requirement) return fix_for(requirement) ~= nil end

-- The indexes of the hosts that fail.
local function failing(row)
  local indexes = {}
  for j, cell in ipairs(row.cells) do
    if cell.state == "fail" then indexes[#indexes + 1] = j end
  end
  return indexes
end

local function is_wanted(ctx, fix, names)
  return not fix.ask or ctx:choose(fix.name, {
    text = fix.ask:format(names), choices = { "yes", "no" }, assume = "yes",
  }) == "yes"
end

-- The numbers of the fixes for each host, by its index; the dangerous ones only if a person wants them.
local function choose(ctx, rows, hosts)
  local chosen = {}
  for _, row in ipairs(rows) do
    local fix = fix_for(row.requirement)
    local indexes = fix and failing(row) or {}
    if #indexes > 0 and is_wanted(ctx, fix, findings.each_name(hosts, indexes)) then
      for _, j in ipairs(indexes) do
        chosen[j] = chosen[j] or {}
        chosen[j][fix.number] = true
      end
    end
  end
  return chosen
end

-- An inventory may have jump hosts and other products, too.
local function confirm_hosts(ctx, rows, hosts)
  local is_failing = {}
  for _, row in ipairs(rows) do
    for _, j in ipairs(M.is_known(row.requirement) and failing(row) or {}) do is_failing[j] = true end
  end
  local indexes = {}
  for j in ipairs(hosts) do indexes[#indexes + 1] = is_failing[j] and j or nil end
  if #indexes == 0 then return end
  ctx:confirm("hosts of the platform", {
    text = ("No group %s of the inventory lists the platform's hosts. Are these its hosts, and may they be changed: "
      .. "%s?"):format(site.groups.hosts, findings.each_name(hosts, indexes)),
  })
end

--- Makes true what can be. `sorted`: from `ark.lib.deployment.survey`. `world` and `rows`: what was found on its hosts;
--- a resume needs the same. `password`: for sudo. Returns whether there was something to do.
function M.run(ctx, sorted, world, rows, password)
  if not sorted.is_named then confirm_hosts(ctx, rows, world.hosts) end
  local chosen, work, about = choose(ctx, rows, world.hosts), {}, {}
  for j, host in ipairs(sorted.hosts) do
    if chosen[j] then
      work[#work + 1], about[host.name] = host, { fixes = chosen[j], seen = world.hosts[j].seen }
    end
  end
  -- The hosts themselves, so that no other run changes them meanwhile.
  local results = ctx:each(work, { parallel = math.max(#work, 1), on_error = "collect" }, function(host)
    local opened, is_chosen = open(host, password), about[host.name].fixes
    for _, fix in ipairs(FIXES) do
      if is_chosen[fix.number] then fix.run(ctx, opened, about[host.name].seen) end
    end
  end)
  local failures = lists.collect(results.failed, function(one) return one.item.name .. ": " .. one.error.message end)
  if #failures > 0 then
    ctx:fail(("%d of %d hosts could not be corrected:\n  %s"):format(#failures, #work, table.concat(failures, "\n  ")))
  end
  return #work > 0
end

return M
