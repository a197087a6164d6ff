-- Upgrade all packages of a host with apt or dnf, to patch it.
local library, param = require "ops.library", require("ops.procedure").param
local list, text = require "ops.list", require "ops.text"
local hosts, SCRIPT = require "everyday.lib.hosts", require "everyday.lib.packages.upgrade_script"
local daemons, warn_operator = require "everyday.lib.packages.daemons", require "everyday.lib.warn_operator"

local packages = {}

local REMOVE = param.boolean { default = false,
  doc = "true: apt may remove packages to upgrade others, as in `dist-upgrade`" }
local LIST_TIMEOUT = "10m"

--- The script is sent on stdin, so that a failure's message does not quote it.
---@param verb "list"|"upgrade"|"reboot"
---@param options table
---@param listed string[]
---@return string[] command
---@return table options
local function script(verb, options, listed)
  return { "sh", "-s", "packages", verb, options.remove and "remove" or "keep" }, {
    stdin = ("{ listed=$(cat <<'END'\n%s\nEND\n)\n%s} </dev/null\n"):format(table.concat(listed, "\n"), SCRIPT),
    timeout = verb == "upgrade" and options.timeout or LIST_TIMEOUT }
end

--- `changes`: the lines of upgrade_script.lua, sorted. `kept`: the names of packages whose upgrade is kept back.
---@param host any
---@param options table
---@return { changes: string[], kept: string[] }
local function query(host, options)
  local changes, kept = {}, {}
  for _, line in ipairs(text.lines(hosts.of(host):read(script("list", options, {})).stdout)) do
    local name = line:match("^keep (%S+)$")
    table.insert(name and kept or changes, name or line)
  end
  table.sort(changes)
  table.sort(kept)
  return { changes = changes, kept = kept }
end

---@param line string
---@return string  "upgrade curl 7.88.1-9 -> 7.88.1-10"
local function shown(line) return (line:gsub("^(upgrade %S+ %S+) ", "%1 -> ")) end

---@param ctx any
---@param host any
---@param kept string[]
local function log_kept(ctx, host, kept)
  if not kept[1] then return end
  ctx:log(("%s keeps back the upgrades of %s"):format(hosts.name(host), table.concat(kept, ", ")))
end

