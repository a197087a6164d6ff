-- The shell scripts of Ensure:package, for apt, dnf and yum.
--
-- An ID is NAME:ARCH. A backup has these files:
--   added, removed  what the step's transactions have installed and removed, with dependencies, as `list` prints it
--   upgraded        the names of the dependencies that they have upgraded
--   marks           "auto ID" and "hold ID": marks that the step takes away
--   open            the list before an unfinished attempt
--   output          what the package manager has printed in that attempt; backups of older versions lack it
local native = ...

local backups = native.internal("ensure/backups")

local scripts = {}

-- Each manager defines:
--   list          prints "ID SPEC STATE"; SPEC installs that version again
--   transaction   reads the output of `add` or `simulate`, and prints "new NAME", "upgrade NAME" and "gone NAME"
--   drop          removes only the given packages, and refuses if another one needs them
--   needed        prints the names of those given packages that others need
--   marks         prints "auto ID" for a package that came as a dependency, and "hold ID"
local APT = [[
export DEBIAN_FRONTEND=noninteractive
list() {
  all=$(dpkg-query -W -f '${Package}:${Architecture} ${binary:Package}=${Version} ${db:Status-Status}\n')
  printf '%s\n' "$all" | awk '$3 != "config-files" && $3 != "not-installed"'
}
files() { dpkg -L "$@"; }
# Only `apt-get install` can wait for a lock by itself.
patiently() {
  tries=0
  until said=$("$@" 2>&1); do
    case $said in *"locked by another process"*|*"Could not get lock"*) tries=$((tries + 1));; *) tries=121;; esac
    [ $tries -le 120 ] || { printf '%s\n' "$said" >&2; return 1; }
    sleep 1
  done
}
refresh() { patiently apt-get -qq update; }
add() {
  apt-get -o quiet=$quiet -y --no-remove --no-install-recommends -o APT::Cmd::Pattern-Only=true \
    -o DPkg::Lock::Timeout=120 -o Dpkg::Options::=--force-confold install "$@"
}
simulate() { add -s "$@"; }
transaction() {
  awk '/^[^ ]/ { kind = /^The following NEW/ ? "new" : /will be (upgraded|DOWNGRADED):$/ ? "upgrade" : ""; next }
    kind { for (i = 1; i <= NF; i++) { sub(/:.*/, "", $i); print kind, $i } }'
}
can_drop() { dpkg --no-act --log=/dev/null --remove "$@" >/dev/null; }
drop_now() { can_drop "$@" && dpkg --remove "$@"; }
drop() { patiently drop_now "$@"; }
needed() { can_drop "$@" 2>&1 | sed -n 's/^dpkg: dependency problems prevent removal of \(.*\):$/\1/p'; }
offers() {
  apt-cache -o APT::Cmd::Pattern-Only=true madison "$1" 2>/dev/null | awk '/Packages$/ { print $3 }'
}
is_real() { [ -n "$(offers "$1")" ]; }
can_reinstall() { offers "${1%%=*}" | grep -qxF "${1#*=}"; }
has_provider() {
  dpkg-query -W -f '${db:Status-Status} ${Provides}\n' | sed -n 's/^installed //p' | tr ', ' '\n\n' | grep -qxF "$1"
}
marks() {
  dpkg-query -W -f '${db:Status-Want} ${Package}:${Architecture}\n' "$@" | sed -n '/^hold /p'
  # apt-mark would read all package lists.
  eval "$(apt-config shell states Dir::State::extended_states/f)"
  [ ! -r "$states" ] || awk -v ids=" $* " '$1 == "Package:" { name = $2 } $1 == "Architecture:" { arch = $2 }
    $0 == "Auto-Installed: 1" { if (index(ids, " " name ":all ")) arch = "all"
      if (index(ids, " " name ":" arch " ")) print "auto " name ":" arch }' "$states"
}
mark() { patiently apt-mark "$@"; }
]]

