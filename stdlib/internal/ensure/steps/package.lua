-- Ensure:package: packages are installed or absent, with apt, dnf or yum.
local native = ...

local backups = native.internal("ensure/backups")
local handled = native.internal("procedure/handled_services")
local model = native.internal("ensure/model")
local step = native.internal("ensure/step")

-- `list` prints "NAME:ARCH SPEC STATE"; SPEC installs that version again. dpkg and rpm remove only what they are given,
-- and refuse if another package needs it.
local MANAGER = [[
set -f
if has apt-get; then
  export DEBIAN_FRONTEND=noninteractive
  list() {
    all=$(dpkg-query -W -f '${Package}:${Architecture} ${binary:Package}=${Version} ${db:Status-Status}\n')
    printf '%s\n' "$all" | awk '$3 != "config-files" && $3 != "not-installed"'
  }
  files() { dpkg -L "$@"; }
  refresh() { apt-get -qq update; }
  add() {
    apt-get -qq -y --no-remove --no-install-recommends -o APT::Cmd::Pattern-Only=true -o DPkg::Lock::Timeout=120 \
      -o Dpkg::Options::=--force-confold install "$@"
  }
  drop() { dpkg --no-act --remove "$@" >/dev/null && dpkg --remove "$@"; }
elif has dnf || has yum; then
  tool=$(command -v dnf || command -v yum)
  list() { rpm -qa --qf '%{NAME}:%{ARCH} %{NAME}-%{VERSION}-%{RELEASE}.%{ARCH} installed\n' | grep -v '^gpg-pubkey:'; }
  files() { rpm -ql $(echo "$@" | tr : .); }
  refresh() { "$tool" -q clean expire-cache; }
  add() { "$tool" -q -y install $(echo "$@" | tr : .); }
  drop() { rpm -e $(echo "$@" | tr : .); }
else fail 74 "the machine has none of apt-get, dnf and yum"; fi
named() { awk -v names=" $* " '{ split($1, part, ":") } index(names, " " part[1] " ") || index(names, " " $1 " ")'; }
only_in() { awk 'NR == FNR { known[$1]; next } !($1 in known)' "$2" "$1"; }
]]

local READ = MANAGER .. 'id -u; all=$(list); echo "$all" | named "$@"'

-- The backup gets the lists `added` and `removed`, with dependencies. `open` is the list before an unfinished attempt.
local ACCOUNT = MANAGER .. backups.OPEN .. [[
umask 022; cd "$backup"; exec >&2
account() {
  [ -s open ] || return 0
  list >now; only_in now open >>added; only_in open now >>removed; rm open
}
account
]]

