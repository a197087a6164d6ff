-- A resume with a wider --limit may change further hosts. Its loops keep the hosts with which the run began.
local native = ...

local chosen = native.internal("inventory/chosen")
local frames = native.internal("process/frame")
local notes = native.internal("journal/notes")
local run = native.internal("process/run")
local text = native.internal("front/text")

local wider_limit = {}

--- Allows the hosts of this limit, and those of earlier resumes. Raises if it leaves out a host of the run.
---@param limit string?
function wider_limit.check(limit)
  for _, name in ipairs(notes.wider_limit():value() or {}) do chosen.is_added[name] = true end
  if not limit then return end
  if run.fleet then frames.fail("procedure.refused", "a fleet keeps its --limit; omit that option") end
  local is_selected = {}
  for _, name in ipairs(chosen.whole():names(limit)) do is_selected[name] = true end
  local missing = text.map(chosen.outline(), function(host) return not is_selected[host.name] and host.name end)
  if missing[1] then
    frames.fail("procedure.refused", ("the run began with --limit %s, which a resume can only widen, but %s leaves out"
      .. " %s. To leave out a host, give --skip-host"):format(native.shell_word(native.chosen_limit()),
      native.shell_word(limit), text.quoted(missing, 5)))
  end
  for _, name in ipairs((chosen.outside() or {}).names or {}) do
    chosen.is_added[name] = chosen.is_added[name] or is_selected[name]
  end
end

--- Call it when the journal is open.
function wider_limit.record() notes.wider_limit():record_value(text.keys(chosen.is_added)) end

return wider_limit
