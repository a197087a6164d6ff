-- Ensure:tree: a directory has the files, links and directories of a local one.
local native = ...

local backups = native.internal("ensure/paths/backups")
local check_arguments = native.internal("ensure/paths/path_arguments")
local model = native.internal("ensure/model")
local privacy = native.internal("ensure/paths/privacy")
local probe = native.internal("ensure/paths/probe")
local saved_changes = native.internal("plan/saved_changes")
local scripts = native.internal("ensure/paths/tree_scripts")
local source_step = native.internal("ensure/content/source_step")
local states = native.internal("ensure/paths/states")
local step_kind = native.internal("step_kind")
local text = native.internal("front/text")
local tree_changes = native.internal("ensure/paths/tree_changes")
local tree_source = native.internal("ensure/paths/tree_source")
local tree_undo = native.internal("ensure/paths/tree_undo")
local upload = native.internal("ensure/content/upload")

local ABSENT = tree_changes.ABSENT
--- Small files travel in archives of about this size.
local BATCH = 16 * 1024 * 1024

---@class ensure.Tree
---@field target ensure.Target
---@field path string  as the step names it
---@field what string
---@field options table
---@field source ensure.TreeSource
---@field found ensure.Probe  of the directory
---@field own_gid string
---@field changes ensure.TreeChange[]
---@field private_files ensure.TreeEntry[]  those that are private on the target after the step
local Tree = {}
Tree.__index = Tree

---@param reason string
function Tree:refuse(reason) self.target:fail("ensure.refused", self.what, reason) end

--- Reads the directory and its entries with one command.
---@return table<string, ensure.State>  by absolute path
---@return string  the mount points of the target
function Tree:probe()
  local options = self.options
  self.found = probe.path(self.target, self.path, { follow = true, owner = options.owner, group = options.group,
    timeout = options.timeout, extend = function(command)
      command.script, command.args[1], command.args[7] = scripts.PROBE, "tree", options.delete and "all" or ""
      command.stdin = table.concat(text.map(self.source.entries, function(entry)
        return ("%s\t./%s\n"):format(entry.sha256 or "-", entry.name)
      end))
    end })
  local root, parts = self.found.path, text.words(self.found.more or "", "(%Z*)%z")
  self.own_gid, self.found.new_gid = parts[1], self.found.new_gid or parts[1]
  local now = tree_changes.parse(parts[2] or "", root)
  for i = 4, #parts do
    local name, content = parts[i]:match("^%.([^\n]*)\n(.*)$")
    if native.sha256(content) == now[root .. name].detail then now[root .. name].content = content end
  end
  if native.is_plan() then self:apply_model(now) end
  now[root] = self.found.state
  return now, parts[3] or ""
end

--- Applies the planned changes of earlier steps.
---@param now table<string, ensure.State>
function Tree:apply_model(now)
  local root = self.found.path
  for _, entry in ipairs(self.source.entries) do
    now[root .. "/" .. entry.name] = now[root .. "/" .. entry.name] or ABSENT
  end
  for path, state in pairs(model.of(self.target).paths) do
    if self.options.delete and text.starts(path, root .. "/") then now[path] = now[path] or ABSENT end
    if text.starts(path .. "/", root .. "/") and state.unmodelled then self.found.is_uncertain = true end
    for below in pairs(self.options.delete and state.members and state.members.entries or {}) do
      if text.starts(path .. below, root .. "/") then now[path .. below] = now[path .. below] or ABSENT end
    end
  end
  for path, state in pairs(now) do now[path] = probe.planned_state(self.target, path, state, self.options.timeout) end
end

--- Attributes that the step does not name stay as they are, but a file becomes executable if its source is.
---@param entry { type: string, detail: string?, is_executable: boolean?, has_private_key: boolean? }
---@param old ensure.State
---@param parent ensure.State?
---@return ensure.State
function Tree:wanted(entry, old, parent)
  local found, options = self.found, self.options
  local is_setgid = parent and tonumber(parent.mode, 8) % 2048 >= 1024 or not parent and found.is_setgid
  local kept = old.type == entry.type and old
    or { uid = found.own_uid, gid = not parent and found.new_gid or parent and is_setgid and parent.gid
      or self.own_gid }
  local given = entry.type == "file" and options.mode or entry.type == "directory" and options.directory_mode
  local mode = given and tostring(tonumber(given)) or kept.mode or entry.type == "link" and "777"
    or entry.type == "directory" and (is_setgid and "2755" or "755") or entry.has_private_key and "600" or "644"
  if entry.is_executable and not given and not mode:find("[1357]%d%d$") then
    mode = mode:sub(1, -4) .. mode:sub(-3):gsub("[46]", { ["4"] = "5", ["6"] = "7" })
  end
  return { type = entry.type, detail = entry.detail, mode = mode, uid = found.uid or kept.uid,
    gid = found.gid or kept.gid, owner = options.owner or kept.owner, group = options.group or kept.group }
