-- Asks sshd which files have a user's keys, and which other accounts use those files.
local list = require "ops.list"
local hosts = require "everyday.lib.hosts"

local key_layout = {}

key_layout.DEFAULT = "~/.ssh/authorized_keys"

local LOGIN = [[
set -- ${SSH_CONNECTION-}; echo "uid $(id -u)"; echo "name $(id -un)"
[ $# != 4 ] || echo "connection host=$1,addr=$1,laddr=$3,lport=$4"
]]

local ASK_SSHD = [[
user=$1 connection=$2 PATH=$PATH:/usr/sbin:/usr/local/sbin:/sbin
started=$({ tr '\0' ' ' <"/proc/$(cat /run/sshd.pid)/cmdline"; } 2>/dev/null)
config=$(printf '%s\n' "$started" | sed -n 's|.* -f *\(/[^ ]*\).*|\1|p')
ask() { sshd -T ${config:+-f "$config"} -C "user=$1,$connection" </dev/null; }
home=$(getent passwd "$user" | cut -d: -f6)
]]

local SETTINGS = ASK_SSHD .. [[
echo "uid $(id -u "$user" 2>/dev/null)"; echo "home $home"; echo "caller $(id -u)"
[ -z "$home" ] || [ -d "$home" ] || echo "homeless yes"
said=$(ask "$user" 2>&1) || {
  echo "failure $(printf '%s\n' "$said" | tail -n 1)"
  set -- "${config:-/etc/ssh/sshd_config}" /etc/ssh/sshd_config.d /etc/ssh/sshd_config.d/*.conf
  for file; do [ -r "$file" ] || [ ! -e "$file" ] || echo "unread $file"; done
  cat "$@" 2>/dev/null | awk '{ sub(/#.*/, ""); sub(/=/, " "); gsub(/"/, ""); word = tolower($1); $1 = "" }
    word == "authorizedkeysfile" { files = files $0 }
    word == "include" && $0 != " /etc/ssh/sshd_config.d/*.conf" { print "unread" $0 } END { print "guesses" files " " }'
  exit 0
}
printf '%s\n' "$said" | grep -iE '^(authorizedkeys(file|command)|strictmodes|pubkeyauthentication) '
case $started in *AuthorizedKeys*) echo "doubt its command line" ;; esac
for file in "${config:-/etc/ssh/sshd_config}" /etc/ssh/sshd_config.d/*.conf; do
  [ ! -r "$file" ] || awk '{ $0 = tolower($0) } $1 == "match" { by_client = /[ \t](address|host|local[a-z]+)[ \t=]/ }
    by_client && $1 ~ /^authorizedkeys/ { print "doubt a Match block for addresses or ports in " FILENAME }' "$file"
done
]]

-- Further arguments: sshd's pattern and the user's file. sshd takes only a file of the account, or one of root that the
-- account can read. System accounts without a shell often have the home directory of another account.
local SHARER = ASK_SSHD .. [[
file=$4 owner=0 is_public=yes is_central=yes
case $file in "~"/*) file=$home${file#?} owner=$(id -u "$user") is_public= is_central= ;; esac
[ ! -e "$file" ] || owner=$(stat -Lc %u "$file") is_public=$(find -L "$file" -user 0 \( -perm -040 -o -perm -004 \))
getent passwd | PATTERN=$3 awk -F: '{ path = ENVIRON["PATTERN"]; if (path !~ /^(\/|%h)/) path = "%h/" path
  gsub(/%h/, $6, path); gsub(/%u/, $1, path); gsub(/%U/, $3, path); print $1 ":" $3 ":" $7 ":" path }' |
while IFS=: read -r other uid shell path; do
  [ "$other" != "$user" ] && { [ "$path" = "$file" ] || [ "$path" -ef "$file" ]; } || continue
  [ "$uid" = "$owner" ] || [ -n "$is_public" ] || continue
  case $is_central:$shell in :*/nologin | :*/false) continue ;; esac
  if ask "$other" | grep -i '^authorizedkeysfile ' | tr ' ' '\n' | grep -qxF -- "$3"; then
    echo "sharer $other"; break
  fi
done
]]

---@class everyday.KeyPlace
---@field path string  absolute, or "~/..." below the home directory
---@field pattern string?  as in AuthorizedKeysFile; nil: sshd has not named the file
---@field is_unused boolean?  sshd does not read it
---@field is_guess boolean?  sshd could not be asked, and may read it

---@class everyday.KeyLayout
---@field places everyday.KeyPlace[]
---@field said table<string, string>  the lines of SETTINGS, by their first word
---@field connection string  for sshd's option -C
---@field login string?  the user that opshost logs in as
---@field is_login boolean?  opshost is logged in as this user; nil: unknown

