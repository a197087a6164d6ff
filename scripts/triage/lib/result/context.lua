-- What triage reads only after it has found a problem: the addresses of names, and the changes before the start.
-- Both are bounded, and a failure leaves the problem as it is.
local data, list, ops = require "data", require "ops.list", require "ops"
local links, subjects = require "triage.lib.result.links", require "triage.lib.result.subjects"
local reports, settings = require "triage.lib.report", require("triage.library").settings

local context = {}

local MAX_LOOKUPS, MAX_EXPLAINED = 20, 5

---@param site triage.Site
---@param name string
---@return triage.Host?
local function reachable(site, name)
  return list.filter(site.hosts, function(host) return host.name == name and host.reachable end)[1]
end

--- Adds the address to each need that names a server by an alias, such as db.internal.
---@param site triage.Site
---@param findings triage.Finding[]
function context.resolve_names(site, findings)
  local lookups = {}
  for _, finding in ipairs(findings) do
    for _, need in ipairs(not finding.has_stopped and finding.needs or {}) do
      local name, port = subjects.split(need)
      local host = name and name:find("^%a[%w._-]*$") and #lookups < MAX_LOOKUPS and reachable(site, finding.host)
      if host and name and not subjects.host_at(site, host, name) then
        lookups[#lookups + 1] = { host = host, name = name, port = port, needs = finding.needs }
      end
    end
  end
  ops.each(lookups, { parallel = 5 }, function(one)
    local result = ops.try(function()
      return ops.deadline(settings.timeout / 10, one.host.read, one.host, { "getent", "hosts", one.name })
    end, { "deadline.exceeded", "ssh.*", "local.*" })
    local address = result and result.stdout:match("^[%x.:]+")
    if address then table.insert(one.needs, ("address:%s:%s"):format(address, one.port)) end
  end)
end

--- The hosts on which a request has failed, the hosts that their findings need, and so on.
---@param site triage.Site
---@param findings triage.Finding[]
---@param has_failed table<string, boolean>  by host
---@return table<string, boolean>
function context.involved_hosts(site, findings, has_failed)
  -- The verdict resolves the names of the findings themselves, after the logs were read again.
  local copies = list.map(list.filter(findings, function(one) return not reports.is_quiet(one) end), function(one)
    return { host = one.host, needs = { unpack(one.needs) } }
  end)
  context.resolve_names(site, copies)
  local is_involved = {}
  ---@param name string
  local function involve(name)
    if is_involved[name] then return end
    is_involved[name] = true
    for _, finding in ipairs(copies) do
      for _, need in ipairs(finding.host == name and finding.needs or {}) do
        local address = subjects.split(need)
        local upstream = address and subjects.host_at(site, reachable(site, name), address)
        if upstream then involve(upstream.name) end
      end
    end
  end
  for name in pairs(has_failed) do involve(name) end
  return is_involved
end

-- The servers whose files are not named after their unit.
local DIRECTORIES = { mariadb = "mysql", mysqld = "mysql", httpd = "apache", sshd = "ssh" }

--- What the changes of a cause would be named after: the units and containers of its host that it is about or needs,
--- and the paths in its evidence. A cause without any, such as DNS, takes those of its first effect.
---@param host triage.Host
---@param root triage.Entry
---@return string[]
local function names_of(host, root)
  local names = {}
  for _, finding in ipairs(links.flat(root)) do
    local counts = finding.host == host.name and not names[1]
    for _, field in ipairs(counts and { "subjects", "needs" } or {}) do
      for _, subject in ipairs(finding[field] or {}) do
        for _, owner in ipairs(subjects.with_owners(host, subject)) do
          local word = owner:match("^unit:(%a%a+)") or owner:match("^container:(.+)")
          names[#names + 1] = word
          names[#names + 1] = DIRECTORIES[word]
        end
      end
    end
  end
  local evidence = table.concat(root.findings[1].evidence, " ")
  for path in evidence:gmatch("/[%w_.-]+/[%w_./-]*%w") do names[#names + 1] = path end
  return names
end

--- Gives the first causes the field `changes`. A cause without a start takes that of its nearest effect, because
--- the log of a proxy also has earlier incidents. If requests fail since an unknown time, the latest changes count.
--- Errors that have stopped get none, unless they lead.
---@param site triage.Site
---@param roots triage.Entry[]
function context.add_changes(site, roots)
  local chosen = {}
  for _, root in ipairs(roots) do
    local finding, since, harms = root.findings[1], nil, false
    for _, one in ipairs(links.flat(root)) do
      since, harms = since or not one.has_stopped and one.since or nil, harms or one.harms == true
    end
    local is_past = finding.has_stopped and root ~= roots[1]
    since = finding.since or since
    local host = (since or harms) and not is_past and #chosen < MAX_EXPLAINED and reachable(site, finding.host)
    chosen[#chosen + 1] = host and { finding = finding, host = host, since = since, names = names_of(host, root) }
      or nil
  end
  ops.each(chosen, { parallel = MAX_EXPLAINED }, function(one)
    local ok, lines, unseen, main = pcall(ops.deadline, settings.timeout / 2, function()
      return require("triage.lib.changes").before(one.host, one.since, one.names)
    end)
    if not ok then
      local reason = type(lines) == "string" and lines or lines.code == "deadline.exceeded" and "timeout"
      lines, unseen = {}, { reason or lines.message }
    end
    one.finding.main_changes = lines[1] and main and data.list(main) or nil
    -- Without any line, the reader would conclude that nothing has changed.
    lines[1] = lines[1] or unseen[1] and "not seen: " .. unseen[1]
    one.finding.changes = lines[1] and data.list(list.map(lines, reports.line)) or nil
  end)
end

return context
