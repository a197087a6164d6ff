-- The shell functions for apt, dnf and yum with which every script of Ensure:package begins. package_scripts.lua
-- describes the backup.

-- Each manager defines:
--   list          prints "ID SPEC STATE"; SPEC installs that version again
--   transaction   reads the output of `simulate`, and prints "new NAME", "upgrade NAME", "gone NAME", and
--                 "version NAME=VERSION" for what it installs
--   performed     prints the same for the attempt in the backup
--   overwritten   reads the fields Replaces of packages, and prints the installed packages that they match
--   drop          removes only the given packages, and refuses if another one needs them
--   needed        prints the names of those given packages that others need
--   is_offered    true if a repository has this SPEC, which is not installed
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
# The site's configuration must not add removals.
apt_install() {
  apt-get -y --no-install-recommends -o APT::Get::AutomaticRemove=false -o APT::Get::Purge=false \
    -o DPkg::Lock::Timeout=120 -o Dpkg::Options::=--force-confold install "$@"
}
add() { apt_install -o quiet=$quiet ${removals---no-remove} -o APT::Cmd::Pattern-Only=true "$@"; }
simulate() { add -s "$@"; }
# "Inst NAME [OLD] (NEW ORIGIN [ARCH])" and "Remv NAME [OLD]". No setting hides these lines, unlike the summary.
# apt may remove a package only for a while, to get past a conflict.
transaction() {
  awk '{ sub(/:.*/, "", $2) } $1 == "Remv" { gone[++count] = $2 }
    $1 == "Inst" { is_old = $3 ~ /^\[/; print is_old ? "upgrade" : "new", $2
      print "version", $2 "=" substr(is_old ? $4 : $3, 2); returns[$2] }
    END { for (i = 1; i <= count; i++) if (!(gone[i] in returns)) print "gone", gone[i] }'
}
# apt runs this hook while it has the lock, before it starts dpkg. apt.conf(5) describes its input: the configuration,
# an empty line, then "NAME OLD ARCH MULTI-ARCH < NEW ARCH MULTI-ARCH ACTION", where the action may be a file.
hook='cd "$OPSHOST_BACKUP" && sed "1,/^\$/d" | while read -r name old _ _ _ new arch _ action; do
  case $action in
    "**REMOVE**") echo "gone $name" >>actions
      case " ${OPSHOST_FORESEEN:-$name} " in *" $name "*) ;; *) echo "this would remove $name" >&2; exit 1;; esac;;
    /*) if [ "$old" = - ]; then echo "new $name"; else echo "upgrade $name"; fi >>actions
      echo "$name:$arch=$new" >>targets
      dpkg-deb -I "$action" conffiles 2>/dev/null | while read -r file; do
        case $file in /*) [ -e "$file" ] || [ -L "$file" ] || printf "%s\n" "$file";; esac
      done >>fresh;;
  esac
done && touch actions && sync actions'
# Runs `add` or `put` with the hook. If $foreseen has names, apt may remove only those.
recorded() {
  how=$1; shift; export OPSHOST_HOOK="$hook" OPSHOST_BACKUP="$backup" OPSHOST_FORESEEN="${foreseen-}"
  $how -o 'DPkg::Pre-Install-Pkgs::=eval "$OPSHOST_HOOK"' -o DPkg::Tools::Options::eval::Version=3 "$@"
}
begin_attempt() { : >actions; }
performed() {
  if [ -e actions ]; then cat actions; return; fi
  # An interrupted attempt of an older version has left only apt's summary.
  awk '/^[^ ]/ { kind = /^The following NEW/ ? "new" : /will be (upgraded|DOWNGRADED):$/ ? "upgrade" : ""; next }
    kind { for (i = 1; i <= NF; i++) { sub(/:.*/, "", $i); print kind, $i } }' output
}
# After a half-done transaction, apt resolves no dependencies: the arguments must repair everything. So $rest gets
# those of the earlier attempts, except for the packages $1. Further arguments: the simulation without them.
rest=
complete_earlier() {
  rest= others=$1; shift
  [ -e "$backup/targets" ] || [ -e "$backup/unfinished" ] || return 0
  if "$@" >/dev/null 2>&1; then return; fi
  rest="-f -o APT::Get::Mark-Auto=true $(cat "$backup/targets" /dev/null 2>/dev/null | awk -F= -v names=" $others " '
    { split($1, part, ":") } !index(names, " " part[1] " ") && !index(names, " " $1 " ") { last[$1] = $0 }
    END { for (id in last) print last[id] }')"
}
# apt takes all its arguments for wanted. Arguments: those that the step names.
mark_rest() {
  [ -n "$rest" ] || return 0
  all=$(list); mark manual $(ids "$@")
  set -- $(ids $(cut -d' ' -f1 "$backup/added") | grep -vxF "$(ids "$@")"); [ $# = 0 ] || mark auto "$@"
}
# apt takes a package whose removal has failed for installed.
add_again() {
  add "$@" || return
  set -- $(list | awk -v specs=" $* " '$3 == "half-installed" && index(specs, " " $2 " ") { print $2 }')
  [ $# = 0 ] || add --reinstall "$@"
}
# After a crash of the machine, apt refuses to work until dpkg has finished.
recover() { [ -z "$(ls -A /var/lib/dpkg/updates)" ] || patiently dpkg --force-confold --configure -a || :; }
configure() { patiently dpkg --force-confold --configure "$@"; }
replaces_of() {
  { for file; do case $file in *.deb) dpkg-deb -f "$file";; esac; done
    specs=$(echo "$changes" | sed -n 's/^version //p'); [ -z "$specs" ] || apt-cache show $specs 2>/dev/null || :
  } | sed -n 's/^Replaces: *//p'
}
installed_replaces() { [ $# = 0 ] || dpkg-query -W -f '${Replaces}\n' "$@"; }
overwritten() {
  tr , '\n' | sed 's/:any//; s/[()]/ /g; s/[<=>][<=>]*/ & /' | while read -r name relation limit; do
    [ -n "$name" ] || continue
    echo "$all" | named "$name" | while read -r id spec state; do
      [ -n "$relation" ] && ! dpkg --compare-versions "${spec#*=}" "$relation" "$limit" || echo "${id%:*}"
    done
  done | sort -u
}
can_drop() { dpkg --no-act --log=/dev/null ${force-} --remove "$@" >/dev/null; }
drop_now() { can_drop "$@" && dpkg ${force-} --remove "$@"; }
drop() { patiently drop_now "$@"; }
needed() {
  can_drop --status-fd 3 "$@" 3>&1 2>/dev/null | sed -n 's/^status: \([^ ]*\) : error : dependency problems.*/\1/p'
}
offers() {
  apt-cache -o APT::Cmd::Pattern-Only=true madison "$1" 2>/dev/null | awk '/Packages$/ { print $3 }'
}
is_real() { [ -n "$(offers "$1")" ]; }
can_reinstall() { offers "${1%%=*}" | grep -qxF "${1#*=}"; }
is_offered() { can_reinstall "$1"; }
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
# The table of a transaction is the only output that names its packages, so no setting may hide or colour it.
verbosely() { "$tool" --setopt=debuglevel=2 --setopt=color=never "$@"; }
add() { verbosely $([ $quiet = 1 ] || echo -q) -y install $(dotted "$@"); }
# Declining a possible transaction also ends with exit code 1. yum skips unknown names.
decline() {
  said=$(verbosely --assumeno "$@" 2>&1) && code=0 || code=1; printf '%s\n' "$said"
  case $said in *"No package "*" available"*) return 1;; *"Transaction Summary"*) return 0;; esac; return $code
}
simulate() { decline install $(dotted "$@"); }
# A long name or version continues on the next line. dnf 5 begins with "Updating and loading repositories:". It has a
# line "replacing" also for the old version of a package, with the architecture in a column of its own.
transaction() {
  awk '/^Transaction Summary/ { exit }
    /^[^ ]/ { kind = /^Installing.*:$/ ? "new" : /^(Upgrading|Downgrading).*:$/ ? "upgrade" : ""
      if (/^Updating( for dependencies)?:$/) kind = "upgrade"
      if (/^Package +Arch/) is_dnf5 = 1
      if (/^Removing.*:$/) kind = "gone"
      next }
    kind && $1 == "replacing" { if (!is_dnf5) sub(/\.[^.]*$/, "", $2); if ($2 != name) print "gone", $2; next }
    kind && /^ [^ ]/ { name = $1; column = 0; print kind, name }
    kind && kind != "gone" { for (i = 1; i <= NF; i++) if (++column == 3) print "version", name "=" $i }'
}
recorded() { "$@"; }
begin_attempt() { :; }
performed() { transaction <output; }
rest=
complete_earlier() { :; }
mark_rest() { :; }
add_again() { add "$@"; }
recover() { :; }
# rpm refuses to overwrite the files of another package.
replaces_of() { :; }
installed_replaces() { :; }
overwritten() { :; }
can_drop() { rpm -e --test $(dotted "$@"); }
drop() { rpm -e $(dotted "$@"); }
needed() {
  for need in $(can_drop "$@" 2>&1 | sed -n 's/ is needed by .*//p' | sed 's/^.(\(.*\))$/\1/'); do
    found=$(rpm -q --whatprovides --qf '%{NAME}\n' -- "$need" 2>/dev/null) && echo "$found" || :
  done
}
is_real() { "$tool" -q list "$(dotted "$1")" >/dev/null 2>&1; }
can_reinstall() { decline reinstall "$1" | grep -q '^Transaction Summary'; }
is_offered() { "$tool" -q list --showduplicates "$1" >/dev/null 2>&1; }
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

return "set -f; quiet=2\nif has apt-get; then\n" .. APT .. "elif has dnf || has yum; then\n" .. RPM .. [[
else fail 74 "the machine has none of apt-get, dnf and yum"; fi
named() { awk -v names=" $* " '{ split($1, part, ":") } index(names, " " part[1] " ") || index(names, " " $1 " ")'; }
only_in() { awk 'NR == FNR { known[$1]; next } !($1 in known)' "$2" "$1"; }
is_installed() { echo "$all" | named "$1" | grep -q ' installed$'; }
is_provided() { has_provider "$1" && ! is_real "$1"; }
# Installed packages are not upgraded.
missing() { for name; do is_installed "$name" || is_provided "$name" || echo "$name"; done; }
ids() { echo "$all" | named "$@" | cut -d' ' -f1; }
marks_of() { [ $# = 0 ] || marks "$@"; }
units() { sed -n 's|^/etc/.*init\.d/||p; s|.*/systemd/system/\([^/]*\.service\)$|\1|p'; }
unconfigured() { awk '$3 == "half-installed" || $3 == "unpacked" || $3 == "half-configured"'; }
# Arguments: IDs. Prints "-ID" for those that can be removed together, and "=ID" for those that others need.
removable() {
  while count=$#; [ $# -gt 0 ]; do
    users=$(needed "$@")
    for id; do shift; if [ -n "$(echo "$id" | named $users)" ]; then echo "=$id"; else set -- "$@" "$id"; fi; done
    [ $# -lt $count ] || break
  done
  for id; do echo "-$id"; done
}
# Arguments: those of the transaction $changes. Prints the packages outside of it from which it may take files.
takes_files_from() { replaces_of "$@" | overwritten | grep -vxF "$(echo "$changes" | cut -d' ' -f2)" || :; }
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
# Shortens an output for an error message.
reason() {
  tr -d '\r' | awk '/^[^ ]/ { is_list = /^(The following .* (installed|upgraded|DOWNGRADED)|[A-Za-z]+ packages):$/ }
    /^Some packages could not be installed/, /^The following information may help/ { next } !is_list && NF' |
    grep -vE '^(\(?Reading |Building |Get:|Fetched |Last metadata|NOTE: |removing |Inst |Conf |Remv )' |
    grep -vE '^(Updating and loading repo|Repositories loaded|You can try to add |  --[a-z-]+ to )|100% \|' |
    grep -vE '^(Need to get |After this operation|[0-9]+ upgraded, )' | tail -n 20
}
]]
