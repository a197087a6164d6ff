-- Reads the state of a path with one command. In a plan, the changes of earlier ready steps are applied to it.
local native = ...

local model = native.internal("ensure/model")
local planned_texts = native.internal("plan/texts")
local scripts = native.internal("ensure/paths/path_scripts")

---@class ensure.State
---@field type "absent"|"file"|"directory"|"link"|"special"
---@field mode string?  octal, without leading zeros
---@field uid string?  in a plan, the name of a user that does not exist yet
---@field gid string?
---@field owner string?
---@field group string?
---@field detail string?  a file's SHA-256, a link's target
---@field content string?  nil: the file is too large
---@field holds string?  of a directory: "empty", or the marker of an archive
---@field stamp string?  inode and modification time; planned states and older recordings lack it
---@field is_secret boolean?
---@field masked string?  in a plan: a rendered template with placeholders for its secrets
---@field is_new boolean?  a planned directory: nothing is in it but what the plan puts there
---@field members ensure.Members?  a planned directory: the archive that is unpacked into it
---@field names string?  a directory of such an archive: its entries, one a line
---@field removed_members string?  a planned directory: the file on the target that lists what an undo removes from it
---@field member_list string?  the content of that file, once it is read
---@field unmodelled string?  a planned directory with unknown content: its path as the step names it

---@class ensure.Probe
---@field state ensure.State
---@field path string  absolute, with links resolved
---@field top string  the deepest directory above it that exists; "" is the root
---@field uid string?  of the wanted owner; nil: none is wanted, or it does not exist
---@field gid string?
---@field own_uid string
---@field new_gid string?  the group that a new file gets
---@field is_setgid boolean?  for an absent path: the directory above it has this bit
---@field has_acl boolean?  or an ACL
---@field more string?  the output of an extended probe after its first NUL
---@field is_uncertain boolean?  a planned change may create the path
---@field is_unmodelled boolean?  the plan lacks the effect of a ready step on a directory or link above it

---@class ensure.ProbeOptions
---@field follow boolean?
---@field limit integer?  the largest content to read
---@field owner string?
---@field group string?
---@field timeout number?
---@field ignores_acl boolean?  true: the caller does not need `has_acl`
---@field extend fun(command: ensure.Command)?  changes the command into one that reads more

local probe = {}

-- The first names in a directory; "." if it cannot be read.
local LIST = 'if [ -r "$1" ]; then ls -A "$1" | head -n "$2"; elif [ -e "$1" ]; then echo .; fi'

-- If the list of an archive's members is longer, every path in its directory counts as a member.
local LONGEST_MEMBER_LIST = 16 * 1024 * 1024

---@param path string
---@return string
function probe.parent(path) return path:match("^(.*)/") or "" end

---@param kind string
---@param info string
---@param rest string
---@return ensure.State
local function parse_state(kind, info, rest)
  local state = { type = kind == "large" and "file" or kind }
  state.mode, state.uid, state.gid, state.owner, state.group = info:match("^(%d+) (%d+) (%d+) (.*):(.*) %S+$")
  state.stamp = info:match(" (%S+)/%d+$")
  if state.owner == "UNKNOWN" then state.owner = nil end
  if state.group == "UNKNOWN" then state.group = nil end
  if kind == "file" then state.content, state.detail = rest, native.sha256(rest) end
  if kind == "large" then state.detail = rest:match("^%x+") end
  if kind == "link" then state.detail = rest:sub(1, -2) end
  if kind == "directory" then state.holds = rest:match("^[^\n]+") end
  return state
end

---@param target ensure.Target
---@param path string
---@param options ensure.ProbeOptions
---@param touches string?
---@return ensure.Probe
local function read(target, path, options, touches)
  local command = { script = options.ignores_acl and scripts.PROBE_WITHOUT_ACL or scripts.PROBE,
    what = "read " .. path, touches = touches, timeout = options.timeout,
    args = { "probe", path, options.follow and "follow" or "", tostring(options.limit or 0), options.owner or "",
      options.group or "" } }
  if options.extend then options.extend(command) end
  local output, more = target:read(command), nil
  if options.extend then output, more = output:match("^(%Z*)%z(.*)$") end
  local real, top, uid, gid, own_uid, kind, info, rest =
    output:match("^([^\n]+)\n([^\n]*)\n(%d*)\n(%d*)\n(%d+)\n(%l+) ([^\n]*)\n()")
  if not real then target:fail("ensure.failed", "read " .. path, "the output of `id` or `stat` has an unknown form") end
  return { path = real, top = top, uid = uid:match(".+"), gid = gid:match(".+"), own_uid = own_uid, more = more,
    is_setgid = kind == "absent" and output:find("^setgid\n", rest) ~= nil,
    has_acl = kind == "absent" and output:find("acl\n", rest) ~= nil,
    new_gid = kind == "absent" and info or nil, state = parse_state(kind, info, output:sub(rest)) }
end

