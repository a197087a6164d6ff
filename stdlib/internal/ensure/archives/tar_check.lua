-- Checks an archive where it is, so that a plan refuses a bad one and no target receives it.
local native = ...

local scripts = native.internal("ensure/archives/archive_scripts")
local source = native.internal("ensure/content/source")
local Target = native.internal("ensure/target")

--- The components of a member's name; nil: it leads outside.
---@param name string
---@return string[]?
local function components(name)
  local parts = {}
  for part in name:gmatch("[^/]+") do
    if part == ".." then return nil end
    parts[#parts + 1] = part
  end
  return name:sub(1, 1) ~= "/" and parts or nil
end

--- Why the archive is refused, if it is.
---@param listing string
---@param strip integer
---@return string?
local function problem_of(listing, strip)
  -- tar accepts an archive that ends between two members.
  if not listing:find("%*%* Block of NULs %*%*\n$") then return "the archive is truncated" end
  local links, count = {}, 0
  local function inside(name)
    local parts, path = components(name), ""
    if not parts then return nil end
    for i = strip + 1, #parts do
      if parts[i] ~= "." then path = path .. "/" .. parts[i] end
      if links[path] then return nil end
    end
    return path
  end
  listing = listing:gsub("\\.", { ["\\\\"] = "\\134", ['\\"'] = "\\042" })
  for kind, name, rest in listing:gmatch('\nblock %d+: (.)[^"\n]*"([^"]*)"([^\n]*)') do
    local path = inside(name)
    if not path or kind == "h" and not inside(rest:match('"(.*)"')) then
      return ('the member "%s" leads outside of the directory, or through a link'):format(name)
    end
    if not kind:find("[-dlh]") then return ('the member "%s" is not a file, directory or link'):format(name) end
    if name:find("\\n", 1, true) then return ('the name of the member "%s" has a line break'):format(name) end
    if kind == "l" then links[path] = true end
    if path ~= "" then count = count + 1 end
  end
  return count == 0 and "it has no members" .. (strip > 0 and " below the stripped directories" or "") or nil
end

---@class ensure.CheckedArchive
---@field compression string  tar's option letter; empty: none
---@field members ensure.Members
---@field converted ensure.Source?  for a zip archive, the tar archive to send

---@param file ensure.Source
---@param strip integer
---@param timeout number
---@return ensure.CheckedArchive
local function check(file, strip, timeout)
  local here, what = file.host or Target.new(native.globals.require("local"), {}), "unpack " .. (file.url or file.path)
  local function refuse(problem) here:fail("ensure.archive", what, problem) end
  local function list(archive)
    return source.examine(archive, { script = scripts.LIST, args = { "tar members" }, what = what, timeout = timeout })
  end
  local listing = list(file)
  local zip_size = tonumber(listing:match("^zip (%d+)") or "")
  local converted = zip_size and native.internal("ensure/archives/zip_to_tar").convert(file, zip_size, timeout, refuse)
  if converted then listing = list(converted) end
  local problem = problem_of(listing, strip)
  if problem then refuse(problem) end
  return { compression = listing:match("^%a?"), converted = converted,
    members = native.internal("ensure/archives/archive_members")(converted or file, listing, strip, file.sha256,
      timeout) }
end

--- checksum and strip -> the result, or the latch of the step that checks the archive
local checked, busy = {}, {}

---@param file ensure.Source
---@param strip integer
---@param timeout number
---@return ensure.CheckedArchive
return function(file, strip, timeout)
  local key = file.sha256 .. strip
  -- Parallel hosts must not each convert the archive. A recording has the reads of each host that has its own file.
  while busy[key] and not file.host do native.wait_latch(busy[key], "the check of " .. file.path) end
  if checked[key] then return checked[key] end
  local latch = native.latch()
  busy[key] = latch
  local ok, result = native.pcall(check, file, strip, timeout)
  busy[key], checked[key] = nil, ok and result or nil
  native.open_latch(latch)
  if not ok then error(result, 0) end
  return result
end