end

--- The entries that `delete` removes. A directory stays if it holds something that `keep` names.
---@param now table<string, ensure.State>
---@param wanted table<string, ensure.State>
---@return string[]
function Tree:surplus(now, wanted)
  local root, stays = self.found.path, {}
  local kept = text.map(self.options.keep or {}, function(name) return root .. "/" .. name:gsub("/+$", "") end)
  for path, state in pairs(now) do
    local is_kept = text.map(kept, function(name) return text.starts(path .. "/", name .. "/") end)[1]
    while is_kept and state.type ~= "absent" and #path > #root do stays[path], path = true, probe.parent(path) end
  end
  return text.map(text.keys(now), function(path)
    if stays[path] and wanted[path] and now[path].type == "directory" and wanted[path].type ~= "directory" then
      self:refuse(("%s is a directory with entries of `keep`, but not in the source"):format(path))
    end
    return not wanted[path] and not stays[path] and now[path].type ~= "absent" and path
  end)
end

---@param change ensure.TreeChange
---@param mounts string
function Tree:check_change(change, mounts)
  local from, to = change.from, change.to
  if from.type == "special" then
    self:refuse(change.path .. " is a device, socket or pipe, which a rollback cannot restore")
  elseif from.type ~= "absent" and not tree_changes.keeps_content(change)
    and ("\n" .. mounts):find("\n" .. change.path:gsub("\\", "\\134"):gsub(" ", "\\040") .. "\n", 1, true) then
    self:refuse(("a file system is mounted at %s; unmount it, or name it in `keep`"):format(change.path))
  elseif from.type ~= "absent" and (from.type == "directory") ~= (to.type == "directory")
    and not self.options.delete then
    self:refuse(("%s is %s, and a %s in the source; `delete = true` replaces it"):format(change.path,
      states.text(from), to.type))
  end
end

