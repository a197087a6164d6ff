-- What triage reads only after it has found a problem: the addresses of names, and the changes before the start.
-- Both are bounded, and a failure leaves the problem as it is.
local data, list, ops = require "data", require "ops.list", require "ops"
local links, subjects = require "triage.internal.links", require "triage.internal.subjects"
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
    for _, need in ipairs(finding.needs or {}) do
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

--- Gives the first causes the field `changes`. A cause without a start takes that of its earliest effect; if requests
--- fail since an unknown time, the latest changes count.
---@param site triage.Site
---@param roots triage.Entry[]
function context.add_changes(site, roots)
  local chosen = {}
  for _, root in ipairs(roots) do
    local finding, since, harms = root.findings[1], nil, false
    for _, one in ipairs(links.flat(root)) do
      since, harms = one.since and math.min(since or math.huge, one.since) or since, harms or one.harms == true
    end
    local host = (since or harms) and #chosen < MAX_EXPLAINED and reachable(site, finding.host)
    if host then chosen[#chosen + 1] = { finding = finding, host = host, since = finding.since or since } end
  end
  ops.each(chosen, { parallel = MAX_EXPLAINED }, function(one)
    local ok, lines, unseen = pcall(ops.deadline, settings.timeout / 2, function()
      return require("triage.internal.changes").before(one.host, one.since)
    end)
    if not ok then
      local reason = type(lines) == "string" and lines or lines.code == "deadline.exceeded" and "timeout"
      lines, unseen = {}, { reason or lines.message }
    end
    -- Without any line, the reader would conclude that nothing has changed.
    lines[1] = lines[1] or unseen[1] and "not seen: " .. unseen[1]
    one.finding.changes = lines[1] and data.list(list.map(lines, reports.line)) or nil
  end)
end

return context
