-- The shell script of everyday.packages, for apt and dnf. Its arguments are "packages", then "list", "upgrade"
-- or "reboot".
--
-- "list" prints one line for each package: "upgrade NAME OLD NEW", "install NAME NEW", "remove NAME OLD",
-- "configure NAME" or "keep NAME". "upgrade" has these lines in $listed, and refuses a transaction that has others.
-- "reboot" prints the reason why the machine needs one, or nothing.
-- The last argument is "remove" if apt may remove packages.

local APT = [=[
export DEBIAN_FRONTEND=noninteractive APT_LISTCHANGES_FRONTEND=none UCF_FORCE_CONFFOLD=1
how="--with-new-pkgs --no-remove upgrade" private=
[ "$2" != remove ] || how=dist-upgrade
# Only an installation can wait for a lock by itself.
patiently() {
  tries=0
  until said=$("$@" 2>&1); do
    case $said in *"locked by another process"*|*"Could not get lock"*) tries=$((tries + 1));; *) tries=121;; esac
    [ $tries -le 120 ] || fail "$said"
    sleep 1
  done
}
# apt-get exits with code 0 if a repository is unreachable.
refresh() {
  patiently apt-get $private -q update
  case $said in *"W: Failed to fetch"*|*"W: Some index files"*) fail "$said";; esac
}
# A copy of the lists is refreshed, without the hooks of an update, so that a plan changes nothing.
refresh_for_list() {
  work=$(mktemp -d); trap 'rm -rf "$work"' EXIT; trap 'exit 1' HUP INT TERM
  chmod 755 "$work"; mkdir -p "$work/lists/partial" "$work/cache"
  eval "$(apt-config shell lists Dir::State::Lists/d)"
  [ ! -d "$lists" ] || find "$lists" -maxdepth 1 -type f ! -name lock -exec cp -p -t "$work/lists" {} +
  printf '#clear APT::Update::%s;\n' Pre-Invoke Post-Invoke Post-Invoke-Success >"$work/conf"
  private="-c $work/conf -o Dir::State::Lists=$work/lists -o Dir::Cache=$work/cache"
  refresh
}
apt_get() {
  apt-get $private -q -y --fix-broken -o APT::Get::AutomaticRemove=false -o APT::Get::Purge=false \
    -o DPkg::Lock::Timeout=120 -o Dpkg::Options::=--force-confold "$@" $how
}
is_interrupted() {
  eval "$(apt-config shell status Dir::State::status/f)"
  [ -n "$(ls -A "${status%/*}/updates" 2>/dev/null)" ]
}
# "Inst NAME [OLD] (NEW ORIGIN)", "Conf NAME (NEW ORIGIN)" and "Remv NAME [OLD]".
transaction() {
  said=$(apt_get -s -o quiet=1 -o APT::Get::Show-Versions=false 2>&1) || fail "$said"
  printf '%s\n' "$said" | awk '/^[^ ]/ { is_kept = /^The following .*(kept back|due to phasing):$/ }
    is_kept && /^ / { for (i = 1; i <= NF; i++) print "keep", $i }
    { has_old = $3 ~ /^\[/; gsub(/[][()]/, "") }
    $1 == "Inst" { print has_old ? "upgrade " $2 " " $3 " " $4 : "install " $2 " " $3; unpacked[$2] }
    $1 == "Remv" { print "remove", $2, $3 }
    $1 == "Conf" && !($2 in unpacked) { print "configure", $2 }'
  ! is_interrupted || echo "configure dpkg"
}
recover() { ! is_interrupted || patiently dpkg --force-confold --configure -a; }
upgrade() { apt_get; }
]=]

local DNF = [[
dnf_() { dnf --setopt=debuglevel=2 --setopt=color=never '--setopt=*.skip_if_unavailable=0' "$@"; }
refresh() { said=$(dnf_ -y --refresh makecache 2>&1) || fail "$said"; }
refresh_for_list() { refresh; }
# Declining a transaction ends with exit code 1. In its table, a long name or version continues on the next line.
transaction() {
  said=$(dnf_ --disablerepo='*' check --duplicates 2>&1) ||
    fail "$said
an interrupted upgrade has left packages in two versions; run \`dnf remove --duplicates\`"
  said=$(dnf_ --assumeno upgrade 2>&1) || case $said in *"Transaction Summary"*) ;; *) fail "$said";; esac
  { rpm -qa --qf 'have %{NAME}.%{ARCH} %|EPOCH?{%{EPOCH}:}|%{VERSION}-%{RELEASE}\n'; printf '%s\n' "$said"; } | awk '
    $1 == "have" { old[$2] = $3; next }
    /^Transaction Summary/ { is_over = 1 }
    is_over { next }
    /^[^ ]/ { kind = /^Installing.*:$/ ? "install" : /^(Upgrading|Downgrading).*:$/ ? "upgrade" : \
      /^Removing.*:$/ ? "remove" : /^Skipping/ ? "keep" : ""; next }
    $1 == "replacing" { gone = $2; sub(/\.[^.]*$/, "", gone); if (gone != name) print "remove", gone, old[$2] }
    $1 == "replacing" || !kind { next }
    /^ [^ ]/ { column = 0 }
    { for (i = 1; i <= NF; i++) {
        if (++column == 1) name = $i
        if (column == 2) was = kind == "upgrade" ? " " old[name "." $i] : ""
        if (column == 3) print kind, name was (kind == "keep" ? "" : " " $i) } }'
}
recover() { :; }
upgrade() { dnf_ -y upgrade; }
]]

-- Each boot empties /run. Debian writes reboot-required for few packages, and dnf for none. A kernel's file has the
-- modification time of its build.
local REBOOT = [[
upgraded=/run/opshost-upgraded
if [ "$1" = reboot ]; then
  booted=$(awk '$1 == "btime" { print $2 }' /proc/stat)
  if [ -e $upgraded ]; then echo "it has not booted since its last upgrade"
  elif [ -e /run/reboot-required ]; then echo "it has /run/reboot-required"
  elif [ -d /boot ]; then
    find /boot -maxdepth 1 -type f -name 'vmlinuz-*' -newerct "@$booted" -printf '%p is newer than its boot\n' -quit
  fi
  exit
fi
]]

return [[
shift; set -efu; export LC_ALL=C; umask 022
fail() { printf '%s\n' "$1" | tail -n 20 >&2; exit 1; }
]] .. REBOOT .. [[
if command -v apt-get >/dev/null; then
]] .. APT .. "elif command -v dnf >/dev/null; then\n" .. DNF .. [[
else fail "the machine has neither apt-get nor dnf"; fi
if [ "$1" = list ]; then refresh_for_list; transaction; exit; fi
recover; refresh; now=$(transaction)
others=$(printf '%s\n' "$now" | grep -E '^(upgrade|install|remove) ' | grep -vxF "$listed" || :)
[ -z "$others" ] || fail "$others
the repositories have changed since the list was made, so nothing was upgraded; resume the run for a new list"
[ ! -w /run ] || : >$upgraded
upgrade
]]