---@param source ensure.TreeSource
---@return boolean
function Tree:check(source)
  self.source = source
  if self.options.delete and not source.entries[1] then
    self:refuse("the source is empty, so `delete` would remove everything; use `absent` for that")
  end
  local now, mounts = self:probe()
  local found, options, changes = self.found, self.options, {}
  local root = found.path
  if found.state.type ~= "directory" and found.state.type ~= "absent" then
    self:refuse("it is " .. states.text(found.state))
  end
  if options.owner and not found.uid then self:refuse("the user " .. options.owner .. " does not exist") end
  if options.group and not found.gid then self:refuse("the group " .. options.group .. " does not exist") end
  local function add(path, to, entry)
    local from = now[path] or ABSENT
    if states.line(from) == states.line(to) then return end
    changes[#changes + 1] = { path = path, from = from, to = to, entry = entry }
    self:check_change(changes[#changes], mounts)
  end
  for slash in root:sub(#found.top + 2):gmatch("()/") do
    add(root:sub(1, #found.top + slash), { type = "directory", mode = found.is_setgid and "2755" or "755",
      uid = found.own_uid, gid = found.new_gid })
  end
  local wanted = { [root] = self:wanted({ type = "directory" }, found.state) }
  add(root, wanted[root])
  self.private_files = {}
  for _, entry in ipairs(source.entries) do
    local path = root .. "/" .. entry.name
    wanted[path] = self:wanted(entry, now[path] or ABSENT, wanted[probe.parent(path)])
    add(path, wanted[path], entry)
    if entry.type == "file" and not wanted[path].mode:find("[4-7]$") then table.insert(self.private_files, entry) end
  end
  for _, path in ipairs(options.delete and self:surplus(now, wanted) or {}) do add(path, { type = "absent" }) end
  table.sort(changes, function(one, other) return one.path < other.path end)
  self.changes = changes
  return not changes[1]
end

--- Uploads all content but the last archive, and returns the members of that one. An uncertain plan has the uploads
--- for all files, because the run may need any of them.
---@param backup string
---@param top string
---@return table[]
function Tree:supply(backup, top)
  local target, timeout, is_plan = self.target, self.options.timeout, native.is_plan()
  local entries = is_plan and self.found.is_uncertain and self.source.entries or text.map(self.changes, function(change)
    return not tree_changes.keeps_content(change) and change.entry
  end)
  local prefix, uploads, members, size = self.found.path:sub(#top + 1) .. "/", {}, {}, 0
  for _, entry in ipairs(entries) do
    if entry.type == "file" and entry.size > states.SMALL then
      local file = upload.file(target, entry, backup, "upload-" .. entry.number, timeout)
      uploads[#uploads + 1] = ("%s\t.%s\n"):format(file, prefix .. entry.name)
    end
  end
  for _, entry in ipairs(entries) do
    if entry.type == "link" or entry.type == "file" and entry.size <= states.SMALL then
      if size + entry.size > BATCH then
        local name = "upload-" .. entry.number .. ".tar"
        uploads[#uploads + 1] = upload.bytes(target, tree_source.tar(members), backup, name, timeout) .. "\n"
        members, size = {}, 0
      end
      size = size + entry.size + 1024
      members[#members + 1] = not is_plan and { name = "new" .. prefix .. entry.name,
        target = entry.type == "link" and entry.detail or nil,
        content = entry.type == "file" and tree_source.content(entry) or nil } or nil
    end
  end
  return text.append(members, { { name = "ops", content = tree_changes.ops(self.changes, top) },
    { name = "uploads", content = table.concat(uploads) } })
end

--- The list of entries with the diffs of replaced texts: for a person, for the journal and for the plan page.
---@param listing string
---@return string?
---@return string?
---@return string?
function Tree:diffs(listing)
  if native.in_sensitive_step() then return nil end
  local is_saved = self.private_files[1] and saved_changes.has_word("source=" .. self.source.sha256, native.step_path())
    and self:masked_checksum() ~= nil
  local shown, kept, page = { listing }, { listing }, { listing }
  for _, change in ipairs(self.changes) do
    local entry = change.entry
    if change.from.content and entry and entry.type == "file" and entry.size <= states.SMALL then
      local name = self.path .. "/" .. entry.name
      local diff, kept_diff, page_diff = states.diffs(name, change.from,
        { type = "file", mode = change.to.mode, detail = entry.detail, content = tree_source.content(entry) }, is_saved)
      shown[#shown + 1], kept[#kept + 1] = diff, kept_diff
      page[#page + 1] = diff and entry.name .. ":\n" .. (page_diff or diff):gsub("^%-%-%- [^\n]*\n%+%+%+ [^\n]*\n", "")
    end
  end
  return table.concat(shown), table.concat(kept), table.concat(page)
end

--- Refuses to make a secret, or a private entry of the source, readable for everybody.
function Tree:check_privacy()
  for _, change in ipairs(self.options.mode and {} or self.changes) do
    local entry, reason = change.entry, nil
    if entry and entry.type == "file" and (entry.has_private_key or privacy.is_private(entry)) then
      reason = privacy.refusal(change.from, { type = "file", mode = change.to.mode, detail = entry.detail,
        source = entry, content = entry.size <= states.SMALL and tree_source.content(entry) or nil })
    elseif entry and entry.type == "directory" and change.from.type ~= "directory" and privacy.is_private(entry)
      and not self.options.directory_mode then
      reason = ('its source %s is private (mode %s), but everybody could read the copy; give `directory_mode`, such as'
        .. ' "0700" or "0755"'):format(entry.path, entry.mode)
    end
    if reason then self.target:fail("ensure.refused", "write " .. change.path, reason, not self.found.is_uncertain) end
  end
end

--- The checksum of the source without the secrets of its private files; nil: they have none.
---@return string?
function Tree:masked_checksum()
  local digests = {}
  for _, entry in ipairs(self.private_files) do
    digests[entry] = entry.size <= privacy.LARGEST
      and privacy.digest(entry.name, { type = "file", mode = "600", content = tree_source.content(entry) }) or nil
  end
  return next(digests) and tree_source.checksum(self.source.entries, digests) or nil
end

---@return string[]  what a saved plan compares
function Tree:arguments()
  local options, found = self.options, self.found
  local source = privacy.argument("source=", self.source.sha256, self:masked_checksum())
  local args = { "tree", self.path, source, "from=" .. (found.is_uncertain
    and tostring(native.unknown("state of " .. self.path)) or tree_changes.digest(self.changes, found.path)) }
  for _, field in ipairs { "mode", "directory_mode", "owner", "group", "delete" } do
    if options[field] then args[#args + 1] = field .. "=" .. tostring(options[field]) end
  end
  return text.append(args, text.map(options.keep or {}, function(name) return "keep=" .. name end))
end

---@param step ensure.Step
function Tree:apply(step)
  local target, found = self.target, self.found
  self:check_privacy()
  local backup = backups.choose(target, step, found.own_uid)
  local fact = step:remember("tree",
    { path = found.path, top = found.state.type == "absent" and found.top or found.path })
  if fact.path ~= found.path or self.changes[1] and #self.changes[1].path < #fact.top then
    target:fail("ensure.changed", self.what, ("it resolved to %s below %s when the step began, and now resolves to "
      .. "another path"):format(fact.path, fact.top))
  end
  local summary, listing = tree_changes.describe(self.changes, found.path)
  local diff, kept_diff, page_diff = self:diffs(listing)
  target:change { script = scripts.FORWARD, args = self:arguments(), touches = self.path,
    stdin = tree_undo.input(backup, fact, self:supply(backup, fact.top)), timeout = self.options.timeout,
    what = self.what .. (summary ~= "" and " (" .. summary .. ")" or ""), diff = diff, kept_diff = kept_diff,
    note = { mark = found.state.type == "absent" and "+" or "~", label = self.path .. "/", detail = summary,
      diff = page_diff } }
  if not native.is_plan() then
    if diff then native.internal("live_diff")(target, diff) end
    return
  end
  for _, change in ipairs(self.changes) do
    local entry = change.entry
    if entry and entry.type == "file" then
      local to = change.to --[[@as ensure.Wanted]]
      to.source, to.content = entry, entry.size <= states.SMALL and tree_source.content(entry) or nil
    end
  end
  tree_changes.plan(target, self.changes)
end

---@param target ensure.Target
---@param from string
---@param path string
---@param options table
---@return table
return function(target, from, path, options)
  local what = ("copy the tree %s to %s"):format(from, path)
  local self = setmetatable({ target = target, path = check_arguments(target, path, what, options), what = what,
    options = options }, Tree)
  if options.directory_mode and not options.directory_mode:find("^0?[0-7]?7[0-7][0-7]$") then
    target:fail("usage.argument", what, '`directory_mode` must be octal and give the owner all access, such as "0750"')
  end
  for _, name in ipairs(options.keep or {}) do
    if not options.delete or ("/" .. name:gsub("/+$", "") .. "/"):find("/%.?%.?/") or name:find("[*?]") then
      target:fail("usage.argument", what, ('`keep` needs `delete`, and paths below the directory without patterns, such'
        .. ' as "conf.d/site.conf"; got %s'):format(native.describe(name)))
    end
  end
  local step, open = source_step(from, true)
  local has_undone = false
  return step(target, "tree " .. path, options, { subject = self.path, is_path = true,
    check = function()
      local is_reached = self:check(open(target, what))
      -- The step lives until the run ends, for its undo.
      if is_reached and not native.is_plan() then self.found = nil end
      return is_reached, not is_reached and "these entries differ: " .. native.internal("ensure/resource").short_list(
        text.map(self.changes, function(change) return change.path end)) or nil
    end,
    apply = function(own)
      self:apply(own)
      self.found, self.changes = nil, nil
    end,
    is_as_left = function(own) return tree_undo.inspect(target, own, options.timeout).is_as_left end,
    undo = function(own)
      tree_undo.run(target, own, self.path, options.timeout)
      has_undone = not native.is_plan()
    end,
    -- A new directory stays if somebody has put files into it.
    is_undone = function(own)
      local now = tree_undo.inspect(target, own, options.timeout)
      has_undone = has_undone or (native.step_state(step_kind.undo_of(own.path)) or {}).finished == true
      local rest = text.map(now.changes, function(change)
        return not (has_undone and change.from.type == "directory" and change.to.type == "absent") and change.path
      end)
      return not rest[1] and not now.is_staged and not now.problem, rest[1] or now.problem, now.problem ~= nil
    end })
end
