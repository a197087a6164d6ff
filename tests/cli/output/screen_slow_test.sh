#!/usr/bin/env bash
# What a person sees of values on a terminal, at 80 and at 200 columns. tests/cli/output/screens has each screen to the letter;
# SCREENS=write makes those files again: look at each of them then.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
export TERM=xterm NO_COLOR=1 TZ=Asia/Shanghai OPSHOST_STATE=$PWD/state
screens=$OPSHOST_SOURCE/tests/cli/output/screens

# shown COLUMNS COMMAND...: on a terminal of that width and 30 lines.
shown() {
  local line
  printf -v line '%q ' "${@:2}"
  status=0
  timeout --kill-after=5 "$LIMIT" script -qec "stty cols $1 rows 30; exec $line" /dev/null \
    >"$TMPDIR/stdout" 2>"$TMPDIR/stderr" || status=$?
  sed -i 's/\r$//' "$TMPDIR/stdout"
}

# screen NAME LUA [EXIT_CODE]: what `eval` shows at both widths.
screen() {
  local columns
  for columns in 80 200; do
    shown "$columns" "$OPSHOST" eval --masked "$2"
    exits "${3:-0}" "$1, $columns columns"
    if [[ ${SCREENS:-} == write ]]; then
      cp "$TMPDIR/stdout" "$screens/$1.$columns"
    else
      same "$1.$columns" "$(cat "$screens/$1.$columns")" "$(cat "$TMPDIR/stdout")"
    fi
  done
}

# Records of the real bindings: an engine with seven containers, commands and files of this machine. -------------------

python3 - <<'PY'
import json

containers = [
    ("console", "registry.example.com/ark/console:2.5.4-ga", "Up 3 days (healthy)"),
    ("metadb-rw", "mysql:5.7", "Up 3 days (healthy)"),
    ("metadb-ro", "mysql:5.7", "Up 3 days (healthy)"),
    ("broker-1", "rocketmq/broker:4.9.7", "Up 3 days"),
    ("broker-2", "rocketmq/broker:4.9.7", "Exited (137) 2 hours ago"),
    ("数据库-主", "registry.example.com/hotdb/数据库:2.5.4", "Up 3 days (unhealthy)"),
    ("zookeeper", "zookeeper:3.4.14", "Up 3 days"),
]
listed = []
for number, (name, image, status) in enumerate(containers):
    runs = status.startswith("Up")
    listed.append({
        "Id": f"{number + 17:02x}" * 32, "Names": ["/" + name], "Image": image, "ImageID": "sha256:" + f"{number + 99:02x}" * 32,
        "Command": "/docker-entrypoint.sh run --config /etc/app/config.yaml", "Created": 1772341331 + number * 86400,
        "Ports": [{"IP": "0.0.0.0", "PrivatePort": 3306, "PublicPort": 3306 + number, "Type": "tcp"}] if runs else [],
        "Labels": {"role": "db"}, "State": "running" if runs else "exited", "Status": status,
        "NetworkSettings": {"Networks": {"ark": {"IPAddress": f"10.94.0.{number + 2}" if runs else ""}}},
    })
inspected = {
    "Id": "11" * 32, "Name": "/console", "RestartCount": 3,
    "Config": {"Image": "console:2.5.4", "Tty": False, "Env": ["PATH=/usr/bin", "DB_PASSWORD=hunter2-hunter2"],
               "Labels": {"role": "web", "owner": "ops@example.com"}, "Healthcheck": {"Test": ["CMD", "true"]}},
    "Mounts": [{"Type": "bind", "Source": "/data/console", "Destination": "/data"},
               {"Type": "volume", "Source": "logs", "Destination": "/var/log"}],
    "State": {"Status": "running", "Running": True, "Pid": 4711, "ExitCode": 0, "FinishedAt": "0001-01-01T00:00:00Z",
              "StartedAt": "2026-03-01T05:02:11.123456789Z",
              "Health": {"Status": "healthy", "FailingStreak": 0, "Log": [{"Output": "ok\n"}]}},
}


def line(output, text):
    return chr(output) + "\0\0\0" + "".join(map(chr, len(text.encode()).to_bytes(4, "big"))) + text


log = line(1, "INFO started\n") + line(2, "WARN \x1b[31mdisk\x1b[0m is 91 % full\n") + line(1, "数据库 ready\n")
answers = {"/_ping": {"text": "OK"}, "/version": {"json": {"ApiVersion": "1.41", "MinAPIVersion": "1.12", "Version": "20.10.24"}},
           "/containers/json": {"json": listed}, "/containers/console/json": {"json": inspected},
           f"/containers/{'11' * 32}/json": {"json": inspected},
           f"/containers/{'11' * 32}/logs": [{"text": log}, {"text": log}, {"pieces": [log]}]}
with open("answers.json", "w", encoding="utf-8") as file:
    json.dump({f"GET {version}{path}": answer for version in ("", "/v1.41") for path, answer in answers.items()}, file)
PY
python3 "$OPSHOST_SOURCE/tests/bindings/docker/docker_engine.py" port answers.json asked.txt &
engine=$!
trap 'kill $engine' EXIT
wait_until test -s port
engine_of_test='require("docker").connect("tcp://127.0.0.1:" .. require("local").read_file("port"), { tls = false })'

screen containers "$engine_of_test:containers()"
screen no_containers '(function() return {} end)()'
screen inspected "$engine_of_test:container('console'):inspect()"
screen log "$engine_of_test:container('console'):logs()"
# The engine's port differs each time.
shown 80 "$OPSHOST" eval "$engine_of_test:container('console')"
exits 0 "a handle"
holds "has its name" grep -q '> container console$' "$TMPDIR/stdout"
holds "and its state" grep -qx '  started_at     2026-03-01 13:02:11+08' "$TMPDIR/stdout"

