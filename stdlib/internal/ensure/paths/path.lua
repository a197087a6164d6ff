-- The goal "this path has this state", which all steps on files, links and directories share.
local native = ...

local backups = native.internal("ensure/paths/backups")
local check_arguments = native.internal("ensure/paths/path_arguments")
local frames = native.internal("process/frame")
local rejected = native.internal("journal/rejected")
local privacy = native.internal("ensure/paths/privacy")
local probe = native.internal("ensure/paths/probe")
local states = native.internal("ensure/paths/states")
local undo = native.internal("ensure/paths/path_undo")
local upload = native.internal("ensure/content/upload")

---@class ensure.Wanted: ensure.State
---@field source ensure.Source?  the local file to send, instead of `content`
---@field converted ensure.Source?  it is sent instead of `source`
---@field stdin string?  for a script that gets the content by itself
---@field url string?  from which it does so
---@field needs_privacy boolean?  the content is a secret, or has a private key
---@field is_removal boolean?  an edit that only removes its secret
---@field keeps_attributes boolean?  the script cannot change them
---@field is_incomplete boolean?  the path has this state, but lacks a part of its content
---@field inherits ("acl"|"setgid")?  a new path keeps the mode that the kernel gives it; with "acl", `mode` is a guess
---@field args string[]?  further arguments of the script

--- Returns the state without its attributes.
---@alias ensure.Want fun(state: ensure.State, refuse: function, found: ensure.Probe, step: any): ensure.Wanted

---@class ensure.PathSpec
---@field what string  "write /etc/hosts"
---@field script string
---@field want ensure.Want
---@field follow boolean?
---@field limit integer?
---@field undo_script string?
---@field reversible ensure.Reversible?  of an edit

local DEFAULT_MODES = { file = "644", directory = "755", link = "777" }

--- Attributes that the step does not name stay as they are.
---@param wanted ensure.Wanted
---@param found ensure.Probe
---@param options table
local function add_attributes(wanted, found, options)
  local old = found.state.type == wanted.type and found.state or { uid = found.own_uid, gid = found.new_gid }
  wanted.mode = options.mode and tostring(tonumber(options.mode)) or old.mode or wanted.needs_privacy and "600"
    or DEFAULT_MODES[wanted.type]
  if found.state.type == "absent" and wanted.type ~= "link" and not options.mode and not wanted.needs_privacy then
    local is_setgid = found.is_setgid and wanted.type == "directory"
    wanted.inherits = found.has_acl and "acl" or is_setgid and "setgid" or nil
    wanted.mode = is_setgid and "2" .. wanted.mode or wanted.mode
  end
  wanted.uid, wanted.owner = found.uid or old.uid, options.owner or old.owner
  wanted.gid, wanted.group = found.gid or old.gid, options.group or old.group
end

--- The content of a directory is the marker of an archive.
---@param state ensure.State
---@return ensure.Attributes
local function attributes_of(state)
  return { type = state.type, [state.type == "link" and "target" or "content"] = state.detail or state.holds,
    mode = state.mode, owner = state.uid, group = state.gid }
end

