-- Goals for the content of a file: a whole new content, or an edit of its text.
local native = ...

local path_goal = native.internal("ensure/paths/path")
local probe = native.internal("ensure/paths/probe")
local scripts = native.internal("ensure/paths/path_scripts")
local states = native.internal("ensure/paths/states")

local content = {}

local LARGEST_EDIT = 16 * 1024 * 1024

--- A text or a secret of the script.
---@param value any
---@return string text
---@return boolean is_secret
function content.reveal(value)
  local secret = native.reveal(value)
  if not secret then native.check_filled_in(value) end
  return secret or value, secret ~= nil
end

---@param text string
---@param is_secret boolean?
---@return ensure.Wanted
function content.of(text, is_secret)
  return { type = "file", content = text, detail = native.sha256(text), is_secret = is_secret or nil }
end

---@param target ensure.Target
---@param path string
---@param options table
---@param make fun(state: ensure.State, refuse: fun(reason: string), step: ensure.Step?): ensure.Wanted
---@param own { limit: integer?, what: string?, script: string?, reversible: ensure.Reversible? }?  parts of the
---  ensure.PathSpec
---@return ensure.Goal
function content.goal(target, path, options, make, own)
  own = own or {}
  if options.validate and not table.concat(options.validate, " "):find("%s", 1, true) then
    target:fail("usage.argument", "write " .. path, '`validate` needs "%s" for the new file: { "visudo", "-cf", "%s" }')
  end
  return path_goal(target, path, options, { what = own.what or ("write " .. path), follow = true,
    script = own.script or scripts.FILE, limit = own.limit or states.SMALL, reversible = own.reversible,
    want = function(state, refuse, _, step)
      if state.type ~= "file" and state.type ~= "absent" then refuse("it is " .. states.text(state)) end
      local wanted = make(state, refuse, step)
      wanted.needs_privacy = not options.mode and wanted.detail ~= state.detail and (wanted.is_secret
        or wanted.content and native.internal("secrets/classifier").has_private_key(wanted.content))
      wanted.is_removal = options.absent
      wanted.args = wanted.args or {}
      for _, word in ipairs(options.validate and { "validate", unpack(options.validate) } or {}) do
        table.insert(wanted.args, word)
      end
      return wanted
    end })
end

---@param target ensure.Target
---@param path string
---@param options table
---@param is_secret boolean  the edit adds a secret
---@param edit fun(text: string, refuse: fun(reason: string)): string
---@param parts ensure.EditPart[]?  of that edit, in their order
---@return ensure.Goal
function content.edit_goal(target, path, options, is_secret, edit, parts)
  local reversible = parts
    and { parts = parts, is_secret = is_secret, validate = options.validate, limit = LARGEST_EDIT }
  local goal = content.goal(target, path, options, function(state, refuse)
    if state.type == "absent" and options.absent then return { type = "absent" } end
    if state.type == "absent" and not options.create then refuse("it does not exist; `create = true` creates it") end
    if state.type == "file" and not state.content then refuse("it is larger than 16MiB, the limit for edits") end
    local text = state.content or ""
    if text:find("\0", 1, true) then refuse("it contains NUL bytes, so it is binary or UTF-16; convert it to UTF-8") end
    return content.of(edit(text, refuse), is_secret)
  end, { limit = LARGEST_EDIT, reversible = reversible })
  goal.is_edit, goal.edit = true, edit
  function goal.read_text()
    return probe.path(target, path, { follow = true, limit = LARGEST_EDIT, timeout = options.timeout }).state.content
  end
  local undo, is_undone = goal.undo, goal.is_undone
  ---@cast undo function
  ---@cast is_undone function
  local function after_skip(action, step)
    return native.internal("operator/questions/skips").has_skipped_undos()
      and native.internal("ensure/paths/shared_file")[action]({ target = target, goal = goal, options = options,
        is_secret = is_secret, limit = LARGEST_EDIT, apply = edit, goal_of = content.edit_goal }, step)
  end
  function goal.undo(step)
    if not after_skip("revert", step) then undo(step) end
  end
  function goal.is_undone(step)
    if after_skip("is_reverted", step) then return true end
    return is_undone(step)
  end
  return goal
end

--- The part of an edit that changes only the lines for which `is_own` is true.
---@param name string
---@param edit fun(text: string, refuse: fun(reason: string)): string
---@param is_own fun(line: string): boolean
---@return ensure.EditPart
function content.line_part(name, edit, is_own)
  return { name = name, apply = edit, take_back = function(old, new, current)
    local reversal = native.internal("ensure/content/line_reversal")
    return reversal.in_scope(reversal.matching(is_own), old, new, current)
  end }
end

--- The position of a new line, by the options `after` and `before`.
---@param lines string[]
---@param options table
---@param refuse fun(reason: string)
---@return integer
function content.insertion_point(lines, options, refuse)
  if options.after and options.before then refuse("give only one of `after` and `before`") end
  local pattern, position = options.after or options.before, nil
  if not pattern then return #lines + 1 end
  for i, line in ipairs(lines) do
    if line:find(pattern) then position = options.after and i + 1 or position or i end
  end
  return position or refuse("no line matches the Lua pattern " .. native.describe(pattern))
end

return content
