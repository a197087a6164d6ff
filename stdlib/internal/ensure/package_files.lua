-- Reads the name and version of a .deb or .rpm file. This machine needs neither dpkg nor rpm for it.
local native = ...

local source = native.internal("ensure/source")

---@class ensure.Package
---@field name string  NAME or NAME:ARCH
---@field version string?
---@field file ensure.Source?
---@field kind ("deb"|"rpm")?
---@field header string?  the control file of a .deb, or an .rpm without its payload; for the simulation

local package_files = {}

--- Arguments: the file, and "deb" or "rpm". Prints `header`. The formats are in deb(5) and in the LSB.
package_files.HEADER = [[
file=$1
part() { tail -c +$(($1 + 1)) "$file" | head -c "$2"; }
number() { od -An -tu1 -j"$1" -N4 "$file" | awk '{ print (($1 * 256 + $2) * 256 + $3) * 256 + $4 }'; }
header_size() { echo $((16 + 16 * $(number $(($1 + 8))) + $(number $(($1 + 12))))); }
case $2,$(od -An -tx1 -N4 "$file") in
  deb,*"21 3c 61 72")
    if has dpkg-deb; then dpkg-deb -f "$file" || exit 74; exit; fi
    case $(part 72 16) in *.gz*) how=-z;; *.xz*) how=-J;; *.zst*) how=--zstd;; *) how=;; esac
    part 132 $(part 120 10) | tar $how -xOf - ./control || exit 74;;
  rpm,*"ed ab ee db")
    at=$((96 + ($(header_size 96) + 7) / 8 * 8))
    [ "$(stat -Lc %s "$file")" -gt $((at + 16)) ] || fail 74 "it is truncated"
    head -c $((at + $(header_size $at))) "$file";;
  *) fail 74 "it is not a package in the format .$2";;
esac
]]

local RPM_TAGS = { [1000] = "name", [1001] = "version", [1002] = "release", [1003] = "epoch", [1022] = "arch" }

---@param bytes string
---@return string?  NAME:ARCH
---@return string?  version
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
  return tags.name .. ":" .. tags.arch, ("%s:%s-%s"):format(tags.epoch or "0", tags.version, tags.release)
end

---@param kind string
---@param header string
---@return string?  NAME:ARCH; nil: the header is damaged
---@return string?  version
function package_files.parse(kind, header)
  local name, version
  if kind == "rpm" then
    name, version = parse_rpm(header)
  else
    local function field(key) return ("\n" .. header):match("\n" .. key .. ": *(%S+)") or "" end
    name, version = field("Package") .. ":" .. field("Architecture"), field("Version")
  end
  if not name or not version or not name:find("^%w[%w_.+-]*:[%w_-]+$") then return nil end
  return version:find("^%w[%w_.+:~^-]*$") and name, version
end

--- SHA-256 -> header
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
  local header = headers[file.sha256] or source.examine(readable,
    { script = package_files.HEADER, args = { "package header", kind }, what = what, timeout = options.timeout })
  local name, version = package_files.parse(kind, header)
  if not name then target:fail("ensure.refused", what, "it is damaged: its name or version cannot be read") end
  headers[file.sha256] = header
  return { name = name, version = version, file = file, kind = kind, header = header }
end

return package_files
