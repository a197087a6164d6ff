-- Checks a tar archive where it is, so that a plan refuses a bad one and no target receives it.
local native = ...

local scripts = native.internal("ensure/archive_scripts")
local source = native.internal("ensure/source")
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

local checked = {}

---@param file ensure.Source
---@param strip integer
---@param timeout number
---@return string  tar's option letter for the compression; empty: none
---@return ensure.Members
return function(file, strip, timeout)
  local key = file.sha256 .. strip
  if checked[key] then return checked[key][1], checked[key][2] end
  local here, what = file.host or Target.new(native.globals.require("local"), {}), "unpack " .. (file.url or file.path)
  local listing = source.examine(file,
    { script = scripts.LIST, args = { "tar members" }, what = what, timeout = timeout })
  local problem = problem_of(listing, strip)
  if problem then here:fail("ensure.archive", what, problem) end
  checked[key] = { listing:match("^%a?"), native.internal("ensure/archive_members")(file, listing, strip, timeout) }
  return checked[key][1], checked[key][2]
end
