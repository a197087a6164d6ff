-- Arranges the findings of a site: what is about one thing together, effects below their cause, and new ones first.
-- Two findings are linked only through the same unit, port, socket, mount or address.
local list, subjects = require "ops.list", require "triage.lib.result.subjects"

local links = {}

--- The findings about one thing. The first one leads.
---@class triage.Entry
---@field findings triage.Finding[]
---@field cause triage.Entry?
---@field effects triage.Entry[]

---@class triage.Links
---@field site triage.Site
---@field hosts table<string, triage.Host?>
---@field on table<string, triage.Finding[]>  by host, in the order of the stages
---@field entry_of table<triage.Finding, triage.Entry>
---@field entries triage.Entry[]

local STAGES = { resource = 1, process = 2, state = 3, symptom = 4 }
local PERIODS = { present = 1, undated = 2, old = 3, stopped = 4 }
-- In seconds. Starts are rounded, and a balancer notices a failure only after some checks.
local SLACK = 10
-- In seconds. Errors that stopped longer before a process failed belong to another incident.
local LAST_ERRORS = 120
-- In seconds. A process in a loop of crashes fails again sooner.
local SETTLED = 60
-- Linux gives clients their temporary ports from here on.
local FIRST_CLIENT_PORT = 32768

---@param finding triage.Finding
---@return boolean
local function is_log(finding) return finding.check:find("^logs") ~= nil end

---@param finding triage.Finding
---@return boolean
local function is_web(finding) return finding.check:find("^web%.") ~= nil end

---@generic T
---@param items T[]
---@param matches fun(item: T): any
---@return boolean
local function any(items, matches) return list.filter(items, matches)[1] ~= nil end

--- Causes come first. The state of a unit says more than the silence of its server, and that more than log lines.
---@param finding triage.Finding
---@return number
local function rank(finding)
  local of_kind = finding.kind == "unknown" and 8 or 0
  local of_stage = is_log(finding) and STAGES.symptom + 1 or STAGES[finding.stage]
  local of_area = finding.check:find("^services") and 0 or finding.check:find("^host") and 0.2 or 0.4
  return of_kind + of_stage + of_area + (finding.has_stopped and 0.5 or 0)
end

---@generic T
---@param items T[]
---@param key_of fun(item: T): number[]  compared in turn; equal items keep their order
---@return T[]
local function sorted(items, key_of)
  local result, keys = {}, {}
  for index, item in ipairs(items) do
    result[index], keys[item] = item, key_of(item)
    table.insert(keys[item], index)
  end
  table.sort(result, function(a, b)
    for index, value in ipairs(keys[a]) do
      if value ~= keys[b][index] then return value < keys[b][index] end
    end
    return false
  end)
  return result
end

--- Whether a finding is about one of these subjects. A resource affects only its main subject: the certificate of one
--- port does not explain the other ports of that unit.
---@param finding triage.Finding
---@param names string[]
---@return boolean
local function is_about(finding, names)
  for index, subject in ipairs(finding.subjects or {}) do
    local counts = index == 1 or finding.stage ~= "resource" or not subject:find("^unit:")
    if counts and list.contains(names, subjects.canonical(subject)) then return true end
  end
  return false
end

