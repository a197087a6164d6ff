-- Reads and changes one file with a user's authorized keys.
local text = require "ops.text"
local hosts, key_layout = require "everyday.lib.hosts", require "everyday.lib.keys.layout"

local key_file = {}

-- The work is done as that user, so that a link in the home directory cannot lead root to another file. su
-- refuses an expired account, so it is only for hosts that have no setpriv, or that of BusyBox.
local AS_USER = [[
set -eu; user=$2
login=${SUDO_USER:-${DOAS_USER:-$(id -un)}}
[ "$1" != read ] || { id -u "$login"; id -u "$user" 2>/dev/null || exit 0; }
uid=$(id -u "$user"); home=$(getent passwd "$user" | cut -d: -f6)
[ -d "$home" ] || { echo "the home directory $home of $user does not exist" >&2; exit 1; }
work='set -eu; umask 077; cd "$1"; file=$(readlink -f .ssh/authorized_keys) || file=.ssh/authorized_keys
'$3; shift 3
[ "$uid" != "$(id -u)" ] || exec sh -c "$work" sh "$home" "$@"
as_user="setpriv --reuid $uid --regid $(id -g "$user") --groups $(id -G "$user" | tr ' ' ,)"
! $as_user true 2>/dev/null || exec $as_user sh -c "$work" sh "$home" "$@"
exec su -s /bin/sh -c "$work" -- "$user" sh "$home" "$@"
]]

local READ = [[
stat -Lc %a .
if [ -e .ssh ]; then stat -Lc %a .ssh; else echo 700; fi
if [ -e "$file" ]; then stat -c %a "$file"; cat "$file"; else echo 600; fi
]]

local EDIT = [[
OLD=$4 NEW=$5 LC_ALL=C awk 'function add() { if (!is_added++ && ENVIRON["NEW"] != "") print ENVIRON["NEW"] }
  BEGIN { count = split(ENVIRON["OLD"], lines, "\n"); for (i = 1; i <= count; i++) old[lines[i] ""] }
  $0 in old { add(); next } { print } END { add() }' <"$file" >"$new"
]]

-- Arguments: the modes of the directory and of the file, the lines to remove, and those that take their position.
local CHANGE = [[
mkdir -p .ssh; exec 9<.ssh; ! command -v flock >/dev/null || flock 9
[ -e "$file" ] || : >"$file"
new=$file.opshost; trap 'rm -f "$new"' EXIT
]] .. EDIT .. [[
chmod "$2" .ssh; chmod "$3" "$new"; sync "$new"; mv "$new" "$file"
! command -v restorecon >/dev/null || restorecon .ssh "$file"
]]

