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
survives_kills 4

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

steps "print(ctx.planning)"
run plan p.lua
shows true
run run p.lua
prints false
finish
