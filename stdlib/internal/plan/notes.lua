-- What steps and changes say about themselves for the plan page. Only its diffs restrict the run of a saved plan.
local native = ...

---@class plan.ChangeNote
---@field mark string?  "+" creates, "~" modifies, "-" removes
---@field label string?  what changes: a path, "user shop"
---@field detail string?
---@field attributes string?  the part of `detail` that a sensitive step shows too
---@field diff string?  replaces the diff of the list of calls
---@field file string?  of `diff`, if the run can make that again (saved_diffs.lua)
---@field redacted string?  `diff` as the run will mask it: without knowing the secrets that are read later
---@field is_uncertain boolean?  an earlier change may alter the old side of its diff
---@field is_ready boolean?  made by a ready step whose effect is known
---@field is_hidden boolean?  of a sensitive step
---@field is_transfer boolean?  only prepares the next change of its step

--- What the page needs between the entries of the plan.
---@class plan.Event
---@field at integer  the number of entries before it
---@field branch plan.Branch|false|nil  the following entries are in this branch (order.lua); false: in none
---@field check "precondition"|"wait"|"guard"|"end of guard"|"max_fail"|nil
---@field parts string[]?  the names of the checks that a precondition consists of
---@field path string?
---@field name string?
---@field groups string[]?
---@field section plan.ManualSection?  that begins or ends here
---@field ending "complete"|"early"|nil

---@class plan.ManualSection
---@field id string
---@field title string?
---@field deviation string?
---@field procedure string
---@field groups string[]
---@field outer plan.ManualSection?

local notes = {
  ---@type table<integer, plan.EntryNote>  by the position of the entry
  entries = native.internal("plan_remarks").notes,
  --- By path: title, impact, irreversible, verifies, is_handler, handlers, is_ready, ready_kind, no_return,
  --- restores_all (its undo also restores what its calls destroy), restores_part (its undo restores all but what
  --- `irreversible` names); in a rollback: is_undo, host, remains, doubt, is_refused, can_revert; of a manual task:
  --- has_manual_undo. Also needs_no_undo, and with a title is_of_site (its function is not built in).
  --- For a ticket: undo_title, manual_undo.
  --- For ctx:describe: has_own_undo, keeps_context (the page shows the unchanged lines of its diff).
  ---@type table<string, table>
  steps = {},
  ---@type table<integer, plan.ChangeNote>
  changes = {},
  ---@type table<string, { is_rolling: boolean? }>  by the path of an item; one table for each ctx:each or ctx:rolling
  fan_outs = {},
  ---@type plan.Event[]
  events = {},
  ---@type table<string, { holds: boolean, seen: any }>  by the path of a check: its first result
  answers = {},
  ---@type table<string, string>  the reason of an unknown -> the message of the error behind it
  failures = {},
  ---@type table<string, string>  the reason of an unknown -> the error of Lua behind it, with its line
  lua_errors = {},
  ---@type table<string, string>  by the path of a step: the file of an earlier ready step that it writes again
  overwrites = {},
  ---@type table<string, string>  the kinds of the parameters that are not booleans, by their flags
  takes_value = {},
  ---@type string[]  the paths of the steps of ctx:batches that have a change
  batches = {},
  downloads = 0,
  --- True once the script has got a value that may be another one in the run.
  has_stale_value = false,
  --- The number of planned edits that a run does not repeat.
  unrepeatable_edits = 0,
  ---@type plan.Resume?  only in the plan of a resume
  resume = nil,
  --- In the plan of a resume: the steps that it does not run again.
  finished_steps = 0,
}

--- Describes the change that the current step has planned last.
---@param note plan.ChangeNote
function notes.describe_change(note)
  local number = native.is_plan() and native.last_change_of_step()
  if not number then return end
  notes.changes[number] = note
  note.redacted = note.file and note.diff and native.redact(note.diff)
end

--- Names the checks of the precondition whose function has just begun.
---@param names string[]
function notes.describe_precondition(names)
  local event = notes.events[#notes.events]
  if event and event.check == "precondition" and names[1] then event.parts = names end
end

return notes