--- The main subject of a finding, and what that belongs to.
---@param self triage.Links
---@param finding triage.Finding
---@return string[]
local function thing_of(self, finding)
  local main = (finding.subjects or {})[1]
  local names = main and subjects.with_owners(self.hosts[finding.host], main) or {}
  for _, subject in ipairs(finding.subjects or {}) do names[#names + 1] = subject:match("^unit:.*") end
  -- Two files have nothing in common but their mount.
  return list.filter(names, function(name) return name == main or not name:find("^mount:") end)
end

--- Whether both findings name what they have failed to reach, and have none of it in common.
---@param a triage.Finding
---@param b triage.Finding
---@return boolean
local function needs_differ(a, b)
  ---@param need string
  ---@return string
  local function plain(need)
    local address, port = subjects.split(need)
    return address and subjects.is_loopback(address) and "port:" .. port or subjects.canonical(need)
  end
  local own, other = list.map(a.needs or {}, plain), list.map(b.needs or {}, plain)
  local share_one = any(own, function(need) return list.contains(other, need) end)
  return own[1] ~= nil and other[1] ~= nil and not share_one
end

--- Whether a logged error has stopped, and nothing shows that another finding began while it was logged.
---@param logged triage.Finding
---@param other triage.Finding
---@return boolean
local function is_other_incident(logged, other)
  if not logged.has_stopped then return false end
  if not (other.since and logged.last_seen) then return true end
  return other.since > logged.last_seen + SLACK or other.since < (logged.since or 0) - SLACK
end

--- Whether the times and the evidence allow that one finding explains another. The start of a process or a resource
--- may be that of its latest failure, so earlier errors can be its effects.
---@param cause triage.Finding
---@param effect triage.Finding
---@return boolean
local function may_explain(cause, effect)
  if is_other_incident(cause, effect) then return false end
  local is_start_reliable = STAGES[cause.stage] > STAGES.process
  if is_start_reliable and is_other_incident(effect, cause) then return false end
  if not cause.explains then return true end
  local text = table.concat(effect.evidence, "\n"):lower()
  return any(cause.explains, function(phrase) return text:find(phrase, 1, true) end)
end

--- Whether `finding` only adds details to `leader`. Two bad states of a running server are two problems.
---@param self triage.Links
---@param finding triage.Finding
---@param leader triage.Finding
---@return boolean
local function belongs_to(self, finding, leader)
  local has_resource = finding.stage == "resource" or leader.stage == "resource"
  if finding.kind ~= leader.kind or has_resource or leader.harmless then return false end
  local is_down = leader.stage == "process"
  -- An entry has one cause, and two upstreams of a proxy fail for different reasons.
  if not is_down and needs_differ(finding, leader) then return false end
  if not may_explain(leader, finding) then return false end
  local ended = finding.has_stopped and finding.last_seen
  if ended and ended < (leader.since or os.time()) - LAST_ERRORS then return false end
  local adds_log_lines = is_log(finding) and (leader.stage == "symptom" or is_log(leader))
  local is_further_symptom = finding.stage == "symptom" and finding.check == leader.check
  if not (is_down or adds_log_lines or is_further_symptom) then return false end
  return is_about(leader, thing_of(self, finding)) or is_about(finding, thing_of(self, leader))
end

---@param self triage.Links
---@param finding triage.Finding
---@return triage.Entry
local function add_entry(self, finding)
  local entry = { findings = { finding }, effects = {} }
  self.entries[#self.entries + 1], self.entry_of[finding] = entry, entry
  return entry
end

--- Whether `entry` is `origin`, or one of its direct or indirect effects.
---@param entry triage.Entry?
---@param origin triage.Entry
---@return boolean
local function follows_from(entry, origin)
  return entry ~= nil and (entry == origin or follows_from(entry.cause, origin))
end

--- The first finding of a host that matches, and can be the cause of `entry` without closing a circle.
---@param self triage.Links
---@param entry triage.Entry
---@param host string
---@param matches fun(finding: triage.Finding): any
---@return triage.Entry?
local function find(self, entry, host, matches)
  for _, finding in ipairs(self.on[host] or {}) do
    -- A resource without a `cause` is a warning, such as a certificate that expires next week.
    local is_warning = finding.stage == "resource" and not finding.cause
    local is_candidate = not is_warning and matches(finding) and may_explain(finding, entry.findings[1])
    if is_candidate and not follows_from(self.entry_of[finding], entry) then return self.entry_of[finding] end
  end
end

--- A server that listens only on the loopback address is a problem if a problem needs it at another address.
---@param self triage.Links
---@param host triage.Host
---@param port string
---@return triage.Entry?
local function loopback_only(self, host, port)
  local bound = list.filter(host.listeners, function(one) return one.port == tonumber(port) end)
  local is_exposed = any(bound, function(one) return not subjects.is_loopback(one.address) end)
  if not bound[1] or is_exposed then return nil end
  local text = ("%s listens on port %s only at %s, but a client uses another address"):format(
    bound[1].unit or bound[1].process or "the server", port, bound[1].address)
  local finding = list.filter(self.on[host.name] or {}, function(one) return one.text == text end)[1]
  if finding then return self.entry_of[finding] end
  finding = { kind = "problem", check = "host.network", host = host.name, stage = "resource", text = text,
    subjects = { "binding:" .. port, bound[1].unit and "unit:" .. bound[1].unit }, evidence = {}, needs = {},
    harmless = true, next = { sh = { "ss", "-ltnp", "sport", "=", ":" .. port } } }
  self.on[host.name] = self.on[host.name] or {}
  table.insert(self.on[host.name], finding)
  return add_entry(self, finding)
end

---@param self triage.Links
---@param entry triage.Entry
---@param finding triage.Finding
---@param need string
---@return triage.Entry?
local function supplier(self, entry, finding, need)
  local own = self.hosts[finding.host]
  local host, address, port = own, subjects.split(need)
  if address then
    host = subjects.host_at(self.site, own, address)
    -- Containers reach each other by name.
    need = host and "port:" .. port or "container:" .. address
  end
  host, port = host or own, need:match("^port:(%d+)")
  local name, names = host and host.name or finding.host, subjects.with_owners(host, need)
  local is_outer_address = address and address:find("^[1-9][%d.]+$") and not subjects.is_loopback(address)
  local needs_exposed_port = (host ~= own or is_outer_address) and not finding.harmless
  local cause = port and host and needs_exposed_port and loopback_only(self, host, port)
    or find(self, entry, name, function(other)
      -- The log of a server is no cause of its own symptoms.
      local is_own = host == own and is_about(finding, names)
      -- Triage's own requests accept any certificate.
      local is_accepted = other.cause == "certificate" and finding.check:find("^web%..*urls$")
      return is_about(other, names) and not (is_own and is_log(other)) and not is_accepted
    end)
  if cause or not host then return cause or nil end
  if not host.reachable then
    return find(self, entry, name, function(other) return other.check == "ssh" end)
  end
  local is_listening, has_owner = port and host.ports[tonumber(port)], names[2] ~= nil
  if is_listening or has_owner then return nil end
  cause = find(self, entry, name, function(other)
    return any(other.may_serve or {}, function(place)
      local is_its_directory = place:find("/$") and names[1]:sub(1, #place) == place
      return place == names[1] or is_its_directory
    end)
  end)
  if cause or not port or is_about(finding, names) then return cause end
  -- A log line may name either end of a connection. The upstream of a request is known to be a server.
  local may_be_client = tonumber(port) >= FIRST_CLIENT_PORT and not is_web(finding)
  local line = ("nothing listens on port %s of %s"):format(port, name)
  if not may_be_client and not list.contains(finding.evidence, line) then table.insert(finding.evidence, line) end
  return nil
end

--- `because` has bare words. They count for the checks of a site, and for a finding that names no subject.
---@param self triage.Links
---@param entry triage.Entry
---@param finding triage.Finding
---@return triage.Entry?
local function named_cause(self, entry, finding)
  if (finding.subjects or {})[1] and not finding.check:find("^site%.") then return nil end
  for _, word in ipairs(finding.because or {}) do
    local cause = find(self, entry, finding.host, function(other)
      return other.cause == word and rank(other) < rank(finding) + 1
    end)
    if cause then return cause end
  end
end

---@param self triage.Links
---@param entry triage.Entry
---@return triage.Entry?
local function cause_of(self, entry)
  local leader = entry.findings[1]
  local thing = leader.stage ~= "resource" and thing_of(self, leader) or {}
  local cause = find(self, entry, leader.host, function(other)
    -- A certificate explains a failed connection, but not what a server does with one that it has accepted.
    local is_irrelevant = other.cause == "certificate" and leader.stage ~= "process"
    return other.stage == "resource" and is_about(other, thing) and not is_irrelevant
  end)
  for _, finding in ipairs(entry.findings) do
    for _, need in ipairs(finding.needs or {}) do cause = cause or supplier(self, entry, finding, need) end
    cause = cause or named_cause(self, entry, finding)
  end
  return cause
end

--- The findings of an entry and of all its effects, in the order in which they are printed.
---@param entry triage.Entry
---@param result triage.Finding[]?
---@return triage.Finding[]
function links.flat(entry, result)
  result = result or {}
  for _, finding in ipairs(entry.findings) do result[#result + 1] = finding end
  for _, effect in ipairs(entry.effects) do links.flat(effect, result) end
  return result
end

--- Whether a finding says why requests fail. An access log does not, and a line about another server only says where.
---@param finding triage.Finding
---@return boolean
local function gives_reason(finding)
  local points_elsewhere = is_log(finding) and any(finding.needs or {}, subjects.split)
  return finding.stage ~= "symptom" and not points_elsewhere
end

--- Whether a process failed a while ago and harms nothing now, such as a job, or a service that runs again.
---@param root triage.Entry
---@return boolean
local function is_past_crash(root)
  local leader = root.findings[1]
  if leader.stage ~= "process" or not leader.since or leader.since > os.time() - SETTLED then return false end
  return not any(links.flat(root), function(one) return one.harms and not one.has_stopped end)
end

--- The order of the entries within one period.
local RELEVANCE = { explains_failure = 0, other = 1, past_crash = 2 }

---@param root triage.Entry
---@param new_since number
---@return number[]
local function urgency(root, new_since)
  local is_problem, fails, newest, has_stopped = false, false, nil, true
  for _, finding in ipairs(links.flat(root)) do
    is_problem = is_problem or finding.kind == "problem"
    has_stopped = has_stopped and finding.has_stopped == true
    fails = fails or finding.harms == true and finding.stage == "symptom"
    newest = finding.since and math.max(newest or 0, finding.since) or newest
  end
  local is_old = not fails and newest ~= nil and newest < new_since
  local period = PERIODS.undated
  if has_stopped then
    period = PERIODS.stopped
  elseif is_old then
    period = PERIODS.old
  elseif fails or newest then
    period = PERIODS.present
  end
  local explains_failure = fails and (root.effects[1] or any(root.findings, gives_reason))
  local latest_first = is_old and -newest or 0
  local relevance = RELEVANCE.other
  if explains_failure then
    relevance = RELEVANCE.explains_failure
  elseif is_past_crash(root) then
    relevance = RELEVANCE.past_crash
  end
  return { is_problem and 0 or 1, period, latest_first, relevance, STAGES[root.findings[1].stage] }
end

--- The entries that have no cause, the most urgent first. It may add a finding, or a line of evidence.
---@param site triage.Site
---@param findings triage.Finding[]  in the order of the hosts
---@param new_since number  a finding that has started since then is new
---@return triage.Entry[]
function links.arrange(site, findings, new_since)
  ---@type triage.Links
  local self, position = { site = site, hosts = {}, on = {}, entry_of = {}, entries = {} }, {}
  for index, host in ipairs(site.hosts) do self.hosts[host.name], position[host.name] = host, index end
  for _, finding in ipairs(sorted(findings, function(one) return { position[one.host] or math.huge, rank(one) } end)) do
    local earlier = self.on[finding.host] or {}
    local leader = list.filter(earlier, function(other)
      return self.entry_of[other].findings[1] == other and belongs_to(self, finding, other)
    end)[1]
    if leader then
      self.entry_of[finding] = self.entry_of[leader]
      table.insert(self.entry_of[leader].findings, finding)
    else
      add_entry(self, finding)
    end
    earlier[#earlier + 1], self.on[finding.host] = finding, earlier
  end
  for _, entry in ipairs(self.entries) do
    entry.cause = cause_of(self, entry)
    if entry.cause then table.insert(entry.cause.effects, entry) end
  end
  return sorted(list.filter(self.entries, function(entry) return not entry.cause end),
    function(root) return urgency(root, new_since) end)
end

return links