--- Resolves planned links. The second result is true if the path is below a link that the plan removes.
---@param links table<string, string|false>
---@param path string
---@param follow boolean?
---@return string
---@return boolean?
local function through_links(links, path, follow)
  for _ = 1, 40 do
    local link = follow and path or probe.parent(path)
    while link ~= "" and links[link] == nil do link = probe.parent(link) end
    local to = links[link]
    if not to then return path, to == false and link ~= path end
    path = (to:find("^/") and "" or link:match("^.*/") or "") .. to:gsub("(.)/+$", "%1") .. path:sub(#link + 1)
  end
  return path
end

--- Resolves the first "." or ".." after a directory that only the plan has; nil: the path has none.
---@param paths table<string, ensure.State>
---@param path string  as the target has resolved it, as far as it exists
---@return string?
local function without_dots(paths, path)
  local directory, dots, rest = path:match("^(.-)/(%.%.?)(/.*)$")
  if not directory then return nil end
  local above = directory
  while above ~= "" and not paths[above] do above = probe.parent(above) end
  local state = paths[above] or {}
  local entry = above == directory and state or state.members and state.members.entries[directory:sub(#above + 1)] or {}
  return entry.type == "directory" and (dots == "." and directory or probe.parent(directory)) .. rest or nil
end

--- True if the undo of an archive has removed the path.
---@param target ensure.Target
---@param directory ensure.State
---@param below string  the path in the directory
---@param timeout number?
---@return boolean
local function is_removed_member(target, directory, below, timeout)
  local list = directory.removed_members or ""
  directory.member_list = directory.member_list or read(target, list,
    { limit = LONGEST_MEMBER_LIST, timeout = timeout }, model.read_path(list)).state.content or ""
  return directory.member_list == "" or directory.member_list:find("\n." .. below .. "\n", 1, true) ~= nil
end

--- Applies the nearest planned directory above the path.
---@param target ensure.Target
---@param found ensure.Probe
---@param timeout number?
---@return string?  the planned directory with unknown content, if the path is in one
local function apply_parents(target, found, timeout)
  local paths, above, top = model.of(target).paths, probe.parent(found.path), nil
  while above ~= "" do
    local state, below = paths[above] or {}, found.path:sub(#above + 1)
    if state.type == "directory" and not top then
      top = above
      if #top >= #found.top then
        found.is_setgid = tonumber(state.mode, 8) % 2048 >= 1024
        found.new_gid = found.is_setgid and state.gid or found.new_gid
      end
    end
    if state.unmodelled then return state.unmodelled end
    if state.members then
      local own_top, member = above .. state.members:top(below), state.members:state(below)
      if member.type ~= "absent" then
        member.uid, member.gid, member.owner, member.group = state.uid, state.gid, state.owner, state.group
      end
      found.state, found.top = member, top and #top > #own_top and top or own_top
      return nil
    end
    local is_removed = state.removed_members and is_removed_member(target, state, below, timeout)
    if state.type and (state.is_new or state.type ~= "directory" or is_removed) then
      found.state, found.top = { type = "absent" }, top or probe.parent(above)
      return nil
    end
    above = probe.parent(above)
  end
end

--- Whether a directory is empty after the planned changes in it.
---@param target ensure.Target
---@param found ensure.Probe
---@param timeout number?
local function apply_children(target, found, timeout)
  local paths, state, removed = model.of(target).paths, found.state, 0
  if found.is_uncertain or state.unmodelled or state.holds and state.holds ~= "empty" then return end
  for path, child in pairs(paths) do
    if probe.parent(path) == found.path then
      if child.type ~= "absent" then
        state.holds = nil
        return
      end
      removed = removed + 1
    end
  end
  if removed == 0 or state.holds then return end
  local names = state.is_new and "" or state.names or target:read { script = LIST, what = "read " .. found.path,
    args = { "list", found.path, tostring(removed + 1) }, touches = model.read_path(found.path), timeout = timeout }
  for name in names:gmatch("[^\n]+") do
    if not paths[found.path .. "/" .. name] then return end
  end
  state.holds = "empty"
end

--- Applies a planned `write_file` or `edit` of the file.
---@param found ensure.Probe
---@param written plan.Text?
local function apply_text(found, written)
  local old = found.state
  if old.type == "absent" then old = { type = "file", mode = "644", uid = found.own_uid, gid = found.new_gid } end
  if not written or written.is_ready or old.type ~= "file" then return end
  found.state = setmetatable({ content = written.text, detail = native.sha256(written.text),
    mode = written.mode and tostring(tonumber(written.mode)) }, { __index = old })
end

---@param target ensure.Target
---@param path string
---@param options ensure.ProbeOptions
---@param depth integer?  only for this function itself
---@return ensure.Probe
function probe.path(target, path, options, depth)
  local planned = model.of(target)
  local resolved, is_cut = through_links(planned.links, path, options.follow)
  if planned.links[resolved] == false then options = setmetatable({ follow = false }, { __index = options }) end
  local found = read(target, resolved, options, not is_cut and model.read_path(resolved) or nil)
  if not native.is_plan() then return found end
  local shorter = without_dots(planned.paths, found.path)
  if shorter then
    -- A link that leads to itself through ".." would never end.
    depth = (depth or 0) + 1
    if depth > 40 then target:fail("ensure.refused", "read " .. path, "it is a loop of symbolic links") end
    return probe.path(target, shorter, options, depth)
  end
  local unmodelled = apply_parents(target, found, options.timeout)
  -- This read marks the plan as not exact.
  if unmodelled then read(target, resolved, options, unmodelled) end
  found.is_unmodelled = unmodelled ~= nil or is_cut
  found.is_uncertain = found.is_unmodelled or not model.is_complete()
  found.state = planned.paths[found.path] or found.state
  if found.state.type == "directory" then apply_children(target, found, options.timeout) end
  apply_text(found, planned_texts.find(target.place, path, target.options))
  local user = options.owner and planned.resources["user " .. options.owner]
  local group = options.group and planned.resources["group " .. options.group]
  found.uid = user and user.uid or found.uid or (user or not model.is_complete()) and options.owner or nil
  found.gid = group and group.gid or found.gid or (group or not model.is_complete()) and options.group or nil
  return found
end

--- The state of a resolved path after the planned changes.
---@param target ensure.Target
---@param path string
---@param state ensure.State  its present one
---@param timeout number?
---@return ensure.State
function probe.planned_state(target, path, state, timeout)
  if not native.is_plan() then return state end
  local found = { path = path, state = state, top = probe.parent(path) }
  apply_parents(target, found, timeout)
  return model.of(target).paths[path] or found.state
end

--- Lets links, `edit` and the diff of `write_file` see the members of a planned archive.
---@param target ensure.Target
---@param name string  of its directory
---@param members ensure.Members
local function plan_members(target, name, members)
  for below, to in pairs(members.links) do model.of(target).links[name .. below] = to end
  planned_texts.set_directory(target.place, name, target.options, function(below)
    local state = members:state(below)
    return state.content and { text = state.content, mode = state.mode, is_ready = true } or nil
  end)
end

--- Reports a missing directory, which the run refuses unless a change that the model lacks has created it.
---@param target ensure.Target
---@param found ensure.Probe
local function report_missing_parent(target, found)
  local parent, reported = probe.parent(found.path), model.of(target).missing
  if found.top == parent or reported[parent] then return end
  reported[parent] = true
  native.internal("plan_remarks").add({ kind = "directory" }, native.step_path() or "",
    ("needs the directory %s, which does not exist yet"):format(parent))
end

--- Notes the state that a planned change leaves.
---@param target ensure.Target
---@param path string  as the step names it
---@param found ensure.Probe
---@param state ensure.State
---@param diff string?  as the page shows it
function probe.plan(target, path, found, state, diff)
  local planned = model.of(target)
  if state.type == "link" or found.state.type == "link" then
    planned.links[path] = state.type == "link" and state.detail
    planned.links[found.path] = planned.links[path]
  end
  if native.is_plan() and state.type == "file" then report_missing_parent(target, found) end
  -- A step that only changes the attributes of a directory keeps its planned content.
  if state.type == "directory" and found.state.type == "directory" and not state.removed_members then
    state.members, state.names = state.members or found.state.members, found.state.names
  end
  planned.paths[found.path] = state
  for _, name in ipairs(native.is_plan() and { path, found.path } or {}) do
    if state.type == "file" and state.detail ~= found.state.detail then
      local is_public = diff and not native.internal("plan/context_lines").hides_change(diff) and not state.is_secret
      planned_texts.set(target.place, name, target.options,
        { text = is_public and state.content or nil, mode = state.mode, is_ready = true, expected = state.detail })
    elseif state.type == "absent" or state.type == "link" then
      planned_texts.forget(target.place, name, target.options)
    elseif state.members and state.members ~= found.state.members then
      plan_members(target, name, state.members)
    end
  end
  if state.type == "absent" or state.removed_members then
    for _, known in ipairs { planned.paths, planned.links } do
      for other in pairs(known) do
        if other:sub(1, #found.path + 1) == found.path .. "/" or other:sub(1, #path + 1) == path .. "/" then
          known[other] = nil
        end
      end
    end
    return
  end
  local above = probe.parent(found.path)
  while above ~= "" do
    local known = planned.paths[above]
    -- The step creates it, if it is still missing then.
    if state.type ~= "file" then planned.missing[above] = true end
    if known and known.holds == "empty" then known.holds = nil end
    if #above > #found.top and (known and known.type == "absent" or not known and not found.is_uncertain) then
      planned.paths[above] = { type = "directory", mode = found.is_setgid and "2755" or "755", uid = found.own_uid,
        gid = found.new_gid, is_new = true }
    end
    above = probe.parent(above)
  end
end

return probe
