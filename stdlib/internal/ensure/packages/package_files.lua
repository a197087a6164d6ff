-- Reads the name and version of a .deb or .rpm file. This machine needs neither dpkg nor rpm for it.
local native = ...

local content = native.internal("ensure/packages/package_content")
local source = native.internal("ensure/content/source")

---@class ensure.Package
---@field name string  NAME or NAME:ARCH
---@field version string?
---@field file ensure.Source?
---@field kind ("deb"|"rpm")?
---@field header string?  the control file of a .deb, or an .rpm without its payload; for the simulation
---@field content string?  what distinguishes its build from others (package_content.lua)

local package_files = {}

local CONTENT = "\n-- content\n"

--- Arguments: the file, and "deb" or "rpm". Prints `header`; for a .deb then CONTENT and `content`. The formats are in
--- deb(5) and in the LSB.
package_files.HEADER = content.OF_DEB .. [[
file=$1
number() { od -An -tu1 -j"$1" -N4 "$file" | awk '{ print (($1 * 256 + $2) * 256 + $3) * 256 + $4 }'; }
header_size() { echo $((16 + 16 * $(number $(($1 + 8))) + $(number $(($1 + 12))))); }
case $2,$(od -An -tx1 -N4 "$file") in
  deb,*"21 3c 61 72")
    if has dpkg-deb; then dpkg-deb -f "$file"; else deb_tar "$file" control | tar -xOf - ./control; fi || exit 74
    printf '\n-- content\n'; deb_content "$file";;
  rpm,*"ed ab ee db")
    at=$((96 + ($(header_size 96) + 7) / 8 * 8))
    [ "$(stat -Lc %s "$file")" -gt $((at + 16)) ] || fail 74 "it is truncated"
    head -c $((at + $(header_size $at))) "$file";;
  *) fail 74 "it is not a package in the format .$2";;
esac
]]

local SHA1_OF_HEADER, SHA256_OF_HEADER = 269, 273
local RPM_TAGS = { [1000] = "name", [1001] = "version", [1002] = "release", [1003] = "epoch", [1022] = "arch" }

---@param bytes string
---@return string?  NAME:ARCH
---@return string?  version
---@return string?  content
local function parse_rpm(bytes)
  local function number(at)
    local a, b, c, d = bytes:byte(at + 1, at + 4)
    return d and ((a * 256 + b) * 256 + c) * 256 + d or 0
  end
  local at = 96 + math.ceil((16 + 16 * number(104) + number(108)) / 8) * 8
  local count, tags = number(at + 8), {}
  local store = at + 16 + 16 * count
  if store + number(at + 12) ~= #bytes then return nil end
  for entry = at + 16, store - 16, 16 do
    local tag, offset = RPM_TAGS[number(entry)], store + number(entry + 8)
    if tag then tags[tag] = tag == "epoch" and tostring(number(offset)) or bytes:match("^%Z*", offset + 1) end
  end
  if not (tags.name and tags.version and tags.release and tags.arch) then return nil end
  local signatures, digests = 112 + 16 * number(104), {}
  for entry = 112, signatures - 16, 16 do
    digests[number(entry)] = bytes:match("^%x+", signatures + number(entry + 8) + 1)
  end
  return tags.name .. ":" .. tags.arch, ("%s:%s-%s"):format(tags.epoch or "0", tags.version, tags.release),
    digests[SHA1_OF_HEADER] or digests[SHA256_OF_HEADER]
end

---@param kind string
---@param header string
---@return string?  NAME:ARCH; nil: the header is damaged
---@return string?  version
---@return string?  the content of an .rpm
function package_files.parse(kind, header)
  local name, version, sha1
  if kind == "rpm" then
    name, version, sha1 = parse_rpm(header)
  else
    local function field(key) return ("\n" .. header):match("\n" .. key .. ": *(%S+)") or "" end
    name, version = field("Package") .. ":" .. field("Architecture"), field("Version")
  end
  if not name or not version or not name:find("^%w[%w_.+-]*:[%w_-]+$") then return nil end
  return version:find("^%w[%w_.+:~^-]*$") and name, version, sha1
end

--- SHA-256 -> the output of HEADER
local headers = {}

---@param target ensure.Target
---@param path string  ends with .deb or .rpm
---@param options table
---@return ensure.Package  without `header`, if only the run will know the file
function package_files.open(target, path, options)
  local what, kind = "read the package " .. path, path:sub(-3)
  local file, readable
  if options.remote then
    file, readable = source.on_target(target, path, what, options.timeout)
  else
    file = source.open_for(target, path, what)
    readable = file
  end
  if not readable then return { name = path, file = file, kind = kind } end
  local output = headers[file.sha256] or source.examine(readable,
    { script = package_files.HEADER, args = { "package header", kind }, what = what, timeout = options.timeout })
  local at = kind == "deb" and output:find(CONTENT, 1, true)
  local header = at and output:sub(1, at - 1) or output
  local name, version, sha1 = package_files.parse(kind, header)
  if not name then target:fail("ensure.refused", what, "it is damaged: its name or version cannot be read") end
  headers[file.sha256] = output
  return { name = name, version = version, file = file, kind = kind, header = header,
    content = at and output:sub(at + #CONTENT) or sha1 }
end

return package_files
