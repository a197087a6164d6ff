-- The diff of a rendered template that contains secrets. A line is public if the template also gives it with
-- placeholders in place of the secrets; no filter can carry a secret into such a line.
local native = ...

local diff = native.internal("diff")
local file_diff = native.internal("secrets/file_diff")
local values = native.internal("secrets/values")

local CONTEXT = 3

--- "workers = " of "workers = 4".
---@param line string
---@return string
local function key_of(line) return line:match("^%s*[^%s=:>]+[ \t=:>]+") or "" end

---@param text string
---@return table<string, true> lines
---@return table<string, string|false> by_key  false: several lines have the key
local function index(text)
  ---@type table<string, true>, table<string, string|false>
  local lines, by_key = {}, { [""] = false }
  for line in text:gmatch("[^\n]*\n?") do
    local key = key_of(line)
    lines[line], by_key[key] = true, by_key[key] == nil and line
  end
  return lines, by_key
end

--- True for a value such as 8, 512M or "off".
---@param value string
---@return boolean
local function is_plain(value)
  return values.is_plain(value:match("^[\"']?(.-)[\"']?[;,]?%s*$"))
end

---@param script table[]  the result of diff.compare
---@param old string
---@param new string
---@param masked string
local function mask(script, old, new, masked)
  local public, public_keys = index(masked)
  local old_keys, new_keys = select(2, index(old)), select(2, index(new))
  local lines = {}
  for i, entry in ipairs(script) do lines[i] = entry[2] end
  file_diff.mask(script, old, new, false)
  for i, entry in ipairs(script) do
    local line, key = lines[i], key_of(lines[i])
    -- The old secrets are unknown, so an old value is shown only if it is plain and its setting is public now.
    local is_public = public[line] or entry[1] == "-" and old_keys[key] and public[new_keys[key]]
      and key:find("%a") and is_plain(line:sub(#key + 1))
    entry[2] = is_public and entry[2] or (public_keys[key] ~= nil and key or "") .. "***\n"
  end
end

---@param path string
---@param old string
---@param new string
---@param masked string  the new text with placeholders
---@param is_private boolean
---@return string
---@return string?  the diff for the plan page
return function(path, old, new, masked, is_private)
  local script = diff.compare(old, new)
  mask(script, old, new, masked)
  local function for_page(lines, before, after)
    local short = (before ~= old or after ~= new) and native.internal("plan/certificates").summarized(masked)
    mask(lines, before, after, short or masked)
    return true
  end
  return diff.text(script, path, path .. " (new)", CONTEXT),
    native.internal("plan/page_diff").of(path, old, new, is_private, for_page)
end
