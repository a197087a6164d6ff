-- A ready step on a path, rebuilt from the journal alone.
local native = ...

local backups = native.internal("ensure/paths/backups")
local facts = native.internal("process/step_facts")
local notes = native.internal("journal/notes")
local ready_steps = native.internal("process/ready_steps")
local text = native.internal("front/text")

---@class ensure.RecordedPath
---@field step procedure.RecordedStep
---@field kind string  journals before 0.4.0 give only "archive", "tree", or the type that the step has made
---@field fact table  "before", or "tree"
---@field backup table  see backups.lua
---@field target string?  as ensure.Target.id; journals of 0.2.0 lack it
---@field subject string  the path as the step named it
---@field is_sensitive boolean

local recorded_step = {}

local ON_PATHS = { file = true, line = true, block = true, setting = true, template = true, copy = true, link = true,
  directory = true, absent = true, archive = true, download = true, tree = true }
--- Seconds. The journal lacks the step's timeout, and a tree can be large.
local TIMEOUT = 600

--- path of a step -> its changes
---@type table<string, table[]?>?
local changes
---@type table<string, ensure.RecordedPath|false>
local known = {}

--- The argv of each script of the step; for a sensitive step the journal has only its size.
---@param path string
---@return table[]
local function scripts_of(path)
  changes = changes or text.grouped(native.sent_changes(0), function(change) return change.step end)
  return text.map(changes[path] or {}, function(change) return (change.arguments or {})[1] or {} end)
end

--- For a journal without the kinds of steps. A `sysctl` step writes a file, too, but has further scripts.
---@param step procedure.RecordedStep
---@param fact table
---@return string?
local function kind_by_scripts(step, fact)
  local kind
  for _, argv in ipairs(scripts_of(step.path)) do
    kind = not argv[1] and (fact.to == "directory" and step.name:match("^%S+") or fact.to and "file" or "tree")
      or text.map(argv, function(word) return text.starts(tostring(word), "tar=") end)[1] and "archive" or argv[2]
    if not ON_PATHS[kind] then return nil end
  end
  return kind
end

---@param step procedure.RecordedStep
---@return ensure.RecordedPath?
local function read(step)
  local backup = not step.subjects[2] and backups.fact(step.path)
  local fact = backup and (facts.read(step.path, "before") or facts.read(step.path, "tree"))
  if not backup or type(fact) ~= "table" or not fact.top then return nil end
  local record = notes.state_left(step.path):value() or {}
  local kind = record.kind or kind_by_scripts(step, fact)
  if not ON_PATHS[kind] then return nil end
  local both = step.subjects[1] or ""
  local target = record.target or both:match("^local") or both:match("^(<.->) ")
  return { step = step, kind = kind, fact = fact, backup = backup, target = target,
    subject = target and text.starts(both, target .. " ") and both:sub(#target + 2) or fact.path,
    is_sensitive = text.map(scripts_of(step.path), function(argv) return not argv[1] end)[1] ~= nil }
end

---@param step procedure.RecordedStep
---@return ensure.RecordedPath?  nil: it is no step on a path
function recorded_step.read(step)
  -- Its path and its login would come from a fetched journal.
  local fetched = native.internal("process/run").fetched
  if fetched and fetched.steps[step.path] then return nil end
  if known[step.path] == nil then known[step.path] = read(step) or false end
  return known[step.path] or nil
end

--- "created /etc/shpo.conf on web1"
---@param recorded ensure.RecordedPath
---@param is_finished boolean
---@return string
function recorded_step.describe(recorded, is_finished)
  local fact, backup = recorded.fact, recorded.backup
  local is_new = fact.state == "absent" or recorded.kind == "tree" and fact.top ~= fact.path
  return text.join(" ", not is_finished and "did not finish, and may have",
    is_new and "created" or fact.to == "absent" and "removed" or "changed", fact.path,
    backup.name and "on " .. backup.name, not is_new and ("(backup: %s)"):format(backup.path))
end

---@param target ensure.Target
---@param recorded ensure.RecordedPath
---@return table  the part of an ensure.Goal that a rollback uses
local function tree_goal(target, recorded)
  local tree_undo = native.internal("ensure/paths/tree_undo")
  return { subject = recorded.subject, is_path = true,
    undo = function(step) tree_undo.run(target, step, recorded.subject, TIMEOUT) end,
    -- It is called only after the undo, which keeps a new directory if somebody has put files into it.
    is_undone = function(step)
      local now = tree_undo.inspect(target, step, TIMEOUT)
      local rest = text.map(now.changes, function(change)
        return not (change.from.type == "directory" and change.to.type == "absent") and change.path
      end)
      return not rest[1] and not now.is_staged and not now.problem, rest[1] or now.problem, now.problem ~= nil
    end }
end

---@param target ensure.Target
---@param recorded ensure.RecordedPath
---@return table  the part of an ensure.Goal that a rollback uses
local function path_goal(target, recorded)
  local undo, is_archive = native.internal("ensure/paths/path_undo"), recorded.kind == "archive"
  local spec = { limit = not is_archive and native.internal("ensure/paths/states").SMALL or nil,
    undo_script = is_archive and native.internal("ensure/archives/archive_scripts").REMOVE or nil }
  return { subject = recorded.subject, is_path = true,
    undo = function(step) undo.run(target, step, recorded.subject, spec, TIMEOUT) end,
    is_undone = function(step) return undo.is_done(target, step, spec, TIMEOUT) end }
end

--- The options of the step for its undo. It also registers the step for the last comparison.
---@param recorded ensure.RecordedPath
---@param frame table
---@return table?  StepOptions
---@return string?  why its target cannot be reached
function recorded_step.undo_options(recorded, frame)
  local target, problem = native.internal("ensure/resume/recorded_target")(recorded)
  if not target then return nil, problem end
  local step = setmetatable({ path = recorded.step.path }, native.internal("ensure/step_memory"))
  local goal = (recorded.kind == "tree" and tree_goal or path_goal)(target, recorded)
  local subjects, sensitive = { target.id .. " " .. goal.subject }, recorded.is_sensitive or nil
  table.insert(ready_steps.all, { target = target, step = step, goals = { goal }, kind = recorded.kind,
    given = { sensitive = sensitive }, subjects = subjects, frame = frame })
  return { repeatable = true, timeout = 60, every = 1, is_ready_step = true, subjects = subjects, kind = recorded.kind,
    is_directory = recorded.kind == "directory", sensitive = sensitive, host = target.name, subject = goal.subject,
    undo = function() goal.undo(step) end,
    verify_undo = function()
      local is_undone, seen = goal.is_undone(step)
      return is_undone, not is_undone and seen or nil
    end }
end

return recorded_step
