-- The states of a path in the forms that scripts, plans and journals need.
local native = ...

local states = {
  --- Larger files get no diff, and are not copied through memory where that can be avoided.
  SMALL = 1024 * 1024,
}

--- The form of path_scripts.lua.
---@param state ensure.State
---@return string
function states.line(state)
  if state.type == "absent" then return "absent" end
  return ("%s %s %s %s %s"):format(state.type, state.mode, state.uid, state.gid, state.detail or "")
end

---@param line string
---@return ensure.State
function states.parse(line)
  local kind, mode, uid, gid, detail = line:match("^(%l+) (%d+) (%d+) (%d+) (.*)$")
  return { type = kind or "absent", mode = mode, uid = uid, gid = gid, detail = detail ~= "" and detail or nil }
end

--- The content for journals and saved plans. Secrets are left out of the checksum, which would allow guessing them.
---@param state ensure.State
---@return string
function states.digest(state)
  if state.type == "link" then return "link:" .. state.detail end
  if state.type ~= "file" then return state.type end
  local text = state.content and #state.content <= states.SMALL and native.redact_as_stored(state.content)
  if text and text ~= state.content then return native.sha256(text):sub(1, 16) end
  return state.is_secret and "secret" or state.detail:sub(1, 16)
end

---@param mode string
---@return string
local function octal(mode) return ("%04d"):format(tonumber(mode)) end

---@param state ensure.State
---@return string
function states.text(state)
  if state.type == "absent" then return "absent" end
  if state.type == "link" then return "a link to " .. state.detail end
  return ("a %s, %s %s:%s"):format(state.type == "special" and "special file" or state.type, octal(state.mode),
    state.owner or state.uid, state.group or state.gid)
end

--- " (mode 0644 -> 0640, group root -> shop)"; empty if no attribute changes.
---@param old ensure.State
---@param new ensure.State|ensure.Wanted
---@return string
function states.attribute_changes(old, new)
  if new.type == "absent" then return "" end
  local parts, is_new = {}, old.type ~= new.type
  local function add(name, from, to) parts[#parts + 1] = name .. " " .. (is_new and "" or from .. " -> ") .. to end
  if new.type ~= "link" and old.mode ~= new.mode then
    add("mode", old.mode and octal(old.mode), new.inherits == "acl" and "by the directory's ACL" or octal(new.mode))
  end
  for _, field in ipairs { { "owner", "uid" }, { "group", "gid" } } do
    local name, id = field[1], field[2]
    if old[id] ~= new[id] and (new[name] or not is_new) then add(name, old[name] or old[id], new[name] or new[id]) end
  end
  return #parts > 0 and " (" .. table.concat(parts, ", ") .. ")" or ""
end

--- The line of a path on the plan page.
---@param path string
---@param old ensure.State
---@param new ensure.Wanted
---@param diff string?
---@return plan.ChangeNote
function states.note(path, old, new, diff)
  local source, attributes = new.source, states.attribute_changes(old, new):sub(3, -2)
  local action
  if new.type == "absent" then
    -- The probe reads the content of small files only.
    local kept = "moves to the backup, where it still uses disk space"
    action = old.type == "directory" and old.holds ~= "empty" and "with everything in it; " .. kept
      or old.type == "file" and not old.content and kept
  elseif new.type == "link" then
    action = (old.type == "link" and old.detail or "link") .. " -> " .. new.detail
  elseif new.url then
    action = "download " .. new.url
  elseif source and source.host then
    action = "unpack " .. source.path
  elseif source then
    local unit = source.size < 10 * 1024 and 1 or source.size < 10 * 2 ^ 20 and 1024 or 2 ^ 20
    action = ("%s %s (%s)"):format(new.type ~= "file" and "unpack" or source.url and "download" or "copy",
      source.url or source.path:match("[^/]*$"), native.size_text(math.floor(source.size / unit + 0.5) * unit))
  else
    action = new.type == "directory" and "directory"
  end
  return { mark = new.type == "absent" and "-" or old.type == "absent" and "+" or "~", label = path,
    detail = native.internal("front/text").join(", ", action, attributes), attributes = attributes, diff = diff }
end

--- The diffs for a person, for the journal and for the plan page; nothing if no file's content changes.
---@param path string
---@param old ensure.State
---@param new ensure.State
---@param is_saved boolean?  a saved plan of an earlier release has the diff, and the run has to make the same
---@return string?
---@return string?
---@return string?
function states.diffs(path, old, new, is_saved)
  if new.type ~= "file" or old.detail == new.detail or native.in_sensitive_step() then return nil end
  if new.is_secret and not new.masked or old.is_secret then return path .. ": the text is a secret\n" end
  if new.content == "" and old.type ~= "file" then return path .. ": an empty file\n" end
  local classifier, is_private, is_word = native.internal("secrets/classifier"), false, false
  for _, state in ipairs(old.type == "file" and { old, new } or { new }) do
    local text = state.content
    if not text or #text > states.SMALL or text:find("\0", 1, true) then
      return path .. ": binary or large content differs\n"
    end
    is_private = is_private or classifier.is_private(state.mode)
    is_word = is_word or classifier.is_private(state.mode) and text:find("^[^%s=]+=*%s*$") ~= nil
  end
  local file_diff = native.internal("secrets/file_diff")
  local reason = file_diff.objection(path, old.content or "", new.content, is_private)
  if reason then
    return path .. ": " .. reason .. "\n", path .. ": " .. reason .. "\n",
      native.internal("plan/page_diff").of_certificates(path, old.content or "", new.content)
  end
  if is_word and not is_saved then
    local line = path .. ": no diff, because the file is private and has only one word, which may be a password\n"
    return line, line
  end
  if new.masked then
    local diff, for_page = native.internal("ensure/content/secret_diff")(path, old.content or "", new.content,
      new.masked, is_private)
    return diff, nil, for_page
  end
  local made = file_diff.of(path, old.content or "", new.content, is_private)
  return made.text, native.keeps_diff() and made.kept or nil, made.page
end

return states
