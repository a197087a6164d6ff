-- The findings of the decision, for a caller that has a survey.
local decision, evidence = require "mysql_ha.lib.decision", require "mysql_ha.lib.evidence"
local list = require "ops.list"
local settings = require("mysql_ha.library").settings

local findings = { sentence = decision.sentence }

--- A refused login is an answer, so it does not show that a server is down.
---@param member table
---@return boolean
function findings.is_down(member) return not member.reachable and evidence.member(member).state ~= "unknown" end

--- The most urgent one comes first. Warnings are left out.
---@param group mysql_ha.Group
---@param survey table
---@return mysql_ha.Finding[]
function findings.of(group, survey)
  return list.filter(decision.decide(evidence.read(group, nil, survey), settings).findings,
    function(finding) return not finding.is_warning end)
end

return findings