local CHANGE = ACCOUNT .. [[
action=$1; shift
list >now; mv now open; trap account EXIT
if [ "$action" = update ]; then refresh; fi
if [ "$action" = remove ]; then
  set -- $(named "$@" <open | cut -d' ' -f1); [ $# = 0 ] || (cd /; drop "$@" 9>&-)
else
  # Installed packages are not upgraded.
  for name; do shift; named "$name" <open | grep -q ' installed$' || set -- "$@" "$name"; done
  [ $# = 0 ] || (cd /; add "$@" 9>&-)
fi
]]

-- Prints "-NAME" for each package that an undo has to remove, and "+SPEC" for each one to install.
local PENDING = MANAGER .. backups.INSPECT .. [[
[ -r "$1/added" ] && [ -r "$1/removed" ] || [ -r "$1/open" ] || { echo "none $access"; exit; }
cd "$1"
all=$(list)
echo "$all" | awk 'FILENAME == "open" { old[$1] = $2; cut = 1; next }
  FILENAME == "added" { added[$1] = $2; next } FILENAME == "removed" { old[$1] = $2; next }
  { now[$1]; if ($1 in added) print (added[$1] == $2 ? "-" $1 : "!" $2); else if (cut && !($1 in old)) print "-" $1 }
  END { for (name in old) if (!(name in now)) print "+" old[name] }' $(ls | grep -xE 'open|added|removed') - | sort
]]

local LIST_SERVICES = [[
files "$@" | sed -n 's|^/etc/.*init\.d/||p; s|.*/systemd/system/\([^/]*\.service\)$|\1|p'
]]
local SERVICES = MANAGER .. LIST_SERVICES

-- The services of the packages in the list `added` of the backup $1. The step's own undo reports a lost backup.
local NEW_SERVICES = MANAGER .. [[
[ -r "$1/added" ] && [ -s "$1/added" ] || exit 0
set -- $(cut -d' ' -f1 "$1/added")
]] .. LIST_SERVICES

local RESTORE = MANAGER
  .. 'exec >&2; umask 022; action=$1; shift; if [ "$action" = remove ]; then drop "$@"; else add "$@"; fi'

---@param target ensure.Target
---@param names string[]
---@param options table
---@return ensure.Goal
local function goal_of(target, names, options)
  local verb, uid, open = options.absent and "remove" or "install", "", {}
  local listed = ""
  local function describe(action, list)
    return ("%s the package%s %s"):format(action, #list > 1 and "s" or "", table.concat(list, ", "))
  end
  local function check()
    local output = target:read { script = READ, args = { "packages", unpack(names) }, what = "list the packages",
      touches = model.read_path("/var/lib") }
    local states = {}
    for name, arch, state in output:gmatch("\n([^:]+)(%S+) %S+ (%S+)") do states[name], states[name .. arch] = state,
      state end
    uid, open, listed = output:match("^%d+"), {}, ""
    for _, name in ipairs(names) do
      local state = (model.of(target).resources["package " .. name] or { state = states[name] }).state
      if state ~= (not options.absent and "installed" or nil) then open[#open + 1] = name end
      listed = listed .. (state or "absent") .. " "
    end
    return #open == 0
  end
  local function apply(own)
    local what = describe(verb, #open > 0 and open or names)
    own:remember("states before", listed)
    target:change { script = CHANGE, what = what, stdin = backups.choose(target, own, uid) .. "\n", tracked = true,
      args = { "packages", not options.absent and options.update and "update" or verb, unpack(names) },
        timeout = options.timeout }
    for _, name in ipairs(names) do
      model.of(target).resources["package " .. name] = { state = not options.absent and "installed" or nil }
    end
    if native.is_plan() or check() then return end
    target:fail("ensure.failed", what,
      "no package has the name " .. table.concat(open, ", ") .. "; name the package that provides it")
  end
  local function needs_backup(own, access)
    if access == "readable" and not backups.was_used(own) then return false end
    local is_reached, before = check(), own:recall("states before")
    -- Older journals lack the states.
    if before then return before ~= listed end
    return is_reached
  end
  local function pending(own)
    local backup, found = backups.recorded(own), { ["-"] = {}, ["+"] = {}, ["!"] = {} }
    local output = target:read { script = PENDING, args = { "backup", backup }, what = "read the backup " .. backup,
      touches = model.read_path("/var/lib"), timeout = options.timeout }
    local access = output:match("^none ?(%l*)\n")
    if access and needs_backup(own, access) then
      target:fail("ensure.no_backup", "restore the packages", backups.problem(backup, access))
    end
    for sign, name in ("\n" .. output):gmatch("\n([-+!])(%S+)") do table.insert(found[sign], name) end
    if found["!"][1] then
      target:fail("ensure.changed", "restore the packages",
        "somebody else has installed " .. table.concat(found["!"], ", ") .. " since the step")
    end
    return { remove = found["-"], install = found["+"] }
  end
  return { subject = "packages", check = check, apply = apply,
    undo = function(own)
      local lists = pending(own)
      local units = lists.remove[1] and target:read { script = SERVICES, args = { "services", unpack(lists.remove) },
        what = "list the services of the packages", touches = model.read_path("/var/lib") }
      for unit in (units or ""):gmatch("%S+") do handled.uninstall(target.place, unit) end
      for _, action in ipairs { "remove", "install" } do
        if lists[action][1] then
          target:change { script = RESTORE, args = { "packages", action, unpack(lists[action]) }, tracked = true,
            what = describe(action, lists[action]), timeout = options.timeout }
        end
      end
    end,
    is_undone = function(own)
      local lists = pending(own)
      return #lists.remove + #lists.install == 0, lists
    end }
end

---@param target ensure.Target
---@param path string  of the step
---@param service string
---@return boolean
local function has_installed(target, path, service)
  local backup = backups.recorded { path = path }
  local units = backup and target:read { script = NEW_SERVICES, args = { "new services", backup },
    what = "list the services of the packages", touches = model.read_path("/var/lib") }
  for unit in (units or ""):gmatch("%S+") do
    if unit:gsub("%.service$", "") == service:gsub("@.*", "@") then return true end
  end
  return false
end

---@param target ensure.Target
---@param given any
---@param options table
---@return table
return function(target, given, options)
  local names = type(given) == "table" and given or { given }
  for i = 1, math.max(#names, 1) do
    -- apt-get removes a package whose name ends with "-".
    if type(names[i]) ~= "string" or not names[i]:find("^%w[%w_.+:-]*$") or names[i]:find("%-$") then
      target:fail("usage.argument", "manage packages",
        "expected a name without a version, got " .. native.describe(names[i]))
    end
  end
  local name = "package " .. (options.absent and "without " or "") .. table.concat(names, ",")
  local result = step(target, name, options, goal_of(target, names, options))
  handled.add_starter(target.place, result, function(service)
    return not options.absent and has_installed(target, result.path, service)
  end)
  return result
end
