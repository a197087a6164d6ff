-- What a run of ark.recover has to do: in which order, what is tried again, and what waits for a person. A resume gets
-- the same order from the same findings.
local lists = require "ark.lib.lists"
local ops = require "ops"
local server_text = require "shared.lib.server.text"

local M = {}
local Agenda = {}
Agenda.__index = Agenda

--- `left`: what waits for a person, a list of {name, finding, failure}. `failure` is the error that says for what; nil:
--- it waits for `other`, the name of another one.
function M.new()
  return setmetatable({ left = {}, tries = {}, spent = {}, failed = {}, decided = {}, agreed = {}, crashed = {} },
    Agenda)
end

--- The name of a finding, for people and for the paths of its steps.
function M.name(finding)
  return ("%s %s"):format(finding.host or "-", finding.container or finding.port or finding.procedure)
end
local name_of = M.name

-- Order ---------------------------------------------------------------------------------------------------------------

local function stage_of(finding, phases, has_failed)
  for index = 1, #phases - 1 do
    if phases[index] == finding.phase then return has_failed and #phases or index end
  end
  return #phases + 1
end

--- Splits findings into stages: one for each phase, and before the last phase one for what has failed. A stage is a
--- list of lists: the findings in one are recovered at the same time.
function Agenda:stages(list, phases)
  local stages = {}
  for number = 1, #phases + 1 do
    local stage, switches = {}, nil
    for _, finding in ipairs(list) do
      if stage_of(finding, phases, self.failed[name_of(finding)]) == number then
        -- ADHA has a minute for each switch, and a person may force them together.
        local is_switch = finding.port and finding.is_decided_once
        local batch = is_switch and switches or {}
        if not batch[1] then stage[#stage + 1] = batch end
        batch[#batch + 1], switches = finding, is_switch and batch or switches
      end
    end
    if #stage > 0 then stages[#stages + 1] = stage end
  end
  return stages
end

--- The name under which a finding is recovered now, which no other attempt has. Each resume gets new attempts: those
--- of a round from the journal (`is_replaying`) do not count.
function Agenda:begin(finding)
  local name = name_of(finding)
  self.tries[name] = (self.tries[name] or 0) + 1
  if not self.is_replaying then self.spent[name] = (self.spent[name] or 0) + 1 end
  return self.tries[name] == 1 and name or ("%s, attempt %d"):format(name, self.tries[name])
end

--- After a failure another attempt comes behind what is still to do.
function Agenda:finish(finding, has_succeeded)
  local name = name_of(finding)
  self.failed[name] = not has_succeeded
  if finding.is_decided_once then self.decided[finding.pair or name] = has_succeeded end
end

-- People --------------------------------------------------------------------------------------------------------------

-- Lost hardware asks for other things than a program that has ended.
local function agreement_to(finding) return name_of(finding) .. "/" .. finding.fault end

function Agenda:agree(list)
  for _, finding in ipairs(list) do self.agreed[agreement_to(finding)] = true end
end

--- A person who agrees to recover a crashed host agrees to what follows on it.
function Agenda:follow(host) self.crashed[host] = true end

--- The findings that nobody has agreed to recover.
function Agenda:unagreed(list)
  return ops.list.filter(list, function(finding)
    return not (self.agreed[agreement_to(finding)] or self.crashed[finding.host or ""])
  end)
end

--- Leaves a finding to a person. `failure`: the question without an answer, or the refusal.
function Agenda:leave(finding, failure)
  self.left[#self.left + 1] = { name = name_of(finding), finding = finding, failure = failure }
end

--- Whether a finding is left to a person.
function Agenda:is_left(finding)
  return lists.find(self.left, function(one) return one.name == name_of(finding) end) ~= nil
end

--- Leaves a finding that needs one which was left: the other side of its database. Returns the name of that, or nil.
function Agenda:leave_with(finding)
  local other = finding.pair and lists.find(self.left, function(one) return one.finding.pair == finding.pair end)
  if not other then return nil end
  self.left[#self.left + 1] = { name = name_of(finding), finding = finding, other = other.name }
  return other.name
end

--- Whether a person has decided about a finding, and is not asked again.
function Agenda:is_decided(finding)
  return finding.is_decided_once and self.decided[finding.pair or name_of(finding)]
end

--- The findings that are not left to a person. `most`: without those that were recovered that often, or once where a
--- person decides whether anything is changed.
function Agenda:open(list, most)
  return ops.list.filter(list, function(finding)
    local is_over = most and (self:is_decided(finding) or (self.spent[name_of(finding)] or 0) >= most)
    return not self:is_left(finding) and not is_over
  end)
end

--- Whether one of these findings stays only because a person has decided about it.
function Agenda:has_decided(list)
  return lists.find(self:open(list), function(finding) return self:is_decided(finding) end) ~= nil
end

--- The error that ends a run which has left something: its text is `text`, and a question without an answer comes
--- before a refusal.
function Agenda:failure(text)
  local first
  for _, one in ipairs(self.left) do
    local asks = one.failure and one.failure.code == "answer.needed"
    if one.failure and (not first or asks and first.code ~= "answer.needed") then first = one.failure end
  end
  first.message = text
  return first
end

--- What is left, and why, as text.
function Agenda:text()
  local lines = {}
  for index, one in ipairs(self.left) do
    local why = one.failure and server_text.message(one.failure.message):gsub("\n", "\n    ")
      or "it waits for " .. one.other
    lines[index] = ("  %s: %s"):format(one.name, why)
  end
  return table.concat(lines, "\n")
end

return M