packages.pending = library.fn {
  name = "packages.pending", arguments = { "ctx", "host", "options" },
  doc = [[
List what `packages.upgraded` would change, as texts such as "upgrade curl 7.88.1-9 -> 7.88.1-10". The list is a fact,
so a resume gets the same one. Use it to skip the drain of a host that is up to date, unless it `needs_reboot`.]],
  options = { remove = REMOVE },
  example = [[if #packages.pending(ctx, host) == 0 then return end]],
  run = function(ctx, host, options)
    local found = ctx:fact("pending upgrades of " .. hosts.name(host), function() return query(host, options) end)
    -- Otherwise the upgrade reports them.
    if not found.changes[1] then log_kept(ctx, host, found.kept) end
    return list.map(found.changes, shown)
  end,
}

packages.needs_reboot = library.fn {
  name = "packages.needs_reboot", arguments = { "ctx", "host" },
  doc = [[
Return true if the host has not booted since `packages.upgraded` has changed it, for example in a run that was
abandoned. A new kernel in /boot and the file /run/reboot-required count too. The result is a fact, and the log has the
reason.]],
  example = [[local is_due = #packages.pending(ctx, host) > 0 or packages.needs_reboot(ctx, host)]],
  run = function(ctx, host)
    local reason = ctx:fact("pending reboot of " .. hosts.name(host), function()
      return text.trim(hosts.of(host):read(script("reboot", {}, {})).stdout)
    end)
    if reason ~= "" then ctx:log(("%s needs a reboot: %s"):format(hosts.name(host), reason)) end
    return reason ~= ""
  end,
}

packages.daemons = library.fn {
  name = "packages.daemons", arguments = { "ctx", "host", "options" },
  doc = [[
Record which enabled services of systemd are running, before the first change. Returns a function that waits, as a step,
until they run again; call it after the upgrade and the reboot. A service that systemd starts on demand may be idle
then. If a service is gone on purpose, skip that step with `--skip-step`.]],
  options = {
    reboot = param.boolean { default = true, doc = "true: also wait for running services that are not enabled, and"
      .. " warn of them first" },
    timeout = param.duration { default = "2m", doc = "how long the services may take to start" },
  },
  example = [[
local await_daemons = packages.daemons(ctx, host)
if packages.upgraded(ctx, host).changed then ensure.on(ctx, host):rebooted() end
await_daemons()]],
  run = function(ctx, host, options)
    local name = hosts.name(host)
    local enabled = ctx:fact("daemons of " .. name, function()
      local found = daemons.running(host)
      if not found.has_systemd then warn_operator(ctx, name .. " has no systemd, so its services are not compared") end
      if options.reboot and found.manual[1] then
        warn_operator(ctx, ("these services of %s are not enabled, and will not run after a reboot: %s. The run then"
          .. " stops until they run. Use `systemctl enable`, or stop them before the run"):format(name,
          table.concat(found.manual, ", ")))
        for _, unit in ipairs(found.manual) do table.insert(found.enabled, unit) end
      end
      return found.enabled
    end, { if_unrecorded = {} })
    return function()
      ctx:wait(("the daemons of %s run again"):format(name), daemons.are_back(host, enabled),
        { timeout = options.timeout, every = "2s", in_rollback = false })
    end
  end,
}

packages.upgraded = library.fn {
  name = "packages.upgraded", arguments = { "ctx", "host", "options" },
  doc = [[
Upgrade all packages, as one step, and return its StepResult. The plan lists each package with its versions, and a saved
plan allows only these. `host` needs root, and the procedure `uses = { ssh = "change" }`.

A rollback does not undo the upgrade. To return to an old version, use `on:package("NAME=VERSION")`.

- The list comes from the repositories as they are now; an unreachable repository is an error. A plan refreshes a
  temporary copy of apt's package lists, or dnf's cache.
- Held packages stay. apt also keeps back an upgrade that would remove a package, unless `remove` is true. The log names
  what apt keeps back. dnf follows its excludes and version locks, and removes obsolete packages and old kernels.
- Nothing prompts, and edited configuration files stay. The packages' scripts may restart services.
- If opshost is killed, the upgrade continues on the host, and a resume waits for it. If dpkg is killed, a resume
  finishes its work. If dnf is killed and leaves duplicates, the step names the command that repairs them.]],
  options = { remove = REMOVE, timeout = param.duration { default = "1h", doc = "how long the upgrade may take" } },
  example = [[
if packages.upgraded(ctx, host).changed then ensure.on(ctx, host):rebooted() end]],
  run = function(ctx, host, options)
    local name, now = "upgrade the packages of " .. hosts.name(host), nil
    local first = ctx:fact(name .. " (list)", function()
      now = query(host, options)
      return now
    end)
    local function is_new(line) return not line:find("^configure ") and not list.contains(first.changes, line) end
    local function upgrade()
      local left = now or query(host, options)
      now = nil
      log_kept(ctx, host, left.kept)
      if not left.changes[1] then return end
      ctx:log(("%s: %s"):format(hosts.name(host), table.concat(list.map(left.changes, shown), ", ")))
      -- The rest of a failed upgrade is sent with the first list, which a saved plan allows.
      local has_new = list.filter(left.changes, is_new)[1]
      hosts.of(host):run(script("upgrade", options, has_new and left.changes or first.changes))
    end
    local title = table.concat(list.map(first.changes, shown), ", ")
      .. (first.kept[1] and "; keep back " .. table.concat(first.kept, ", ") or "")
    return ctx:step(name, { run = upgrade, repeatable = true, title = first.changes[1] and "packages: " .. title or nil,
      irreversible = "the upgrade of the packages", needs_no_undo = true })
  end,
}

return packages
