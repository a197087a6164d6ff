-- Collects the results of inspecting a site, as plain data for the journal. Four lists:
--   findings   what is broken: {host, container, port, pair, procedure, fault, seen, place, is_down, partner,
--              is_decided_once, is_for_switches}
--   notes      what a person should know
--   unseen     what could not be looked at: {host, pair, seen}; with `is_fault`, what is broken and left alone
--   skipped    what is left out on purpose, for the verdict: {host, seen}
-- A finding without a container is the host itself, or the business database at `port`. `procedure` recovers it,
-- without "ark.recovery.", or is "detached" for ark.cleanup_detached; `fault` is "software", "crash" or "hardware". The
-- sides of a database have the same `pair`. Of a side that is to take over, `partner` is the host of the other one, and
-- a person is asked once.
local kinds = require "ark.lib.recovery.kinds"

local M = {}
local Findings = {}
Findings.__index = Findings

function M.new() return setmetatable({ findings = {}, notes = {}, unseen = {}, skipped = {} }, Findings) end

--- Places in the order of recoveries: the switch of a business database that nobody can write to comes first, but for
--- what makes it possible. A host comes before what runs on it. Data that is lost is rebuilt by people, which may take
--- hours, and so it comes last. Before it comes the redundancy of databases that still have a writable side.
M.FIRST, M.HOST, M.REDUNDANCY, M.LAST = -1, 0, 900, 1000

-- Servers tell an error at length, and its first words are enough to know it.
local LONGEST = 120
local function short(text)
  local line = text:match("^[^\n]*")
  if #line <= LONGEST then return line end
  return (line:sub(1, LONGEST):match("^(.*)%s") or line:sub(1, LONGEST)) .. " ..."
end

local function key_of(finding)
  return ("%s/%s/%s"):format(finding.host, finding.container or finding.procedure, finding.port or "")
end

-- Several looks may find the same; the first one counts.
local function insert(self, finding)
  for _, known in ipairs(self.findings) do
    if key_of(known) == key_of(finding) then return end
  end
  self.findings[#self.findings + 1] = finding
end

function Findings:add(finding)
  finding.seen = short(finding.seen)
  insert(self, finding)
end

--- `options`: `fault`, default is "software"; `is_down`: it does not run, and comes before those that only fail;
--- `has_data`: of a lost database the data is there; `takes_over`: {host} of the other side.
function Findings:add_container(container, seen, options)
  options = options or {}
  local procedure, place = kinds.of(container)
  if options.fault == "hardware" and container.class == "database" and not options.has_data then place = M.LAST end
  local takes_over = options.takes_over
  -- The procedure for hosts takes all base containers at once.
  local is_base = container.class == "base"
  self:add({
    host = container.host, container = not is_base and container.name or nil, procedure = procedure,
    fault = options.fault or "software", seen = is_base and ("%s: %s"):format(container.name, seen) or seen,
    place = place, is_down = options.is_down, pair = container.pair, is_decided_once = takes_over ~= nil or nil,
    partner = takes_over and takes_over.host,
  })
end

function Findings:add_host(name, seen)
  self:add({ host = name, procedure = "host", fault = "crash", seen = seen, place = M.HOST })
end

--- Takes over what another look has found.
function Findings:take(other)
  for _, finding in ipairs(other.findings) do insert(self, finding) end
  for _, list in ipairs { "notes", "unseen", "skipped" } do
    for _, one in ipairs(other[list]) do table.insert(self[list], one) end
  end
end

function Findings:note(text) self.notes[#self.notes + 1] = text end

--- `host`: where; nil if it concerns the whole site. `pair`: the database that it concerns, with both its sides.
function Findings:miss(seen, host, pair)
  self.unseen[#self.unseen + 1] = { host = host, pair = pair, seen = seen }
end

--- A fault that no recovery repairs, because a person may have caused it on purpose. The site is not healthy with it.
function Findings:leave(seen, host, pair)
  self.unseen[#self.unseen + 1] = { host = host, pair = pair, seen = seen, is_fault = true }
end

--- A pair that is not healthy. It is reported like `leave`, unless another entry about the pair explains that.
function Findings:distrust(seen, host, pair)
  self.unseen[#self.unseen + 1] = { host = host, pair = pair, seen = seen, is_fault = true, is_symptom = true }
end

--- Something that is not checked on purpose. `host`: as for `miss`.
function Findings:skip(seen, host) self.skipped[#self.skipped + 1] = { host = host, seen = seen } end

--- Whether there is a finding about this container.
function Findings:has(container)
  for _, finding in ipairs(self.findings) do
    if finding.container == container.name and finding.host == container.host then return true end
  end
  return false
end

local function without_symptoms(self)
  local explained, list = {}, {}
  for _, entries in ipairs { self.findings, self.unseen } do
    for _, one in ipairs(entries) do
      if one.pair and not one.is_symptom then explained[one.pair] = true end
    end
  end
  for _, one in ipairs(self.unseen) do
    if not (one.is_symptom and explained[one.pair]) then list[#list + 1] = one end
  end
  return list
end

local function comes_first(one, other)
  if one.place ~= other.place then return one.place < other.place end
  local is_down = one.is_down == true
  if is_down ~= (other.is_down == true) then return is_down end
  if one.host ~= other.host then return (one.host or "") < (other.host or "") end
  return (one.container or tostring(one.port)) < (other.container or tostring(other.port))
end

--- All of it as plain data, the findings in the order of their recovery.
function Findings:data()
  table.sort(self.findings, comes_first)
  return { findings = self.findings, notes = self.notes, unseen = without_symptoms(self), skipped = self.skipped }
end

return M
