-- Chooses the few commands that a stopped run prints. `opshost show` has all of them.
local native = ...

local command = native.internal("operator/command")
local text = native.internal("front/text")

local shortlist = {}

shortlist.MOST = 3

--- The lower, the sooner an operator needs it.
---@param commands history.Command[]
---@param position integer
---@param needs_skip boolean
---@return integer
local function rank_of(commands, position, needs_skip)
  local one = commands[position]
  if position == 1 then return 0 end
  if one.is_answer then
    -- The two answers about an unknown result belong together: one alone would suggest that it is the right one.
    if position == 2 and not one.is_by_hand then return 1 end
    return position == 2 and not (commands[3] or {}).is_answer and 4 or 7
  end
  if one.action == "skip" then return needs_skip and one == text.find(commands, "skip", "action") and 3 or 6 end
  if one.action == "abandon" then return 3 end
  return one.action == "cleanup" and 5 or 2
end

---@param one history.Command
---@return string
local function name_of(one)
  local options = one.options or {}
  if one.action ~= "skip" then return one.is_answer and (options[#options] or {}).answer or assert(one.action) end
  local skip = text.find(options, "--skip-host", "name") or text.find(options, "--skip-step", "name") or {}
  return text.join(" ", command.has(one, "--rollback") and "--rollback", skip.name)
end

--- The most needed commands in their order, and the names of the others.
---@param commands history.Command[]
---@param room integer
---@param needs_skip boolean?  a host is down, or an undo has failed, so the run may never finish without a skip
---@return history.Command[] kept
---@return string[] left_out
function shortlist.of(commands, room, needs_skip)
  local order = text.map(commands, function(_, position)
    return { position = position, rank = rank_of(commands, position, needs_skip == true) }
  end)
  table.sort(order, function(one, other)
    return one.rank < other.rank or one.rank == other.rank and one.position < other.position
  end)
  local is_kept = {}
  for _, entry in ipairs(text.append({}, order, room)) do is_kept[entry.position] = true end
  return text.map(commands, function(one, position) return is_kept[position] and one end),
    text.map(commands, function(one, position) return not is_kept[position] and name_of(one) end)
end

--- The line that says where the other commands are; nil: there are none.
---@param run history.Run
---@param left_out string[]
---@return string?
function shortlist.hint(run, left_out)
  return left_out[1] and ("`%s` has more commands: %s."):format(command.plain("show", run.id),
    table.concat(text.unique(left_out), ", "))
end

return shortlist
