#!/usr/bin/env bash
# What a person sees of a run at a terminal, as whole screens. Steps wait for files, so that each picture stands still.
# shellcheck disable=SC2016  # for the shells that the runs begin
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
source "$OPSHOST_SOURCE/tests/support/procedure.sh"
source "$OPSHOST_SOURCE/tests/support/screen.sh"
source "$OPSHOST_SOURCE/tests/support/shell_screen.sh"
export OPSHOST_STATE=$PWD/state

# Times and ids differ; what stands before them does not. JOIN=-J: a line that the terminal has wrapped is one line.
screen() { captured ${JOIN:+"$JOIN"} | sed -E "$SAME_EACH_TIME"; }

functions='local function await(file) return function() return machine.exists(file) ~= nil, "等待 " .. file end end
local function wait(file) machine.run({ "sh", "-c", "until test -e " .. file .. "; do sleep 0.02; done" }, { timeout = "10m" }) end '

# Steps ---------------------------------------------------------------------------------------------------------------

procedure "$functions"'
ctx:step("look", { done = function() return true end, run = function() end })
ctx:group("databases", function()
  ctx:step("ark/RO", { run = function() machine.mkdir("made") end })
  ctx:step("ark/RW", { run = function() end, done = await("go"), every = "10ms" })
end)
ops.print("what the script says")
ctx:step("long", { run = function() wait("end") end })'
open_shell 60 20
enters 'opshost run p.lua'
shows "a step that waits for its goal" <<'END'
$ opshost run p.lua

p.lua  RUN TIME
  look       unchanged
  databases  1 done, 1 running TIME
    ark/RO   done TIME
    ark/RW   waits; last seen: 等待 go TIME
END
touch go
shows "output above, and a group that is done in one line" <<'END'
$ opshost run p.lua
what the script says