---@param result { stdout: string }
---@return table<string, string>
local function by_first_word(result)
  local said = {}
  for word, rest in result.stdout:gmatch("(%a+) ([^\r\n]*)") do said[word:lower()] = rest end
  return said
end

---@param pattern string
---@param user string
---@param said table<string, string>
---@return string
local function path_of(pattern, user, said)
  local path = pattern:gsub("^%%h/", ""):gsub("%%(.)", { h = said.home, u = user, U = said.uid, ["%"] = "%" })
  local home = said.home:gsub("/$", "") .. "/"
  if home ~= "/" and path:sub(1, #home) == home then path = path:sub(#home + 1) end
  return path:find("^/") and path or "~/" .. path:gsub("^%./", "")
end

--- The default file is always among them, so that a removed key does not return when sshd reads that file again.
---@param user string
---@param said table<string, string>
---@param is_removal boolean?
---@return everyday.KeyPlace[]
local function places_of(user, said, is_removal)
  local places, is_listed = {}, {}
  if not said.authorizedkeysfile then
    places[1], is_listed[key_layout.DEFAULT] = { path = key_layout.DEFAULT }, true
    -- sshd's second default, and the files that any line of its configuration names.
    for pattern in (is_removal and said.guesses and ".ssh/authorized_keys2 " .. said.guesses or ""):gmatch("%S+") do
      local path = path_of(pattern, user, said)
      if pattern:find("[*?[]") then
        said.unread = pattern
      elseif pattern ~= "none" and not is_listed[path] then
        is_listed[path], places[#places + 1] = true, { path = path, is_guess = true }
      end
    end
    return places
  end
  for pattern in said.authorizedkeysfile:gmatch("%S+") do
    local path = path_of(pattern, user, said)
    if pattern:find("[*?[]") then
      said.doubt = "the wildcard " .. pattern
    elseif pattern ~= "none" and not is_listed[path] then
      is_listed[path] = true
      table.insert(places, path == key_layout.DEFAULT and 1 or #places + 1, { path = path, pattern = pattern })
    end
  end
  if not is_listed[key_layout.DEFAULT] then table.insert(places, 1, { path = key_layout.DEFAULT, is_unused = true }) end
  local central = list.filter(places, function(place) return place.path:find("^/") end)
  return said.homeless and central[1] and central or places
end

---@param host any
---@param user string
---@param is_removal boolean?  true: if sshd cannot be asked, the places include all that it may read
---@return everyday.KeyLayout
function key_layout.read(host, user, is_removal)
  -- `su -` clears the variables that name the login, so the login itself is asked.
  local login = tostring(host):find("^<?host ")
    and by_first_word(host:read({ "sh", "-c", LOGIN, "sh" }, { as_user = false })) or {}
  local connection = login.connection or "host=localhost,addr=127.0.0.1,laddr=127.0.0.1,lport=22"
  local said = by_first_word(hosts.of(host):read { "sh", "-c", SETTINGS, "sh", user, connection })
  return { places = places_of(user, said, is_removal), said = said, connection = connection,
    login = login.name, is_login = login.uid and login.uid == said.uid }
end

--- Another account that logs in with the keys of this file.
---@param host any
---@param user string
---@param layout everyday.KeyLayout
---@param place everyday.KeyPlace
---@return string?
function key_layout.sharer(host, user, layout, place)
  if not place.pattern then return nil end
  local command = { "sh", "-c", SHARER, "sh", user, layout.connection, place.pattern, place.path }
  return by_first_word(hosts.of(host):read(command)).sharer
end

--- Why the files may not decide whether the key logs in.
---@param layout everyday.KeyLayout
---@param is_removal boolean
---@return string[]
function key_layout.warnings(layout, is_removal)
  local said, warnings = layout.said, {}
  local function warn(format, ...) table.insert(warnings, format:format(...)) end
  if said.failure and not is_removal then
    warn("only %s is used, because `sshd -T` failed (%s); it needs root", key_layout.DEFAULT, said.failure)
  end
  if said.doubt then warn("sshd may take keys from other places, because of %s; check those", said.doubt) end
  if is_removal and (said.authorizedkeyscommand or "none") ~= "none" then
    warn("sshd also gets keys from the command %s; remove the key there too", said.authorizedkeyscommand:match("%S+"))
  end
  if not is_removal and said.pubkeyauthentication == "no" then
    warn "no key logs in until PubkeyAuthentication is enabled in sshd_config"
  end
  return warnings
end

return key_layout
