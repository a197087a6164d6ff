-- The kind of a step, which the journal has in its path. Only this file and host/runtime/journal/step_kind.hpp know
-- how these paths are written:
--
--   "undo: PATH"        the undo of a step, or a step of a block in a rollback
--   "clean-up: PATH"    a clean-up
--   "BLOCK (enter)"     a step of a block; also "(verify)" and "(leave)". Further rounds end with " (2)", " (3)"
--   "HANDLER (2)"       a further round of a handler
local native = ...

local UNDO, CLEANUP = "undo: ", "clean-up: "

local step_kind = { UNDO = UNDO, CLEANUP = CLEANUP }

---@alias step_kind.Part "enter"|"verify"|"leave"

---@param path string  of a step
---@return string
function step_kind.undo_of(path) return UNDO .. path end

---@param path string  of a clean-up
---@return string  the path of its step
function step_kind.cleanup_of(path) return CLEANUP .. path end

---@param path string?
---@return boolean
function step_kind.is_undo(path) return path ~= nil and path:sub(1, #UNDO) == UNDO end

---@param path string?
---@return boolean
function step_kind.is_cleanup(path) return path ~= nil and path:sub(1, #CLEANUP) == CLEANUP end

--- True for an undo or a clean-up.
---@param path string
---@return boolean
function step_kind.reverts(path) return step_kind.is_undo(path) or step_kind.is_cleanup(path) end

--- True inside the group of the site's `begin` hook.
---@param path string
---@return boolean
function step_kind.is_of_begin_hook(path) return path:find("^site: begin[/ ]") ~= nil end

--- An undo or a clean-up must reach its end, and so must a script that a rollback runs again to find them.
---@return boolean
function step_kind.is_reverting()
  return step_kind.is_rollback or (native.frame() or 0) ~= 0 and step_kind.reverts(native.step_path())
end

--- True for a step that the script itself names: no undo, no clean-up, and no step of a block.
---@param step { path: string, is_of_block: boolean? }
---@return boolean
function step_kind.is_of_script(step) return not step.is_of_block and not step_kind.reverts(step.path) end

--- The step that an undo belongs to. Any other path is returned as it is.
---@param path string
---@return string
function step_kind.forward(path) return step_kind.is_undo(path) and path:sub(#UNDO + 1) or path end

---@param path string
---@return string prefix  UNDO, CLEANUP or ""
---@return string rest
function step_kind.split(path)
  local prefix = step_kind.is_undo(path) and UNDO or step_kind.is_cleanup(path) and CLEANUP or ""
  return prefix, path:sub(#prefix + 1)
end

---@param path string  or a name
---@param round integer
---@return string
function step_kind.round_of(path, round) return round > 1 and ("%s (%d)"):format(path, round) or path end

---@param path string
---@return string  the path of its first round
function step_kind.first_round(path) return (path:gsub(" %(%d+%)$", "")) end

---@param block string  its path or its name
---@param part step_kind.Part
---@param round integer?  default: 1
---@return string
function step_kind.of_block(block, part, round)
  return step_kind.round_of(("%s (%s)"):format(block, part), round or 1)
end

--- A script may give its own step such a name, so check `is_of_block` first.
---@param path string  of a step of a block, also in a rollback, or of a pending `leave`
---@param part step_kind.Part
---@return string? block  nil: it is another step
---@return integer round
function step_kind.block_of(path, part)
  path = step_kind.forward(path)
  local block = step_kind.first_round(path):match("^(.*) %(" .. part .. "%)$")
  return block, tonumber(path:match(" %((%d+)%)$")) or 1
end

--- The block that a pending clean-up leaves.
---@param path string  of the clean-up
---@return string?  nil: it is a clean-up of the script
function step_kind.left_block(path) return path:match("^(.*) %(leave%)$") end

--- Names the step where its path might be masked, and names its backup. The path is already without secrets.
---@param path string
---@return string
function step_kind.id_of(path) return native.sha256(path):sub(1, 16) end

--- The undo that stops a service which did not run before its handler.
---@param handler string  its path or its name
---@return string
function step_kind.stop_of(handler) return handler .. " (stop)" end

---@param path string
---@return string?  the handler, if this is the path of such an undo without its prefix
function step_kind.stopped_handler(path) return path:match("^(.*) %(stop%)$") end

--- True while this process rolls a run back, also between the steps of the script.
step_kind.is_rollback = false

return step_kind
