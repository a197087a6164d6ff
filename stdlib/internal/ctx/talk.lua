-- ctx:log, ctx:found, ctx:fail, ctx:refuse.
local native = ...

local run = native.internal("process/run")
local frames = native.internal("process/frame")

local for_terminal = native.internal("plain_text").for_terminal

local talk = {}

--- Logs a text once; a resume does not repeat it.
function talk.log(text)
  if run.mode ~= "run" then return end
  local path, shown = frames.current().path, native.without_short_secrets(text)
  -- An earlier process may not have known the secret.
  if run.resuming and (native.is_logged(path, shown) or native.is_logged(path, text)) then return end
  native.append("log", { path = path, text = shown })
  native.write_text(for_terminal(text) .. "\n")
end

--- The classifier knows the syntax of files, so it gets the lines without their marks.
---@param hunk string
---@return string
local function masked_hunk(hunk)
  local marks, line = {}, 0
  local bare = ("\n" .. hunk):gsub("\n([-+ ]?)", function(mark)
    marks[#marks + 1] = mark
    return "\n"
  end)
  return native.internal("secrets/classifier").mask(bare, { random = true }):gsub("\n", function()
    line = line + 1
    return "\n" .. (marks[line] or "")
  end):sub(2)
end

---@param description { diff: string?, irreversible: string? }
function talk.describe(description)
  local path = native.step_path()
  if not path then
    frames.fail("usage.argument", "ctx:describe is outside of a step; call it in the step's `run`, after a change")
  end
  if not native.is_plan() then return end
  local note = native.internal("plan/notes").steps[path]
  if note and description.irreversible then
    note.irreversible, note.restores_part = description.irreversible, note.has_own_undo
  end
  if not description.diff or native.planned_changes() == 0 then return end
  if note then note.keeps_context = true end
  local hunks = description.diff:gsub("\n@@", "\n\0@@"):gsub("%Z+", masked_hunk):gsub("%z", "")
  native.plan_diff(hunks)
end

local function with_seen(text, seen) return text .. (seen == nil and "" or "; seen: " .. native.seen_in_error(seen)) end

function talk.stop(code, text, seen)
  error(native.new_error(code, with_seen(text, seen), { detail = { seen = seen } }), 0)
end

local findings = {}

--- Keeps a problem for the end of the run, which is done all the same. One error has all of them, a line each.
function talk.found(text, seen)
  -- A resume runs neither a finished step nor the function of a recorded fact again, and would end with exit code 0.
  frames.refuse_in_read_only("the finding", text)
  if native.step_path() then
    talk.stop("procedure.step_in_step", ('the finding "%s" is inside the step "%s", which a resume does not run again. '
      .. "Put it after that step"):format(text, native.step_path()))
  end
  if run.mode == "plan" then
    local path = frames.current().path
    return native.plan_remark(path == "" and "the run" or path, "finds: " .. for_terminal(with_seen(text, seen)))
  end
  -- A rollback or a clean-up only replays the script.
  if run.mode ~= "run" then return end
  findings[#findings + 1] = with_seen(text, seen)
  run.found = native.new_error("procedure.found", table.concat(findings, "\n"))
end

return talk