-- Makes READ or CHANGE work on the file that the last argument names.
local OTHER_FILE = [[
for path; do :; done; path=${path#"~/"}; directory=$(dirname "$path"); file=$(readlink -f "$path") || file=$path
]]

-- Enters the last existing directory of the path $2 of the user $1, or exits with 3 if not only root can write there.
-- A link is followed only in such a directory, and never below a home directory. The rest works with relative names,
-- so a user who renames a directory meanwhile cannot redirect it.
local AS_ROOT = [[
set -eu; umask 022; rest=$2 links=0 home=$(getent passwd "$1" | cut -d: -f6); cd /
only_root() { [ -n "$(find . -maxdepth 0 -user 0 ! -perm -020 ! -perm -002)" ] || exit 3; }
case $rest in "~"/*) [ -d "$home" ] && [ "$(id -u "$1")" != 0 ] || exit 3; rest=$home${rest#?} ;; esac
home=$(readlink -f "$home") || home=/root
while rest=${rest#/}; name=${rest%%/*}; rest=${rest#"$name"}; do
  if [ -L "./$name" ]; then
    case $PWD/ in "$home"/* | /home/*/*) exit 3 ;; esac
    only_root; [ $((links += 1)) -lt 40 ] || exit 3
    rest=$(readlink "./$name")$rest; case $rest in /*) cd / ;; esac
  elif [ -n "$rest" ] && [ -d "./$name" ]; then
    expected=${PWD%/}/$name; cd -P "./$name"
    case $name in "" | . | ..) ;; *) [ "$PWD" = "$expected" ] || exit 3 ;; esac
  else break; fi
done
only_root; file=./$name$rest
]]

-- sshd opens the file as the user.
local READ_AS_ROOT = AS_ROOT .. [[
if [ -e "$file" ]; then stat -c '%a %u' "$file"; check="test -r" path=$PWD/$file
else echo 644 0; check="test -x" path=$PWD; fi
as_user="setpriv --reuid $(id -u "$1") --regid $(id -g "$1") --groups $(id -G "$1" | tr ' ' ,)"
if $as_user true && ! $as_user $check "$path"; then echo unreadable; else echo readable; fi
[ ! -e "$file" ] || cat "$file"
]]

-- The lines are $4 and $5, as for CHANGE. The owner and the modes stay.
local CHANGE_AS_ROOT = AS_ROOT .. [[
mkdir -p "${file%/*}"; exec 9<"${file%/*}"; ! command -v flock >/dev/null || flock 9
[ -e "$file" ] || : >"$file"
new=$file.opshost; trap 'rm -f "$new"' EXIT; rm -f "$new"; cp -p "$file" "$new"
]] .. EDIT .. [[
sync "$new"; mv "$new" "$file"
! command -v restorecon >/dev/null || restorecon "$file"
]]

---@class everyday.AuthorizedKey
---@field line string
---@field options string
---@field type string
---@field blob string  base64
---@field comment string

--- One line of the file; nil for a comment, or a line without a key.
---@param line string
---@return everyday.AuthorizedKey?
function key_file.parse(line)
  local rest, options = text.trim(line), ""
  if rest:find("^#") then return nil end
  if not rest:find("^[%w@.-]+%s+AAAA") then
    local masked = rest:gsub('\\"', "__"):gsub('"[^"]*"', function(quoted) return ("_"):rep(#quoted) end)
    options = rest:sub(1, #masked:match("^%S*"))
    rest = text.trim(rest:sub(#options + 1))
  end
  local kind, blob, comment = (rest .. " "):match("^([%w@.-]+)%s+(AAAA[%w+/]+=?=?)%s(.*)$")
  return kind and { line = line, options = options, type = kind, blob = blob, comment = text.trim(comment) }
end

---@class everyday.KeyFile
---@field place everyday.KeyPlace
---@field keys everyday.AuthorizedKey[]
---@field is_login boolean?  by the variables of sudo and doas, opshost is logged in as this user
---@field needs_root boolean?  only root can write to its directory; its modes then stay, and read as private
---@field ignored string?  why sshd takes no key from it
---@field home_mode string
---@field directory_mode string
---@field file_mode string

---@param mode string
---@return boolean
function key_file.is_private(mode) return mode:find("[0145][0145]$") ~= nil end

---@param content string
---@return everyday.AuthorizedKey[]
local function keys_in(content)
  local keys = {}
  for line in content:gmatch("[^\n]+") do keys[#keys + 1] = key_file.parse(line) end
  return keys
end

--- `script` is written for the default file.
---@param verb string
---@param user string
---@param path string
---@param script string
---@param ... string
---@return string[]
local function as_user(verb, user, path, script, ...)
  local is_other = path ~= key_layout.DEFAULT
  if is_other then script = OTHER_FILE .. script:gsub("%.ssh", '"$directory"') end
  local command = { "sh", "-c", AS_USER, "authorized_keys", verb, user, script, ... }
  if is_other then table.insert(command, path) end
  return command
end

---@param host any
---@param user string
---@param output string
local function unexpected(host, user, output)
  error(("cannot read the authorized keys of %s on %s: got %q"):format(user, hosts.name(host), output:sub(1, 200)), 0)
end

---@param host any
---@param user string
---@param layout everyday.KeyLayout
---@param place everyday.KeyPlace
---@return everyday.KeyFile?  nil: the user has to do the work
local function read_as_root(host, user, layout, place)
  local command = { "sh", "-c", READ_AS_ROOT, "authorized_keys", user, place.path }
  local result = hosts.of(host):read(command, { accept = { 0, 3 } })
  if result.exit_code == 3 then return nil end
  local mode, owner, access, content = result.stdout:match("^(%d+) (%d+)\n(%l+)\n(.*)$")
  if not mode then unexpected(host, user, result.stdout) end
  local is_safe = key_file.is_private(mode) and (owner == "0" or owner == layout.said.uid)
  local ignored = access == "unreadable" and "is not readable for that user"
    or not is_safe and layout.said.strictmodes ~= "no" and "is writable for other users" or nil
  return { place = place, keys = keys_in(content), needs_root = true, ignored = ignored, home_mode = "700",
    directory_mode = "700", file_mode = "600" }
end

---@param host any
---@param user string
---@param place everyday.KeyPlace
---@return everyday.KeyFile
local function read_as_user(host, user, place)
  local output = hosts.of(host):read(as_user("read", user, place.path, READ)).stdout
  local login, uid, home, directory, file, content = output:match("^(%d+)\n(%d+)\n(%d+)\n(%d+)\n(%d+)\n(.*)$")
  if not login and not output:find("^%d+\n$") then unexpected(host, user, output) end
  return { place = place, keys = keys_in(content or ""), is_login = login ~= nil and login == uid,
    home_mode = place.path:find("^~") and home or "700", directory_mode = directory or "700",
    file_mode = file or "600" }
end

--- A user, directory or file that does not exist has no keys, and the modes that a change would create.
---@param host any
---@param user string
---@param layout everyday.KeyLayout
---@return everyday.KeyFile[]
function key_file.read_all(host, user, layout)
  local files = {}
  for i, place in ipairs(layout.places) do
    files[i] = layout.said.caller == "0" and read_as_root(host, user, layout, place) or read_as_user(host, user, place)
    if place.is_unused then files[i].ignored = "is not in AuthorizedKeysFile" end
  end
  return files
end

--- Replaces the lines `old` by the lines `new`, atomically.
---@param host any
---@param user string
---@param file everyday.KeyFile
---@param change { old: string, new: string, directory_mode: string, file_mode: string }
function key_file.replace(host, user, file, change)
  local path = file.place.path
  local command = file.needs_root
    and { "sh", "-c", CHANGE_AS_ROOT, "authorized_keys", user, path, "", change.old, change.new }
    or as_user("change", user, path, CHANGE, change.directory_mode, change.file_mode, change.old, change.new)
  hosts.of(host):run(command, { repeatable = true })
end

return key_file
