#!/usr/bin/env bash
# The step `package` beside other users of apt: its plan shows the transaction, and its undo reverts only that one.
# shellcheck disable=SC2016  # lines for the shell of the machine
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
source "$OPSHOST_SOURCE/tests/support/nodes.sh"
source "$OPSHOST_SOURCE/tests/support/ready_steps.sh"

there() { on node1 "$1"; }
place="require('ssh').connect { host = '$LAB_NODE1', user = '$LAB_NODES_SSH_USER', key = '$LAB_NODES_SSH_KEY',
  known_hosts = '$LAB_NODES_KNOWN_HOSTS', as_user = 'root' }"
clean() {
  there 'set +e; dpkg --purge --force-all $(dpkg-query -W -f "\${Package} " "pk-*")
    rm -rf /tmp/pk /etc/apt/apt.conf.d/99pk' >/dev/null 2>&1
  rm -rf "$scratch"
}
trap clean EXIT
there 'mkdir -p /tmp/pk/lists/partial /tmp/pk/p/DEBIAN; cd /tmp/pk
  build() {
    printf "Package: pk-$1\nVersion: $2\nArchitecture: all\nMaintainer: lab\n${3:+$3\n}Description: test\n" >p/DEBIAN/control
    dpkg-deb -Znone -b p $1$2.deb >/dev/null
  }
  offer() {
    build "$@"; cat p/DEBIAN/control
    printf "Filename: ./$1$2.deb\nSize: $(stat -c %s $1$2.deb)\nSHA256: $(sha256sum <$1$2.deb | cut -c-64)\n\n"
  }
  { offer app 1 "Depends: pk-lib (>= 2), pk-helper"; offer lib 2 "Depends: pk-extra"; offer extra 1; offer helper 1
    offer other 1; offer mailer 1 "Provides: pk-mta"; offer rival 1 "Conflicts: pk-gone"; offer held 1; offer dep 1
  } >Packages
  build lib 1; build gone 1 "Depends: pk-dep"
  echo "deb [trusted=yes] file:/tmp/pk ./" >sources.list
  echo "Dir::Etc::SourceList \"/tmp/pk/sources.list\"; Dir::Etc::SourceParts \"-\"; Dir::State::Lists \"/tmp/pk/lists\";" \
    >/etc/apt/apt.conf.d/99pk
  apt-get -qq update; dpkg -i lib1.deb held1.deb dep1.deb gone1.deb; apt-mark hold pk-held; apt-mark auto pk-held pk-dep' >/dev/null

installed() { there 'dpkg -l "pk-*"' | awk '/^.i/ { printf "%s%s%s", gap, substr($2, 4), $3; gap = " " }'; }
marks() { there 'apt-mark showhold; echo /; apt-mark showauto pk-held pk-dep' | xargs; }
runs() {
  long run p.lua
  exits 0 "the run"
}
undoes() {
  long resume last --rollback --yes
  exits 0 "the rollback"
}

# while_locked COMMAND: runs p.lua while another apt-get has the lock, until the step has begun its change.
while_locked() {
  there "rm -f /tmp/pk/in /tmp/pk/out; mkfifo /tmp/pk/in /tmp/pk/out; rm -rf /var/lib/opshost-backups
    systemd-run -q --collect apt-get -y -o 'DPkg::Pre-Invoke::=[ ! -p /tmp/pk/in ] || { echo >/tmp/pk/in; cat /tmp/pk/out; }' $1
    cat /tmp/pk/in; rm /tmp/pk/in" >/dev/null
  "$OPSHOST" run p.lua >"$TMPDIR/stdout" 2>"$TMPDIR/stderr" &
  wait_until there 'test -s /var/lib/opshost-backups/*/*/open'
  there 'echo >/tmp/pk/out'
  status=0
  wait $! || status=$?
  exits 0 "a run beside apt-get $1"
}

steps "on:package('pk-app')"
run plan --page p.lua
tr -s '\n ' ' ' <"$TMPDIR/stdout" >page
holds "the plan has the transaction" grep -qF "(also installs pk-extra, pk-helper; upgrades pk-lib)" page
holds "and what stays" grep -qF "a rollback does not revert the upgrade of pk-lib" page
while_locked "install pk-other"
long resume last --rollback --yes
exits 7 "the rollback"
mentions "the package pk-extra:all"
same "the packages" "dep1 extra1 gone1 held1 lib2 other1" "$(installed)"

steps "on:package('pk-held', { absent = true })"
while_locked "remove pk-other"
undoes
same "the packages" "dep1 extra1 gone1 held1 lib2" "$(installed)"
same "their marks" "pk-held / pk-dep pk-held" "$(marks)"

steps "on:package({ 'pk-dep', 'pk-mta' })"
runs
same "a dependency is now wanted for itself" "pk-held / pk-held" "$(marks)"
run plan p.lua
exits 0 "a virtual package counts as installed"
undoes
same "the state" "dep1 extra1 gone1 held1 lib2 pk-held / pk-dep pk-held" "$(installed) $(marks)"

# A plan of an older version has no change for a mark.
there 'apt-mark manual pk-dep' >/dev/null
steps "on:package('pk-dep') on:package('pk-other')"
run plan --save plan.json p.lua
there 'apt-mark auto pk-dep' >/dev/null
long run --as-planned plan.json p.lua
exits 0 "a saved plan without the mark"
mentions "pk-dep came as a dependency"

for bad in "'pk-none'|Unable to locate package pk-none" "'pk-rival'|pk-gone" "'pk-dep', { absent = true }|pk-gone depends on pk-dep"; do
  steps "on:package(${bad%|*})"
  run plan p.lua
  holds "the plan refuses ${bad%|*}" grep -qF "ensure.refused" "$TMPDIR/stdout" "$TMPDIR/stderr"
  holds "with the reason" grep -qF "${bad#*|}" "$TMPDIR/stdout" "$TMPDIR/stderr"
done
steps "on:package('pk-none', { update = true })"
run plan --save new.json p.lua
holds "new lists may have the package" grep -q '"exact": false' new.json
steps "on:package('pk-gone', { absent = true }) on:package('pk-rival')"
run plan p.lua
exits 10 "an earlier step ends the conflict"
mentions "a rollback cannot install pk-gone=1 again, because no repository has it"
finish