local RPM = [[
tool=$(command -v dnf || command -v yum)
list() { rpm -qa --qf '%{NAME}:%{ARCH} %{NAME}-%{VERSION}-%{RELEASE}.%{ARCH} installed\n' | grep -v '^gpg-pubkey:'; }
dotted() { echo "$@" | tr : .; }
files() { rpm -ql $(dotted "$@"); }
refresh() { "$tool" -q clean expire-cache; }
add() { "$tool" $([ $quiet = 1 ] || echo -q) -y install $(dotted "$@"); }
# Declining a possible transaction also ends with exit code 1. yum skips unknown names.
decline() {
  said=$("$tool" --assumeno "$@" 2>&1) && code=0 || code=1; printf '%s\n' "$said"
  case $said in *"No package "*" available"*) return 1;; *"Transaction Summary"*) return 0;; esac; return $code
}
simulate() { decline install $(dotted "$@"); }
transaction() {
  awk '/^Transaction Summary/ { exit }
    /^[^ ]/ { kind = /^Installing.*:$/ ? "new" : /^(Upgrading|Updating|Downgrading).*:$/ ? "upgrade" : ""; next }
    kind == "new" && $1 == "replacing" { sub(/\.[^.]*$/, "", $2); print "gone", $2 }
    kind && /^ [^ ]/ { print kind, $1 }'
}
can_drop() { rpm -e --test $(dotted "$@"); }
drop() { rpm -e $(dotted "$@"); }
needed() {
  for need in $(can_drop "$@" 2>&1 | sed -n 's/ is needed by .*//p' | sed 's/^.(\(.*\))$/\1/'); do
    found=$(rpm -q --whatprovides --qf '%{NAME}\n' -- "$need" 2>/dev/null) && echo "$found" || :
  done
}
is_real() { "$tool" -q list "$(dotted "$1")" >/dev/null 2>&1; }
can_reinstall() { decline reinstall "$1" | grep -q '^Transaction Summary'; }
has_provider() { rpm -q --whatprovides "$1" >/dev/null; }
marks() {
  has dnf || return 0
  dnf -q --disablerepo='*' repoquery --installed --qf '%{name}:%{arch} %{reason}\n' $(dotted "$@") 2>/dev/null |
    awk '/[Dd]ependency$/ { print "auto", $1 }'
}
# dnf 4 and dnf 5 have different words.
mark() {
  if [ "$1" = auto ]; then old=remove new=dependency; else old=install new=user; fi; shift
  dnf -q -y --disablerepo='*' mark $old $(dotted "$@") || dnf -q -y --disablerepo='*' mark $new $(dotted "$@")
}
]]

