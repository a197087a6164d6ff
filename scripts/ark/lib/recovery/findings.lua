-- Collects the results of inspecting a site, as plain data for the journal. Five lists:
--   findings   what is broken
--   notes      what a person should know
--   unseen     what could not be looked at: {host, pair, seen}; with `is_fault`, what is broken and left alone
--   skipped    what is left out on purpose, for the verdict: {host, seen}
--   unprobed   running containers whose server nothing has checked: {host, container}
local kinds = require "ark.lib.recovery.kinds"
local lists = require "ark.lib.lists"
local ops = require "ops"
local settings = require "ark.recovery.settings"
local survey = require "ark.lib.survey"

---@class ark.Finding  Without a container it is about the host itself, or the business database at `port`
---@field host string?
---@field container string?
---@field port integer?
---@field procedure string  recovers it, without "ark.recovery."; or "detached" for ark.cleanup_detached
---@field place number  its position in `recoveries`
---@field fault "software"|"crash"|"hardware"
---@field seen string
---@field is_down boolean?  it does not run
---@field has_data boolean?  its container is gone, and its data is in a volume
---@field pair string?  the same for both servers of a database
---@field partner string?  the host of the other server, if this one may take over
---@field is_alone boolean?  the other server of its database was not found
---@field peers string?  the same for nodes that have each other's data
---@field is_decided_once boolean?  a person decides, and is not asked again
---@field force string?  see ark.lib.recovery.alarm
---@field phase string?  see ark.lib.recovery.decision

local M = {}
local Findings = {}
Findings.__index = Findings

function M.new()
  return setmetatable({ findings = {}, notes = {}, unseen = {}, skipped = {}, unprobed = {} }, Findings)
end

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
  if lists.find(self.findings, function(known) return key_of(known) == key_of(finding) end) then return end
  self.findings[#self.findings + 1] = finding
end

function Findings:add(finding)
  finding.seen = short(finding.seen)
  insert(self, finding)
end

--- `options`: `fault`, default is "software"; `is_down` and `has_data` of the finding.
function Findings:add_container(container, seen, options)
  options = options or {}
  local procedure, place = kinds.of(container)
  -- The procedure for hosts takes all base containers at once.
  local is_base = container.class == "base"
  self:add({
    host = container.host, container = not is_base and container.name or nil, procedure = procedure,
    fault = options.fault or "software", seen = is_base and ("%s: %s"):format(container.name, seen) or seen,
    place = place, is_down = options.is_down, has_data = options.has_data or nil, pair = container.pair,
    peers = (container.class == "broker" or settings.replicated[container.component]) and container.component or nil,
  })
end

function Findings:add_host(name, seen)
  self:add({ host = name, procedure = "host", fault = "crash", seen = seen, place = 0 })
end

--- Takes over what another look has found.
function Findings:take(other)
  for _, finding in ipairs(other.findings) do insert(self, finding) end
  for _, list in ipairs { "notes", "unseen", "skipped", "unprobed" } do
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
  return survey.select(self.findings, { container = container.name, host = container.host })[1] ~= nil
end

local function without_symptoms(self)
  local explained = {}
  for _, entries in ipairs { self.findings, self.unseen } do
    for _, one in ipairs(entries) do
      if one.pair and not one.is_symptom then explained[one.pair] = true end
    end
  end
  return ops.list.filter(self.unseen, function(one) return not (one.is_symptom and explained[one.pair]) end)
end

--- All of it as plain data.
function Findings:data()
  return { findings = self.findings, notes = self.notes, unseen = without_symptoms(self), skipped = self.skipped,
    unprobed = self.unprobed }
end

return M
