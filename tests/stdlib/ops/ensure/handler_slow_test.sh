#!/usr/bin/env bash
# ctx:handler: it follows changes, in a run and in a rollback.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
source "$OPSHOST_SOURCE/tests/support/ready_steps.sh"

reset() {
  rm -rf "$dir" log
  mkdir "$dir"
  touch log
  echo old | tee "$dir/conf" >"$dir/served"
}
picture() { cat "$dir/conf" "$dir/served"; }
logged() { same "the handlers' log" "$1" "$(xargs <log)"; }
handled() {
  steps "local function note(word) return function()
      machine.run { 'sh', '-c', 'cp $dir/conf $dir/served; echo ' .. word .. ':\$(cat $dir/conf) >>log' }
    end end
    local function conf(text, options) return function() on:file(dir .. '/conf', text .. '\n', options) end end
    $1"
}
serves_new() { same "the service" new "$(cat "$dir/served")"; }

handled "ctx:handler('restart', { run = note 'restart' }, conf 'new')"
keeps_promises serves_new
same "warnings of changes that remain" 0 "$(grep -c remain "$TMPDIR/stderr")"
logged "restart:new restart:old"
if [[ -n ${OPSHOST_TEST_SAMPLE:-} ]]; then survives_kills 13; else survives_kills 4; fi

afresh
handled "ctx:handler('restart', { run = note 'restart' }, function()
  ctx:handler('reload', { run = note 'reload', undo = note 'unload' }, function() ctx:group('g', conf 'new') end) end)"
run run p.lua
rolls_back "nested handlers"
logged "reload:new restart:new unload:old restart:old"

afresh
handled "ctx:handler('restart', { run = note 'restart' }, function() conf 'new'() ctx:fail('no') end)"
run run --on-failure rollback p.lua
exits 2 "a body that fails"
logged "restart:old"
run report last
exits 0 "its report"

afresh
handled "ctx:handler('restart', { run = note 'restart' }, conf('new', { validate = { 'false', '%s' } }))"
run run p.lua
rolls_back "a body that changed nothing"
logged ""

afresh
handled "ctx:handler('restart', { run = note 'restart', timeout = '100ms',
  verify = function() return os.getenv('SICK') == nil, 'HTTP 404' end }, conf 'new')"
run run p.lua
SICK=1 run resume --rollback last
exits 2 "a service that is unhealthy after the rollback"
mentions "HTTP 404"
rolls_back "healthy again"

afresh
handled "ctx:handler('restart', { run = note 'restart', stop = note 'stop',
  running = function() return machine.read_file('log'):find('restart:%a+\n$') ~= nil end }, conf 'new')"
run plan --save first.json p.lua
run run --as-planned first.json p.lua
run resume --rollback last
exits 0 "a first installation"
logged "restart:new stop:new"

afresh
handled "ctx:handler('restart', { run = note 'restart' }, function()
  ctx:rolling({ 'a', 'b' }, { max_fail = 1 }, function(name)
    if name == os.getenv('DOWN') then ctx:fail('down') end
    conf(name)()
  end) end)"
DOWN=b run run p.lua
run resume last
exits 0 "a resume changes more after the handler has run"
rolls_back "two rounds"
same "warnings of changes that remain" 0 "$(grep -c remain "$TMPDIR/stderr")"
logged "restart:a restart:b restart:old"

afresh
handled "local polls = 0
  ctx:handler('restart', { run = note 'restart', every = '10ms', verify = function()
    if os.getenv('CRASH') then machine.read { 'sh', '-c', 'kill -KILL \$PPID' } end
    polls = polls + 1
    return polls > 2
  end }, conf 'new')"
{ CRASH=1 run run p.lua; } 2>/dev/null
exits 137 "killed while the service starts"
run resume last
exits 0 "the resume waits for it"
logged "restart:new"
{ CRASH=1 run resume --rollback last; } 2>/dev/null
exits 137 "killed while the old service starts"
rolls_back "the rollback waits for it"
logged "restart:new restart:old"

afresh
handled "ctx:handler('restart', { run = note 'restart', verify = function()
    if os.getenv('DOWN') then machine.read { 'sh', '-c', 'kill -KILL \$PPID' } end
    return true
  end }, function()
  ctx:rolling({ 'a', 'b' }, { max_fail = 1 }, function(name)
    if name == os.getenv('DOWN') then ctx:fail('down') end
    conf(name)()
  end) end)"
{ DOWN=b run run p.lua; } 2>/dev/null
run resume last
exits 0 "a resume changes more after a crash in the health check"
logged "restart:a restart:b"

# Stand-ins for both service managers.
mkdir bin
cat >bin/service <<'END'
#!/bin/sh
case $* in
  show*) echo ActiveState=active ;;
  "restart -- "*) echo "$3" >>log ;;
  *" restart") echo "$1" >>log ;;
esac
END
chmod +x bin/service
cp bin/service bin/systemctl
PATH=$PWD/bin:$PATH
afresh
handled "ctx:handler('restart', { run = function()
    for i, name in ipairs { 'web', 'cache', 'web' } do
      require('ops.service').restart(machine, name)
      if os.getenv('CRASH') == tostring(i) then machine.read { 'sh', '-c', 'kill -KILL \$PPID' } end
    end
  end }, conf 'new')"
{ CRASH=1 run run p.lua && CRASH=2 run resume last; } 2>/dev/null
exits 137 "killed after the first and the second restart"
run resume last
exits 0 "no restart is repeated"
logged "web cache web"
{ CRASH=2 run resume --rollback last; } 2>/dev/null
rolls_back "nor in the rollback"
logged "web cache web web cache web"

afresh
handled "ctx:handler('migrate', { repeatable = false, run = function()
    note 'migrate'()
    if os.getenv('CRASH') then machine.read { 'sh', '-c', 'kill -KILL \$PPID' } end
  end }, conf 'new')"
{ CRASH=1 run run p.lua; } 2>/dev/null
run resume last
exits 0 "a command that is not repeatable"
logged "migrate:new"
run resume --rollback last
exits 7 "a rollback does not repeat it either"
mentions "It has left out the steps without an \`undo\`: \"migrate\""
logged "migrate:new"
run plan --page p.lua
shows "2 changes. A rollback undoes 1 of them."

afresh
handled "ctx:handler('migrate', { repeatable = false, run = note 'up', undo = note 'down' }, conf 'new')"
run run p.lua
rolls_back "the same with an undo"
logged "up:new down:old"

steps "print(ctx.planning)"
run plan p.lua
shows true
run run p.lua
prints false
finish
