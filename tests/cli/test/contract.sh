# shellcheck shell=bash
# Sourced after cli.sh. The procedures in contract/ print what they observe. That must be the same on real servers, on the
# recording of that run, and on the model with the stubs of contract/model.lua.
export OPSHOST_STATE=$PWD/state
cp "$OPSHOST_SOURCE"/tests/cli/test/contract/*.lua .

# offline NAME WAY LINES: a test with these lines must print what the real run has printed.
offline() {
  cat >offline_test.lua <<END
local t = require "ops.test"
t.test("$2", function(site)
  $3
end)
END
  long test offline_test.lua
  exits 0 "$1 on the $2"
  same "$1 on the $2" "$(cat real.txt)" "$(grep -v -e '^ok  ' -e '^1 passed' "$TMPDIR/stdout")"
}

# contract NAME [HOST]: HOST names the model, if there is one. The test has written place.lua.
contract() {
  long run --record "$1.rec" "$1.lua"
  exits 0 "$1 on real servers"
  cp "$TMPDIR/stdout" real.txt
  holds "it has observed something" test -s real.txt
  offline "$1" recording "site:replay '$1.rec' io.write(site:run('$1.lua').output) t.equal(site:differences(), {})"
  (($# == 2)) || return 0
  # A second run shows what the rollback has left.
  long resume last --rollback --yes
  exits "$(grep -qF 'steps without an' "$TMPDIR/stderr" && echo 7 || echo 0)" "its rollback"
  long run "$1.lua"
  cat "$TMPDIR/stdout" >>real.txt
  offline "$1" model "require 'model'(site, '$2') io.write(site:run('$1.lua').output) site:rollback()
    io.write(site:run('$1.lua').output)"
}

umask 022
mkdir -p release/bin
echo program >release/bin/shop
tar -C release -cf release.tar bin

# place CONNECTION DIRECTORY [FIELDS]
place() { echo "return { connect = function() return $1 end, directory = '$2', ${3:-} }" >place.lua; }

# tracked HOST: a resume finds out that the command has run, after a real kill and at each crash point.
tracked() {
  OPSHOST_KILL_LOG=points long run append.lua
  OPSHOST_KILL_AT=$(grep -n -m 1 '^change.answered' points | cut -d: -f1) long run append.lua 2>/dev/null
  exits 137 "a second run is killed"
  long resume last
  prints $'once\nonce'
  printf '%s\n' "local t = require 'ops.test'
    t.crash_test('tracked', function(site)
      require 'model'(site, '$1')
      site:run 'append.lua'
      t.equal(site:run('append.lua').output .. site:resume().output, 'once\nonce\n')
    end)" >tracked_test.lua
  long test tracked_test.lua
  prints $'ok    tracked_test.lua: tracked (3 points)\n1 passed, 0 failed; no server was contacted'
}