local MANAGER = "set -f; quiet=2\nif has apt-get; then\n" .. APT .. "elif has dnf || has yum; then\n" .. RPM .. [[
else fail 74 "the machine has none of apt-get, dnf and yum"; fi
named() { awk -v names=" $* " '{ split($1, part, ":") } index(names, " " part[1] " ") || index(names, " " $1 " ")'; }
only_in() { awk 'NR == FNR { known[$1]; next } !($1 in known)' "$2" "$1"; }
is_installed() { echo "$all" | named "$1" | grep -q ' installed$'; }
is_provided() { has_provider "$1" && ! is_real "$1"; }
# Installed packages are not upgraded.
missing() { for name; do is_installed "$name" || is_provided "$name" || echo "$name"; done; }
ids() { echo "$all" | named "$@" | cut -d' ' -f1; }
marks_of() { [ $# = 0 ] || marks "$@"; }
# Runs a command of the manager. With $no_restart, the scripts of packages cannot start or stop services: systemctl
# ignores them, and so does invoke-rc.d. The policy for the latter applies only to processes with OPSHOST_NO_RESTART,
# so it does no harm if a crash leaves it behind.
guarded() {
  if [ -z "${no_restart-}" ]; then "$@"; return; fi
  policy=/usr/sbin/policy-rc.d guarded_code=0
  if [ -d /run/systemd/system ]; then
    [ -z "$(SYSTEMD_OFFLINE=1 systemctl show -p Version 2>/dev/null)" ] || fail 74 "restart = false needs systemd 237"
  elif has invoke-rc.d && ! grep -qs OPSHOST_NO_RESTART $policy; then
    { [ ! -e $policy ] || cp -a $policy $policy.kept; } && printf '%s\n' '#!/bin/sh' \
      '[ -z "$OPSHOST_NO_RESTART" ] || exit 101' "[ ! -x $policy.kept ] || exec $policy.kept \"\$@\"" >$policy.new &&
      chmod 755 $policy.new && mv $policy.new $policy || return
  fi
  (export SYSTEMD_OFFLINE=1 NEEDRESTART_SUSPEND=1 OPSHOST_NO_RESTART=1; "$@") || guarded_code=$?
  if [ -d /run/systemd/system ]; then systemctl daemon-reload
  elif ! grep -qs OPSHOST_NO_RESTART $policy; then :
  elif [ -e $policy.kept ]; then mv $policy.kept $policy; else rm $policy; fi
  return $guarded_code
}
reason() { grep -vE '^(Reading |Building |Get:|Fetched |Last metadata|NOTE: |removing )' | tail -n 20; }
]]

-- Another package manager may have been at work since `open` was written, so only the step's own transaction counts.
local OWN = [[
in_output() { { transaction <output; sed -n 's/^removing /gone /p' output; } | sed -n "s/^$1 //p"; }
own() { if [ -e output ]; then named $(in_output "$1"); else cat; fi; }
]]

local ACCOUNT = [[
account() {
  [ -s open ] || return 0
  list >now; only_in now open | own new >>added; only_in open now | own gone >>removed
  [ ! -e output ] || grep -vxFf open now | own upgrade | cut -d: -f1 >>upgraded
  rm open
}
]]
scripts.MANAGER, scripts.OWN, scripts.ACCOUNT = MANAGER, OWN, ACCOUNT

---@param may_restart boolean  the scripts of packages may start and stop services
---@param script string
---@return string
function scripts.with_restart(may_restart, script) return (may_restart and "" or "no_restart=yes\n") .. script end

--- Arguments: names. Prints the user's id, their lines of `list`, "provided NAME" for virtual packages, and `marks`.
scripts.READ = MANAGER .. [[
id -u; all=$(list); echo "$all" | named "$@"
for name; do is_installed "$name" || ! is_provided "$name" || echo "provided $name"; done
marks_of $(ids "$@")
]]

--- Arguments: "install" or "remove", then names. Prints "refused" and the reason, or `transaction`, or "lost SPEC" for
--- each version that no repository has.
scripts.SIMULATE = MANAGER .. [[
action=$1 quiet=1; shift; all=$(list)
refuse() { echo refused; printf '%s\n' "$said" | reason; exit; }
if [ "$action" = remove ]; then
  set -- $(ids "$@"); [ $# -gt 0 ] || exit 0
  said=$(can_drop "$@" 2>&1) || refuse
  for spec in $(echo "$all" | named "$@" | cut -d' ' -f2); do can_reinstall "$spec" || echo "lost $spec"; done
else
  set -- $(missing "$@"); [ $# -gt 0 ] || exit 0
  said=$(simulate "$@" 2>&1) || refuse
  printf '%s\n' "$said" | transaction
fi
]]

--- Arguments: "install", "update" or "remove", then names.
scripts.CHANGE = MANAGER .. OWN .. backups.OPEN .. ACCOUNT .. [[
umask 022; cd "$backup"; exec >&2
account
action=$1 quiet=1; shift
: >output; list >now; mv now open; trap account EXIT; all=$(cat open)
if [ "$action" = update ]; then refresh; fi
if [ "$action" = remove ]; then
  set -- $(ids "$@"); marks_of "$@" >>marks
  for id; do echo "removing $id" >>output; done
  [ $# = 0 ] || (cd /; guarded drop "$@" 9>&-)
else
  automatic=$(marks_of $(ids "$@") | sed -n 's/^auto //p')
  for id in $automatic; do echo "auto $id" >>marks; done
  set -- $(missing "$@")
  [ $# = 0 ] || (cd /; guarded add "$@" 9>&-) >>output 2>&1 || { reason <output; exit 1; }
  [ -z "$automatic" ] || (cd /; mark manual $automatic 9>&-)
fi
]]

--- Argument: the backup. Prints what an undo has to do: "-ID" remove, "+SPEC" install, "*MARK ID" mark; and what it
--- cannot do: "=ID" is needed by others, "^NAME" was upgraded, "!SPEC" was installed by somebody else.
scripts.PENDING = MANAGER .. OWN .. backups.INSPECT .. [[
[ -r "$1/added" ] && [ -r "$1/removed" ] || [ -r "$1/open" ] || { echo "none $access"; exit; }
cd "$1"
all=$(list)
found=$({
  { [ ! -r added ] || cat added; [ ! -s open ] || echo "$all" | only_in - open | own new; } | sed 's/^/added /'
  { [ ! -r removed ] || cat removed; [ ! -s open ] || echo "$all" | only_in open - | own gone; } | sed 's/^/removed /'
  echo "$all" | sed 's/^/now /'
} | awk '$1 == "added" { added[$2] = $3; next } $1 == "removed" { old[$2] = $3; next }
  { now[$2]; if ($2 in added) print (added[$2] == $3 ? "-" $2 : "!" $3) }
  END { for (id in old) if (!(id in now)) print "+" old[id] }' | sort)
echo "$found" | sed '/^-/d'
set -- $(echo "$found" | sed -n 's/^-//p')
while count=$#; [ $# -gt 0 ]; do
  names=$(needed "$@")
  for id; do shift; if [ -n "$(echo "$id" | named $names)" ]; then echo "=$id"; else set -- "$@" "$id"; fi; done
  [ $# -lt $count ] || break
done
for id; do echo "-$id"; done
[ ! -r upgraded ] || sort -u upgraded | sed 's/^/^/'
[ ! -s marks ] || sort -u marks | while read -r kind id; do
  is_installed "$id" || { [ -r removed ] && [ -n "$(named "$id" <removed)" ]; } || [ -s open ] || continue
  marks_of $(ids "$id") | grep -qxF "$kind $id" || echo "*$kind $id"
done
]]

local LIST_SERVICES = [[
files "$@" | sed -n 's|^/etc/.*init\.d/||p; s|.*/systemd/system/\([^/]*\.service\)$|\1|p'
]]
scripts.SERVICES = MANAGER .. LIST_SERVICES

--- The services of the packages in the list `added` of the backup $1. The step's own undo reports a lost backup.
scripts.NEW_SERVICES = MANAGER .. [[
[ -r "$1/added" ] && [ -s "$1/added" ] || exit 0
set -- $(cut -d' ' -f1 "$1/added")
]] .. LIST_SERVICES

--- Arguments: "remove", "install", "auto" or "hold", then the packages.
scripts.RESTORE = MANAGER .. [[
exec >&2; umask 022; action=$1; shift
case $action in remove) drop "$@";; install) guarded add "$@";; *) mark "$action" "$@";; esac
]]

return scripts