mkdir folder
printf '%1500s' x >folder/large
ln -s large folder/链接
chmod 0640 folder/large
touch -h -d 2026-03-01T05:02:11Z folder/*
screen files '(function() local list = require("local").list("folder")
  for _, file in ipairs(list) do file.owner, file.group, file.uid, file.gid = "app", "app", 7, 7 end return list end)()'
screen answer 'require("local").read { "printf", "Filesystem  Size\n/dev/vda\t252G\n" }'
screen failed_answer 'require("local").read({ "sh", "-c", "printf \"a\\tb\\033[2J\\r\\n\"; echo oops >&2; exit 3" }, { accept = "any" })'
screen no_output 'require("local").read { "true" }'

# Rows of a database, as its binding returns them. ---------------------------------------------------------------------

cat >rows.lua <<'LUA'
return function(columns, rows)
  local about = { __index = { columns = columns, column_info = {} } }
  for _, row in ipairs(rows) do setmetatable(row, about) end
  return setmetatable(rows, about)
end
LUA
screen rows 'dofile("rows.lua")({ "id", "Host", "姓名", "note" }, {
  { id = 1, Host = "web1", ["姓名"] = "王小明", note = ("long "):rep(60) }, { id = 20, Host = "%", note = "" } })'
screen wide_row '(function() local names, row = {}, {}
  for i = 1, 24 do names[i] = "Column_" .. i row[names[i]] = i ~= 3 and "value " .. i or nil end
  return dofile("rows.lua")(names, { row }) end)()'

# What scripts put together. --------------------------------------------------------------------------------------------

screen fan_out 'require("ops").each({ "web1", "web2", "db1", "db2", "db3" }, { on_error = "collect" }, function(host)
  if host == "web2" then error("connection refused", 0) end
  if host == "db2" then return { { name = "disk", used = 91 }, { name = "数据", used = 5 } } end
  if host ~= "db3" then return require("local").read { "echo", "Linux" } end end)' 1
screen nested '{ name = "x", labels = { a = 1, b = { c = 2 } }, empty = {}, password = "hunter2", list = { "a", "b" },
  text = "two\nlines", servers = { { host = "a", ok = true }, { host = "b", ok = false, error = "no answer" } } }'
screen many '(function() local list = {} for i = 1, 10000 do list[i] = { name = "host-" .. i, n = i } end return list end)()'
screen many_lines '("line\n"):rep(500)'
screen values 'nil, true, 1.5, "", "a\27[31mb", { 1, 2 }, require("ops").int64 "9007199254740993",
  select(2, pcall(require("local").read_file, "nothing")), { { name = "x", error = select(2, pcall(require("local").read_file, "nothing")) } }'
screen module 'require "ops.version"'

# All rows, if they are asked for; the same text in colours; a terminal that has none.
cat >all.lua <<'LUA'
local list = {}
for i = 1, 300 do list[i] = { name = "host-" .. i, n = i } end
require("ops").print(list)
LUA
shown 80 "$OPSHOST" run all.lua
exits 0 "ops.print"
holds "shows all rows" test "$(wc -l <"$TMPDIR/stdout")" = 302
holds "and counts them" grep -qx '(300 rows)' "$TMPDIR/stdout"
NO_COLOR='' shown 80 "$OPSHOST" eval '{ { name = "a" } }'
holds "titles are bold, the count is faint" test "$(cat -v "$TMPDIR/stdout")" = $'^[[1mNAME^[[0m\na\n^[[2m(1 row)^[[0m'
NO_COLOR='' TERM=dumb shown 80 "$OPSHOST" eval '{ { name = "a" } }'
holds "a dumb terminal gets no colours" test "$(cat -v "$TMPDIR/stdout")" = $'NAME\na\n(1 row)'

# The prompt shows the same, and a pipe gets what it always got.
run eval '{ { name = "a" } }'
prints '{{name = "a"}}'
shown 80 "$OPSHOST" repl < <(printf '{ { name = "a", state = "up" } }\nexit\n')
exits 0 "the prompt"
holds "shows a table" grep -qx 'a     up' "$TMPDIR/stdout"

# A log that goes on is followed until Ctrl-C, which leaves the prompt.
follow() {
  printf '%s:container("console"):logs({ follow = true })\n' "$engine_of_test"
  wait_until grep -q '^数据库 ready' "$TMPDIR/stdout" >&2
  printf '\003'
  wait_until grep -q 'interrupted' "$TMPDIR/stdout" >&2
  printf '6 * 7\nexit\n'
}
with_person follow repl
exits 0 "a log is followed"
holds "and the prompt goes on after Ctrl-C" grep -qx 42 "$TMPDIR/stdout"

# A terminal takes much output more slowly than a script prints it. What comes next stands below it all the same.
echo 'for i = 1, 20000 do print("line " .. i) end error("at the end")' >much.lua
on_terminal run much.lua
exits 1 "much output, and an error"
same "the error stands below it" 'line 20000
opshost: much.lua:1: at the end' "$(grep -A 1 -x 'line 20000' "$TMPDIR/stdout")"
on_terminal repl <<'END'
for i = 1, 20000 do print("line " .. i) end
END
exits 0 "much output at the prompt"
same "the next prompt stands below it" $'line 20000\n> ' "$(grep -A 1 -x 'line 20000' "$TMPDIR/stdout")"

finish
