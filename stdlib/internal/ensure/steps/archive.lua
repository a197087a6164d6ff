-- Ensure:archive: a directory has the content of a tar or zip archive. Its file .opshost-archive has the checksum.
local native = ...

local check_tar = native.internal("ensure/archives/tar_check")
local fetch = native.internal("ensure/content/fetch")
local model = native.internal("ensure/model")
local path_goal = native.internal("ensure/paths/path")
local resource = native.internal("ensure/resource")
local scripts = native.internal("ensure/archives/archive_scripts")
local source = native.internal("ensure/content/source")
local source_step = native.internal("ensure/content/source_step")
local states = native.internal("ensure/paths/states")

--- Refuses a member that would run as root, although the archive has it for another user or group.
---@param members ensure.Members
---@param options table
---@param refuse fun(reason: string)
local function check_privileges(members, options, refuse)
  for _, member in ipairs(members.privileged) do
    if not options[member.option] then
      refuse(('the member "%s" is %s for the id %s, and would become %s root; give `%s`'):format(member.name,
        member.bit, member.id, member.bit, member.option))
    end
  end
end

--- The members that somebody has deleted from the unpacked directory.
---@param target ensure.Target
---@param path string
---@param members ensure.Members
---@param timeout number
---@return string[]
local function missing_members(target, path, members, timeout)
  local names, missing = {}, {}
  for i, below in ipairs(native.internal("names").sorted(members.entries)) do names[i] = "." .. below .. "\n" end
  local output = target:read { script = scripts.MISSING, args = { "members", path }, what = "read " .. path,
    stdin = table.concat(names):gsub("^%.\n", ""), touches = model.read_path(path), timeout = timeout }
  for name in output:gmatch("%./([^\n]+)") do missing[#missing + 1] = name end
  return missing
end

---@param target ensure.Target
---@param from string
---@param path string
---@param options table
---@return table
return function(target, from, path, options)
  local url = fetch.is_url(from) and from
  if url then from = fetch.shown(url) end
  local what = ("unpack %s into %s"):format(from, path)
  local sha256 = url and fetch.check(target, what, url, options.sha256)
  if url and options.remote or options.sha256 and not url then
    target:fail("usage.argument", what, "`sha256` is only for a URL, and `remote` only for a path")
  end
  if options.strip < 0 then target:fail("usage.argument", what, "`strip` must not be negative") end
  local step, open = source_step(from, false)
  --- True if the step has to add members again.
  local function needs_repair(state, found, members)
    -- Without a stamp the state is a planned one.
    local missing = state.stamp and missing_members(target, found.path, members, options.timeout) or {}
    if not missing[1] then return false end
    native.log("info", ("%s%s lacks these members of %s: %s"):format(path, target.name and " on " .. target.name or "",
      from, resource.short_list(missing)))
    return true
  end
  return step(target, "archive " .. path, options, path_goal(target, path, options, {
    what = what, script = scripts.UNPACK, undo_script = scripts.REMOVE, follow = true,
    want = function(state, refuse, found, own)
      local file, readable
      if options.remote then
        file, readable = source.on_target(target, from, what, options.timeout)
      else
        file = url and fetch.file(url, sha256, options, own) or open()
        readable = file
      end
      local is_unknown = not file.sha256
      file.sha256 = file.sha256 or tostring(native.unknown("checksum of " .. from))
      local marker = file.sha256 .. " " .. options.strip
      local is_there = state.holds == marker
      if state.type ~= "absent" and state.holds ~= "empty" and not is_there and not (is_unknown and state.holds) then
        refuse((state.type ~= "directory" and "it is " .. states.text(state)
          or state.holds and "it has the content of another archive" or "it is not empty")
          .. "; use a new directory, or remove this one first")
      end
      local function arguments(compression)
        return { "source=" .. file.sha256, "strip=" .. options.strip, "tar=-xpo" .. compression .. "f" }
      end
      if not readable then
        local converted = from:lower():find("%.zip$") and target.kind == "Host"
          and native.internal("ensure/archives/zip_to_tar").placeholder() or nil
        return { type = "directory", holds = marker, source = file, unmodelled = path, converted = converted,
          args = arguments(tostring(native.unknown("compression of " .. from))) }
      end
      local archive = check_tar(readable, options.strip, options.timeout)
      local members = archive.members
      local is_repair = is_there and needs_repair(state, found, members)
      if found.own_uid == "0" and (is_repair or not is_there) then check_privileges(members, options, refuse) end
      return { type = "directory", holds = marker, source = file, members = not is_there and members or state.members,
        keeps_attributes = is_there, is_incomplete = is_repair, unmodelled = is_repair and path or nil,
        converted = archive.converted, args = arguments(archive.compression) }
    end }))
end
