-- The one check for other runs. It only computes. Its facts come from the journals of the state directory
-- (stored_runs.lua, locks/stopped_run.lua), and from the records on the hosts (foreign_runs.lua).
local check = {}

--- The run that is about to make a change.
---@class others.Own
---@field is_done boolean?  it has finished, and now rolls back
---@field is_replaceable boolean?
---@field locks_hosts boolean?
---@field has_known_subjects boolean?  they show all that it is about to change

---@class others.Run
---@field id string
---@field procedure "same"|"namesake"|"other"|"script"|"prompt"  a namesake has the same file, and another summary
---@field order "earlier"|"later"|"unknown"|nil
---@field state "unfinished"|"ended"|"rolled back"
---@field shares_host boolean?
---@field shares_subject boolean?
---@field has_known_subjects boolean?
---@field has_command_in_way boolean?  it has changed something where an undo of this run will send a command
---@field is_passed boolean?  this run is urgent, and passes it (urgent.lua)
---@field locks boolean?  it locks hosts, or has sent a change that must not be made twice
---@field is_replaceable boolean?
---@field is_unwatched boolean?  nobody can see whether its process is alive
---@field is_of_same_user boolean?
---@field activity string?  why no run may work beside it or in its place
---@field no_replacement string?  why no run may work in its place
---@field claim string?  why somebody still needs it
---@field is_paused boolean?
---@field caution string?  what a new run would repeat or lose

--- True if the subjects of a run no longer show all that it has changed.
---@param change { is_command: boolean?, is_of_block: boolean?, is_of_handler: boolean?, needs_no_undo: boolean? }
---@return boolean
function check.hides_subjects(change)
  return change.is_command == true and not (change.is_of_block or change.is_of_handler or change.needs_no_undo)
end

--- False if the other run stops this one in no case, whatever the two have changed.
---@param own others.Own
---@param other others.Run
---@return boolean
function check.may_overwrite(own, other)
  if other.order == "earlier" or other.state == "rolled back" or other.procedure == "prompt" then return false end
  if other.is_passed then return false end
  -- Repairs by hand must not block an unfinished run.
  return other.procedure ~= "script" or own.is_done == true
end

--- True if this run needs --ignore-later-runs. An unknown order counts as later: the operator can override a refusal,
--- but would not notice a downgrade.
---@param own others.Own
---@param other others.Run
---@return boolean
function check.would_overwrite(own, other)
  if not check.may_overwrite(own, other) then return false end
  if other.shares_subject then return true end
  if other.shares_host and (other.procedure == "same" or other.procedure == "namesake") then
    return not (own.has_known_subjects and other.has_known_subjects)
  end
  return other.has_command_in_way == true
end

--- True if a run stops those that meet it while it is unfinished. Other runs may be killed without ending their timer.
---@param own others.Own
---@param has_open_work boolean  it has a block in effect, or has sent an unrepeatable change
---@return boolean
function check.locks(own, has_open_work) return own.locks_hosts or has_open_work and not own.is_replaceable end

--- True if a run keeps other procedures from changing what it has changed.
---@param other { state: string, is_script: boolean?, is_running: boolean?, is_replaceable: boolean? }
---@return boolean
function check.locks_subjects(other)
  if other.is_script or other.state ~= "unfinished" then return false end
  return other.is_running or not other.is_replaceable
end

--- True if this run needs an answer of --if-locked.
---@param own others.Own
---@param other others.Run
---@return boolean
function check.is_locked_by(own, other)
  return other.state == "unfinished" and other.locks == true and check.locks(own, true)
end

--- Why the answer is impossible; nil: it is valid.
---@param other others.Run
---@param answer "beside"|"replace"
---@return string?
function check.objection(other, answer) return other.activity or answer == "replace" and other.no_replacement or nil end

--- Why an answer that does not name the run is not enough.
---@param own others.Own
---@param other others.Run
---@param answer "beside"|"replace"
---@return string?
function check.needs_name(own, other, answer)
  local is_same = other.procedure == "same"
  if answer == "replace" and not is_same then return "it is a run of another procedure" end
  if other.is_paused or answer == "replace" and other.claim then return other.claim end
  local caution = other.caution
  if answer == "replace" and other.is_unwatched then
    if not other.is_of_same_user then return "another user has started it, and it may still be running" end
    caution = "it may still be running"
  end
  if not caution or other.is_replaceable or is_same and own.is_replaceable then return nil end
  return caution .. ", and its procedure does not have `replaceable = true`"
end

return check