--- The arguments that a saved plan compares.
---@param path string
---@param found ensure.Probe
---@param wanted ensure.Wanted
---@param options table
---@return string[]
local function arguments(path, found, wanted, options)
  local function from(digest)
    local is_unknown = digest == "secret" or digest == "absent" and found.is_uncertain
    return is_unknown and tostring(native.unknown("state of " .. path)) or digest
  end
  local hidden = privacy.digest(path, wanted)
  local args = { wanted.type, path,
    privacy.argument("from=", from(states.digest(found.state)), from(privacy.digest(path, found.state))) }
  if wanted.detail then args[#args + 1] = privacy.argument("to=", states.digest(wanted), hidden) end
  for _, field in ipairs { "mode", "owner", "group" } do
    if options[field] then args[#args + 1] = field .. "=" .. options[field] end
  end
  for _, word in ipairs(wanted.args or {}) do
    args[#args + 1] = hidden and word == "source=" .. wanted.detail
      and privacy.argument("source=", wanted.detail, hidden) or word
  end
  return args
end

--- Makes the content available to the script.
---@param target ensure.Target
---@param wanted ensure.Wanted
---@param backup string
---@param timeout number
---@return string input  a file on the target, or a link's target; empty: stdin
---@return string content  for stdin
local function supply(target, wanted, backup, timeout)
  local source = wanted.converted or wanted.source
  if wanted.type == "link" then return wanted.detail, "" end
  if not source or source.content then return "", source and source.content or wanted.stdin or wanted.content or "" end
  if upload.is_in_reach(target, source) then return source.path, "" end
  if target.kind ~= "Host" then return "", native.internal("ensure/content/source").content(source) end
  return upload.file(target, source, backup, "upload", timeout), ""
end

--- The scripts fail with these codes before they touch the path.
local REJECTIONS = { ["ensure.invalid"] = true, ["ensure.checksum"] = true }

---@param target ensure.Target
---@param step ensure.Step
---@param change ensure.Command
---@param notes_rejection any  true: the step follows a point of no return, and has changed nothing so far
local function send(target, step, change, notes_rejection)
  if not notes_rejection then
    target:change(change)
    return
  end
  local ok, failure = native.pcall(target.change, target, change)
  if ok then return end
  if native.is_error(failure) and REJECTIONS[failure.code] then rejected.record(step.path) end
  error(failure, 0)
end

---@param target ensure.Target
---@param path string
---@param options table  of the call
---@param spec ensure.PathSpec
---@return ensure.Goal
return function(target, path, options, spec)
  path = check_arguments(target, path, spec.what, options)
  local function refuse(reason) target:fail("ensure.refused", spec.what, reason) end
  local found, wanted, outcome, attributes

  local function read()
    return probe.path(target, path, { follow = spec.follow, limit = spec.limit, owner = options.owner,
      group = options.group, timeout = options.timeout, ignores_acl = options.mode ~= nil })
  end

  local function read_path()
    local state = read().state
    return attributes_of(state), states.text(state)
  end

  local function check(step)
    found = read()
    wanted = spec.want(found.state, refuse, found, step)
    if wanted.type ~= "absent" then
      if options.owner and not found.uid then refuse("the user " .. options.owner .. " does not exist") end
      if options.group and not found.gid then refuse("the group " .. options.group .. " does not exist") end
      if wanted.type == "file" and found.top ~= probe.parent(found.path) and not found.is_uncertain then
        refuse("the directory " .. probe.parent(found.path) .. " does not exist; create it with `directory` first")
      end
      add_attributes(wanted, found, options)
      if wanted.keeps_attributes and states.line(wanted) ~= states.line(found.state) then
        refuse("it has this content, but other attributes" .. states.attribute_changes(found.state, wanted)
          .. "; change them, or use a new directory")
      end
    end
    local reached = states.line(wanted) == states.line(found.state) and wanted.holds == found.state.holds
      and not wanted.is_incomplete
    outcome = native.internal("ensure/resume/outcome").of_path(found.path, wanted, options.sensitive)
    attributes = attributes_of(wanted)
    for _, name in ipairs { "mode", "owner", "group" } do attributes[name] = options[name] and attributes[name] end
    if wanted.type == "directory" and not spec.undo_script then attributes.content = nil end
    -- The step lives until the run ends, for its undo.
    if reached and not native.is_plan() then found, wanted = nil, nil end
    return reached
  end

  ---@param step ensure.Step
  local function apply(step)
    local reason = wanted.type == "file" and not options.mode and privacy.refusal(found.state, wanted)
    if reason then target:fail("ensure.refused", spec.what, reason, not found.is_uncertain) end
    local doubt = options.validate and wanted.type == "file" and native.is_plan()
      and native.internal("ensure/content/validation")(target, found, wanted, options)
    if doubt then native.plan_remark(step.path, "not validated: " .. doubt) end
    local is_untouched = not native.is_plan() and frames.no_return() and not rejected.may_have_changed(step.path)
    local old, backup = found.state, backups.choose(target, step, found.own_uid)
    local function digest(state)
      local plain = states.digest(state)
      local is_hidden = options.sensitive and state.type == "file" or (privacy.digest(path, state) or plain) ~= plain
      return is_hidden and "secret" or plain
    end
    local before = step:remember("before", { path = found.path, top = found.top, state = states.text(old),
      digest = digest(old), to = digest(wanted), no_diff = wanted.is_secret, stamp = old.stamp })
    if before.path ~= found.path then
      target:fail("ensure.changed", spec.what, ("it resolved to %s when the step began, and now resolves to %s"):format(
        before.path, found.path))
    end
    local input, content = supply(target, wanted, backup, options.timeout)
    local diff, kept_diff, page_diff = states.diffs(path, old, wanted,
      native.internal("plan/saved_diffs").has(path))
    local ids = old.type == "absent" and found or wanted
    local header = table.concat({ backup, found.path, backups.stage(before.top, backup), before.top, states.line(old),
      ids.uid or "", ids.gid or "", old.type == "absent" and wanted.inherits and "inherit" or wanted.mode or "",
      (wanted.converted or wanted.source or {}).sha256 or wanted.detail or "", input, "" }, "\n")
    local was = old.type == "link" and wanted.type == "link" and old.detail ~= wanted.detail
      and " (now " .. old.detail .. ")"
    local change = { script = spec.script, args = arguments(path, found, wanted, options), stdin = header .. content,
      what = spec.what .. (was or "") .. states.attribute_changes(old, wanted), touches = path,
      timeout = options.timeout, diff = diff, kept_diff = kept_diff,
      note = native.is_plan() and states.note(path, old, wanted, page_diff) or { diff = page_diff } }
    send(target, step, change, is_untouched)
    if native.is_plan() then
      probe.plan(target, path, found, wanted, page_diff)
    elseif diff then
      native.internal("live_diff")(target, diff)
    end
    found, wanted = nil, nil
  end

  return { subject = path, check = check, apply = apply, outcome = function() return outcome end,
    is_path = true, read_path = read_path, attributes = function() return attributes end,
    is_transient = options.recursive,
    is_as_left = function(step) return undo.is_as_left(target, step, spec, options.timeout) end,
    undo = function(step) undo.run(target, step, path, spec, options.timeout) end,
    is_undone = function(step) return undo.is_done(target, step, spec, options.timeout) end }
end