p.lua  RUN TIME
  look       unchanged
  databases  2 done TIME
  long       local.run({"sh", "-c", "until test -… TIME
END
resizes 30 8
shows "a small window" <<'END'
what the script says

p.lua TIME
  look       unchanged
  databases  2 done TIME
  long       local.… TIME
END
resizes 60 20
keys C-z
sees 'Stopped'
enters 'clear; fg'
shows "after Ctrl-Z and fg it is drawn anew, below what the shell wrote" <<'END'
opshost run p.lua

p.lua  RUN TIME
  look       unchanged
  databases  2 done TIME
  long       local.run({"sh", "-c", "until test -… TIME
END
touch end
shows "the last picture stays" <<'END'
opshost run p.lua
p.lua  RUN TIME
  look       unchanged
  databases  2 done TIME
  long       done TIME
$
END

procedure "$functions"'
ctx:step("restart", { run = function()
  ops.wait_until(await("ready"), { every = "10ms" })
  wait("later")
end })'
open_shell 60 20
enters 'opshost run p.lua'
sees 'restart  waits; last seen: 等待 ready'
touch ready
sees 'restart  local.run('
touch later
wait_until is_back

# Hosts ---------------------------------------------------------------------------------------------------------------

rm -r made end go state
procedure "$functions"'
local hosts = {}
for i = 1, 30 do hosts[i] = "web" .. i end
ctx:each(hosts, { parallel = 20, on_error = "collect" }, function(host)
  ctx:step("restart", { run = function()
    if host == "web3" then ctx:fail("端口 80 在用") end
    wait(host == "web1" and "first" or "end")
  end, repeatable = true })
end)'
touch first
open_shell 60 16
enters 'opshost run p.lua'
shows "more hosts than lines: failures and what runs" <<'END'
$ opshost run p.lua

p.lua  RUN TIME
  30 items  1 failed, 1 done, 20 running, 8 waiti… TIME
    web2    restart: local.run({"sh", "-c", "unti… TIME
    web3    restart: failed: 端口 80 在用 TIME
    web4    restart: local.run({"sh", "-c", "unti… TIME
    web5    restart: local.run({"sh", "-c", "unti… TIME
    web6    restart: local.run({"sh", "-c", "unti… TIME
    web7    restart: local.run({"sh", "-c", "unti… TIME
    web8    restart: local.run({"sh", "-c", "unti… TIME
    web9    restart: local.run({"sh", "-c", "unti… TIME
END
touch end
wait_until is_back
holds "the recap counts them" has '29 without a failure'
holds "failures have a line of their own" has 'web3                     0          0       1'

procedure 'ctx:each({ "web1", "数据库", "web3" }, { parallel = 1 }, function(host)
  ctx:step("stop", { done = function() return host ~= "web1" or machine.exists("stopped") ~= nil end,
    run = function() machine.mkdir("stopped") end })
  ctx:step("start", { run = function()
    machine.run({ "sh", "-c", host == "数据库" and "echo 端口 3306 在用 >&2; exit 1" or "true" })
  end })
end)'
rm -r state
open_shell 80 40
enters 'opshost run p.lua'
sees 'is not finished'
wait_until is_back
JOIN=-J shows_kept recap.80

# Each of its lines changes ten times a second. A slow line carries one picture in a second.
procedure 'local hosts = {}
for i = 1, 140 do hosts[i] = "web" .. i end
ctx:each(hosts, { parallel = 14 }, function(host) ops.sleep(0.2 + host:sub(-1) / 50) end)'
began=$SECONDS
on_terminal run p.lua
exits 0 "a picture that changes all the time"
drawings=$(grep -oF $'\e[?25l' "$TMPDIR/stdout" | wc -l)
bytes=$(wc -c <"$TMPDIR/stdout")
holds "is sent at the pace of a slow line: $bytes bytes in $drawings drawings" test "$bytes" -lt $((1500 * (SECONDS - began + 6)))

# Questions -----------------------------------------------------------------------------------------------------------

rm -r end first state
procedure "$functions"'
ctx:group("both", function(group)
  group:spawn(function() ctx:confirm("sure", { text = "Is 停止 all right?" }) end)
  group:spawn(function()
    ctx:step("other", { run = function() wait("go") end })
    print("the other is done")
    ctx:step("more", { run = function() wait("end") end })
  end)
end)'
open_shell 60 16
enters 'opshost run p.lua'
shows "a question stands alone" <<'END'
$ opshost run p.lua
Is 停止 all right?
[y/N]
END
touch go
shows "output of others goes above its last line" <<'END'
$ opshost run p.lua
Is 停止 all right?
the other is done
[y/N]
END
enters yes
shows "then the picture is back" <<'END'
$ opshost run p.lua
Is 停止 all right?
the other is done
[y/N] yes

p.lua  RUN TIME
  both     1 done, 1 running TIME
    other  done TIME
    more   local.run({"sh", "-c", "until test -e … TIME
END

# Signals, and terminals that get no picture -------------------------------------------------------------------------------

kill -TERM "$(pgrep -P "$(in_tmux display-message -p '#{pane_pid}')")"
sees 'opshost: interrupted; changes in flight get 10 s to answer'
touch end
wait_until is_back
holds "the next command is there" has 'is not finished. To continue'
holds "the cursor is visible" test "$(in_tmux display-message -p '#{cursor_flag}')" = 1

procedure 'ctx:step("make", { run = function() machine.mkdir("made") end })'
for plain in 'opshost run --no-live p.lua' 'TERM=dumb opshost run p.lua' 'opshost run p.lua --no-live'; do
  rm -rf made state
  open_shell 60 16
  enters "$plain"
  wait_until is_back
  holds "lines as before: $plain" has ' info: make: begins'
  holds "and the recap" has '  make  done TIME'
done

procedure 'ctx:cleanup("unlock", function() if machine.exists("made") then ctx:fail("locked") end end)
ctx:step("break", { run = function() machine.run({ "false" }) end })'
open_shell 100 20
enters 'opshost run --no-live p.lua'
sees 'Pending: the clean-up "unlock"'
enters 'rmdir made; clear; opshost cleanup last'
shows "a clean-up says what is left to do" <<'END'
p.lua  cleaning up  RUN TIME
  clean-up: unlock  done TIME
The run RUN is not finished.
To retry the failed command and continue: opshost resume RUN --answer break@1=retry
Or, if you have done its work by hand: opshost resume RUN --answer break@1=skip
$
END
open_shell 60 16
enters 'NO_COLOR=1 opshost run p.lua'
wait_until is_back
holds "no colours" test "$(coloured_screen | tr -cd '\033' | wc -c)" = 0
finish
