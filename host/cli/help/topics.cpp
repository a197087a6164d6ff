#include "host/cli/help/help.hpp"
#include "host/cli/help/machines_text.hpp"
#include "host/cli/help/one_liners_text.hpp"
#include "host/cli/help/prompt_help.hpp"
#include "host/cli/help/runs_text.hpp"
#include "host/cli/help/words.hpp"
#include "host/runtime/base/exit_codes.hpp"
#include "host/runtime/lua/sandbox/globals.hpp"

namespace opshost::docs {
namespace {

constexpr const char* kCommands =
    R"(A command is a list of words. Each word reaches the program unchanged: there is no shell, so nothing needs quotes.

    local machine = require "local"
    local result = machine.read({"df", "-h", "/var"})
    print(result.stdout)

- `read` is for programs that change nothing. It also runs in a plan.
- `run` is for programs that change something. A plan lists it without running it.

For pipes, redirections and globs, use a shell:

    local ops = require "ops"
    machine.read(ops.shell "ps aux | grep '[m]ysqld'")

A program that exits with a code other than 0 raises an error with its output. List other codes that are no failure in `accept`:

    local found = machine.read({"grep", "-q", "ready", "/var/log/app.log"}, {accept = {0, 1}})
    if found.exit_code == 0 then print("ready") end

`read` and `run` work with the same options on this machine, on an ssh host and in a container.
)";

constexpr const char* kDurations = R"(A duration is text with units or a number of seconds.

    "30s"   "1m30s"   "250ms"   "2d"   "0.5s"   30   0.5

- Units: `d`, `h`, `m`, `s`, `ms`, `us`, `ns`, largest first.
- Text without a unit ("90") is refused: write 90 or "90s".
- A result holds durations as seconds, a number.

`timeout` is the time until a call fails with an error. `grace` is the time that a program gets to exit by itself before it is killed. `every` is the pause between two polls.
)";

constexpr const char* kSizes = R"(A size is text with a unit or a number of bytes.

    "70GiB"   "1.5MB"   "512B"   1048576

- Binary units: `KiB`, `MiB`, `GiB`, `TiB` (1024 each). Decimal ones: `kB`, `MB`, `GB`, `TB` (1000 each).
- A result holds sizes as bytes, a number.
)";

constexpr const char* kIntegers =
    R"(Lua numbers hold every integer up to 2^53 exactly. Beyond that opshost returns an `ops.int64`, which prints all digits and can be compared and concatenated. As the key of a table use `tostring(value)`.

Identifiers that may exceed 2^53 (a transaction id, a resource version) are strings.

Strings are bytes: NUL bytes and text that is not UTF-8 are kept unchanged.
)";

constexpr const char* kDocuments =
    R"(JSON and YAML become tables, and tables become JSON and YAML.

    local data = require "data"
    local document = data.from_yaml("image: web:1\nports: [80]\n")
    document.ports[2] = 443
    print(data.to_json(document))

- A null is read and written as `ops.null`, because a nil would be lost.
- Integers beyond 2^53 are `ops.int64`; strings are kept byte for byte.
- A broken or malicious document raises `data.syntax`, `data.duplicate_key`, `data.number` or `data.limit`, with line and column.

A YAML file that people maintain can be edited in place: comments, order and quotes are kept.

    local text = "# the web\nimage: web:1  # pinned\n"
    local yaml = data.edit_yaml(text)
    yaml:set("image", "web:2")
    print(yaml:text())

`data.edit_json`, `data.edit_xml`, `data.edit_ini`, `data.edit_properties` (Java) and `data.edit_assignments` (shell texts such as /etc/default/cron) do the same for their formats.

To edit a file, use `edit` of `local`, an ssh host or a container with such a function. A plan shows the diff.
)";

constexpr const char* kInventory =
    R"(An inventory lists the hosts of a site and how to reach them. It is a YAML or INI file in Ansible's format.

    [db]
    db[1-3] user=admin password=env:DB_LOGIN
    [web]
    web1 address=10.0.0.9 via=gw
    [jump]
    gw

`port`, `key` and `known_hosts` say more about the login; `opshost help ops.inventory` has all variables.

Give the file with `--inventory FILE`, and select hosts with `--limit 'db*,!db3,@web'`: names, patterns, ranges and groups (`@`). `!` excludes hosts, `&` keeps only hosts that match both. The journal of a procedure records the hosts, so a resume uses the same ones:

    local ops, ssh = require "ops", require "ssh"
    for _, host in ipairs(ops.inventory.hosts()) do print(ssh.connect(host)) end

Every `connect` accepts such a host. Write a password as a reference: `env:NAME`, `file:PATH`, `command:PROGRAM` or `input`.

The files in `group_vars/` and `host_vars/` beside it are read, too. Only Ansible can read vaults and fill in templates (`{{ ... }}`). In a setting for the login, they are an error for the hosts that use it.

Any other variable keeps its template as text, and a change that contains this template is refused. To send it as it is, mark the value `!unsafe` in YAML, or pass it through `ops.inventory.raw`. Go templates such as `{{.Name}}` need no mark.
)";

constexpr const char* kSecrets =
    R"(A secret is a value that scripts can pass on, but not read.

    local ops = require "ops"
    local password = ops.secret.env("DB_PASSWORD")
    local other = ops.secret.file("/etc/site/token")

- Sources: `ops.secret.env`, `.file` (mode 0600 or less, owned by you or root), `.command`, `.input` (typed at the terminal, hidden).
- Only bindings can read it: `mysql.connect({ host = "db1", password = password })`. They also take it as the content of a file, as `stdin`, in `env`, as a value of an SQL statement (also of `CHANGE MASTER` and `IDENTIFIED BY`), and as the URL, a header, the body or a part of the `json` of a request. It cannot be a word of a command, which other users of the machine can see.
- `ops.secret.format("password=%s\n", password)` builds a text that stays secret. `tostring` and `string.format` give a placeholder, and a change that contains one is refused.
- Output, logs, errors, plans and the journal show `***` instead. This applies to secrets from 6 characters on, also as base64 or escaped for a URL, JSON, XML or HTML.
- Text that looks like a secret is hidden, too: `IDENTIFIED BY '...'`, `name:...@host` in an address, `mysql -p...`, `curl -u name:...`, `Authorization: Bearer ...`, and `DB_PASSWORD=...`, `password = "..."` or `"password": "..."` with a secret's name. Other forms, such as `password: ...` in YAML, are hidden only if the value came from `ops.secret`.
- The journal stores no secrets. A fact, a parameter or an answer that contains one is refused; a step's value or a run's result with one is not kept. Keep a reference instead (`env:NAME`, `file:PATH`, `command:PROGRAM`) and read the secret when it is needed: `ops.secret.from(reference)`. For a file with secrets, keep the path of its backup.
- Of a file that `edit` changes, the journal has the changed lines. It has only their number if the file's path or the lines around a change speak of credentials, if others may not read the file, if it is a Secret of Kubernetes, or if its text is long. A line that looks like a secret becomes `***`. No rule knows every password: `sensitive = true` keeps nothing of the change, nor the output of a command that failed.
- An unfinished line of output is held back until its end, or until the script waits for something. Its last characters are held back longer if they may be the start of a secret.
)";

constexpr const char* kErrors = R"(A failed call raises an error; it never returns one. An error is an object:

- `err.code`: compare this, never the message. `opshost help error CODE` explains it.
- `err.message`: what was observed and what to do.
- `err.target` and `err.op`: the target (a host, an engine, a path) and the operation.
- `err.retryable`: a retry of the same call may succeed.
- `err.maybe_applied`: the reply to a change was lost, so the change may have been made. It is never retried silently.
- `err.detail`: a table with the details of this code.
- `err.cause`: the error that caused this one, or nil.

`tostring(err)` gives the error as one line. "It does not exist" is a result (nil, false or an empty list); "the server did not answer" is an error.

To continue after an expected error, list its codes in `ops.try`; `"local.*"` means all codes of a module. `pcall` works, too. Neither of them catches a stop: Ctrl-C, an outer deadline, or the cancellation of a group.

# Retryable errors

`ops.retry` repeats a call whose error has `retryable`; with `maybe_applied` only if it is told that the call is repeatable. Each error decides by what was seen. These are retryable:

- No connection: `docker.unreachable`, `http.unreachable`, `k8s.unreachable`, `mysql.unreachable`, `ssh.unreachable`, `zk.unreachable`.
- A lost connection: `docker.connection_lost`, `http.connection_lost`, `k8s.connection_lost`, `zk.connection_lost`. `mysql.lost` and `ssh.lost` unless a change or a command was under way.
- A busy server: `mysql.too_many_connections`, `mysql.lock_timeout`, `mysql.deadlock`, `zk.read_only`, `zk.lock_busy`, `docker.incomplete`.
- The statuses 429 and 503 of a web server (`http.status`), 429, 503 and 504 of Kubernetes, and 503 of Docker.
- This machine is short of memory, descriptors or threads: `local.system` with such a cause, `host.thread_limit`.

A call that has reached its timeout, a failed command and a refused login are not retryable.
)";

constexpr const char* kFanOut =
    R"(`ops.each` calls a function for every item of a list, several at the same time, and waits for all of them.

    local ops = require "ops"
    ops.each({"db1", "db2", "db3"}, {parallel = 2}, function(name)
      print(name)
    end)

- `parallel` is the number of items that run at the same time.
- The results are a list in the order of the items, with the fields `item`, `ok`, `value`, `error` and `skipped`. `results.failed` and `results.succeeded` list the failed and the successful ones; `results["db2"]` is the result of that item.
- After the first error no new item starts, waits and reads are cancelled, and changes in flight end. Then `ops.each` raises one error that names every item. With `on_error = "collect"` it continues and stores the errors in the results; `ssh.hosts` does the same for reads.
- Check the results for stored errors: read `ok`, `error` or `value` of the item, or `.failed` or `.succeeded` of the results. Printing them (`print`, `ops.print`, `tostring`) does not count. A script that returns without this check ends with the exit code of the failure, and the failed items are listed on stderr.

`ops.group` does the same for different functions. A group ends when all its functions have ended, so nothing continues in the background.

Calls in an item's function look like ordinary blocking calls; while one waits, the other items continue. Only Lua code without such calls blocks them.
)";

constexpr const char* kDeadlines =
    R"(Nothing waits forever. Every operation has its own `timeout`; `opshost help NAME` shows the default.

    local ops = require "ops"
    ops.deadline("2m", function()
      -- all calls in here together may take two minutes
    end)

- A deadline can shorten the timeouts inside it, but not extend them.
- The error names the deadline, the call that was waiting, and the last observed state.
- The time that a person needs to answer a question does not count.
- Ctrl-C: no new step starts, reads and waits end at once, changes in flight get up to 10 s to finish, and clean-ups run. A second Ctrl-C stops at once.
)";

constexpr const char* kOutput =
    R"(The prompt, `eval` and `ops.print` show values in three ways. It depends on who reads them.

At a terminal, for a person:

- A list of records is a table, the most telling fields first. It fits the width: long cells are shortened with `…`, and fields without room are named below it. `ops.print(list, {columns = {"name", "image"}})` shows the fields that you name.
- The result of a command is its output, then its exit code if that is not 0, and its time from one second on. Lines of logs are lines. Rows of a database are a table, or one line for each column if that is too wide.
- Sizes, durations and times have their units. Times are local, with the difference to UTC: `2026-03-01 13:02:11+08`.
- Items of a fan-out with the same outcome share it; failures are last.
- The prompt and `eval` also read streams to their end (`container:logs()`) and ask a handle for its state. Of what is much longer than the window they show the beginning, and say how much is missing; `ops.print(VALUE)` shows all.
- Control characters that a server sent are escaped: `\x1b`. `NO_COLOR` switches colours off.

In a pipe or a file the format is simpler and does not change, so programs can read it: whole cells, no colours.

With `--json`, as data: one line of JSON for each value.
)";

constexpr const char* kPlan =
    R"(`opshost plan FILE` runs the script on the real systems. It makes the reads, and lists the changes without making them.

On a terminal the plan is a page to sign: the questions with the answers taken, the changes in words, what only the run will know, and what cannot be undone. A question mark behind a number marks a change that the run may leave out or make with other values. `--details` shows every call with its arguments and its line in the script, as it does in a pipe; `--page` shows the page there.

    opshost plan --save plan.json restart.lua
    opshost run --as-planned plan.json restart.lua

The run stops before the first change that is not in the saved plan: another change, other arguments, another place, one more, or another order. Values that only the run knows fit everything; `--save` lists them. A resume is held to the same plan; `opshost resume RUN --as-planned FILE` gives the run a new one.

- Each change is listed with its target, in the order of a run. Hosts that a run handles at the same time are listed one after the other. Two plans of the same state have the same lines.
- The result of a planned change is unknown. The script may pass it on and print it. If it compares or counts the result, the plan of this part ends there, listed as "unknown from here, because ...".
- Two uses of an unknown cannot be detected: as the key of a table it finds nothing, and as the limit of `for i = 1, limit` it raises an ordinary error.
- The changes of a clean-up are listed at the end of its group.
- A plan is exact if the run cannot differ from it. The last line says whether it is.

A planned change may alter what the script reads after it. A typed change (of a file, a container, a node) can alter its subject and everything inside it; a command, an SQL statement or a request can alter anything. The plan continues with the current state and marks such reads:

    stop:
      1. local.run({"systemctl", "stop", "web"})  (restart.lua:8)
    start: already done ("running"); checked again after change 1
      2. local.run({"systemctl", "start", "web"}), unless already done by then  (restart.lua:12)

- A step that is already done is planned anyway if an earlier change may alter its state: a restart is a stop and a start.
- A guard, a precondition or a `done` is shown with its current result, and with the change after which the run checks it again. If it fails now, it ends the plan only if no planned change can alter its result.
- "as read before change 1" marks a read that the script, or the `run` of a step, uses.

- Exit code 0: nothing to change. 10: there are changes or unknowns.

`opshost help NAME` shows for every function whether it only reads, changes something, or makes a change that cannot be undone.
)";

constexpr const char* kGlobals =
    R"(Globals are strict: reading or writing an undeclared global raises an error with its name. So a misspelt name is found, and two files never share a variable by accident.

- Declare your own variables and functions with `local`.
- Modules come from `require`; they are read-only: `local ops = require "ops"`.
- A file returns what other files may use.

`opshost check FILE` finds unknown globals, and misspelt functions and options of modules, without running the file. Misspelt methods of `ctx` are found only when they run.
)";

constexpr const char* kProcedures =
    R"(A procedure is a file that returns `procedure.define{...}`. It can be planned, interrupted at any point, and resumed.

    local procedure = require "ops.procedure"
    local machine = require "local"
    local param = procedure.param

    return procedure.define {
      summary = "Turn maintenance mode on", api = 1,
      params = { file = param.string { default = "/tmp/mode", doc = "the file that marks the mode" } },
      uses = { ["local"] = "change" },
      run = function(ctx, p)
        ctx:step("mode on", {
          done = function() return machine.exists(p.file) ~= nil end,
          run = function() machine.write_file(p.file, "maintenance\n") end,
        })
      end,
    }

    opshost run mode.lua --file /tmp/mode

- `uses` lists the modules it calls and the strongest effect it may have with each: "observe", "change" or "destroy". Modules that touch nothing (`ops` and its parts, `data`) need no entry.
- `opshost plan FILE` lists its changes; `describe` shows its parameters and steps. `preflight` checks the disk space for the journal, and for every host the connection, host key, credentials and clock.
- `opshost new NAME` writes a short procedure that runs as it is. `opshost help ops.ensure` lists the ready steps for files, users, packages and services, which have their own undo.
- `opshost runs` lists the runs; `--procedure`, `--host`, `--state` and `--since` select some. `show RUN` shows one step by step, `report RUN` writes it as one HTML file, for those who were not there. `runs --prune 90d` deletes finished ones that are older; the latest of a procedure on a host stays, because `ctx:last` may ask for it.
- After an interruption or a failure, `opshost resume RUN` continues the run, `resume RUN --rollback` undoes it, `cleanup RUN` runs only its owed clean-ups, and `abandon RUN --reason TEXT` gives it up. RUN is its id, the first or last part of the id, or "last".

A resume uses the run's own script folders, working directory and hosts, from any directory. It refuses if a file of yours has changed (`--edited` allows that) or is missing; built-in libraries may be newer.

A resume runs the procedure again from the start. It takes recorded values from the journal and reads everything else again:

- `ctx:fact(name, fn)` reads a value once and records it. Values that decide which steps follow must be facts.
- `ctx:step(name, {done, run, verify, undo, ...})` makes changes. Changes outside of a step are refused. `done` checks whether the goal is reached: before `run`, and after it until it is. Each function gets `s`, with `s.attempt`, `s.in_doubt` and `s.began`.
- `ctx:require` is a precondition, checked once. `ctx:guard(name, fn, body)` is checked before every change in its body.
- `ctx:cleanup(name, fn)` runs `fn` at the end of its group, also after a failure. Until it has run, the run owes it. Its changes must be repeatable. Register it before the step whose effect it reverts: a resume checks the steps after the registration again, and takes earlier ones as done.
- `undo` of a step reverts its change in a rollback: `opshost help rollback`.
- `ctx:group`, `ctx:each`, `ctx:rolling` and `ctx:call` add their name to the path of the steps inside. A path must be the same in every resume.
- `ctx:confirm`, `choose`, `input` and `manual` ask a person. Answers can come from `--answers FILE`; `--yes` answers `confirm`. A resume asks a question again, unless a later step of its group is done. The text typed for `input` is kept.

A resume first checks the goal of an unfinished step: `done`, and also `verify` if `run` had returned. So give a step that must not run twice a `done`. If the goal is reached, the step is finished. Otherwise the step runs again if it sent no change, or only repeatable ones. In all other cases it asks you, and shows each change with its state; `--in-doubt=retry|skip|stop` answers in advance. A clean-up that ran after a failure may have undone steps that were done. A resume checks their goals, too; `--reopened=retry|skip|stop` answers for those whose goal does not tell.

`ctx:try` records its outcome, so a resume takes the same branch, and a step that failed in it does not run again. If that step sent changes and a clean-up ran since, the resume asks whether to send them again. It also asks about reopened steps of the `try` that it cannot reach, such as those behind a failure that the script ignored. `--in-try=retry|skip|stop` answers in advance.

So give every step a `done`. Set `repeatable = true` if sending a change twice ends in the same state: on a step, or on a single command, statement, request or `edit`. These are not repeatable by default.

Only one run at a time can use a host (`param.host`). An unfinished run, or one that owes a clean-up, blocks the next run on that host; the error says how to resolve this. If a procedure uses ssh, the names of its hosts are looked up before it starts, because a run keeps its hosts and could never finish with a misspelt name.
)";

constexpr const char* kRollback =
    R"(A rollback calls the `undo` of each step that sent a change, from the last step to the first.

- `opshost plan --rollback RUN` lists what it would send. `opshost resume RUN --rollback` sends it; `run --on-failure rollback` does so after a failure.
- For a run that succeeded it first shows the name and the age, and asks at a terminal. `--yes` answers.
- After an `undo` it waits until the step's `done` is false. With `verify_undo` it waits until that is true instead.
- An `undo` holds the ZooKeeper locks that its step held. A lock is taken once for all the steps under it. Deadlines around the step start again for each `undo`.
- A guard protects an `undo` only if it says so: `ctx:guard(name, fn, body, { in_rollback = true })`. Most guards describe the way forward, and would stop the way back.
- Changes of steps without `undo` remain. The last line lists them, and so does `changes_remain` of `--json`.

To find the `undo` functions, a rollback runs the procedure with the journal's values and sends nothing. It passes over checks and steps that the journal does not have. If it does not reach a step that sent a change, it refuses before the first `undo`, and the run stays open.
)";

constexpr const char* kOverrides =
    R"(A file in a script folder replaces the built-in script with the same path. Script folders are those of `--scripts` and `OPSHOST_SCRIPTS`, and the folder of the script that you run.

- `opshost scripts export FOLDER NAME` writes a copy to edit; `opshost scripts diff` shows your changes.
- A copy can load the module that it replaces: in `ark/guards.lua`, `require "ark.guards"` gives the built-in one.
- A module that has moved keeps its old name, for `require` and for copies. Copies under both names are refused.
- A file that looks like a copy but has a wrong name or place is reported, with the name that it needs.

Files of settings, such as `ark/site.lua`, are merged over the built-in ones. So they need only what differs, and an old copy gets new settings. A list is replaced as a whole. An unknown setting gives a warning.

A file with more than half of the top-level settings counts as a full copy. Entries that it lacks in a table with keys of your choice, such as `held_back`, stay removed.
)";

std::string sandbox_text() {
  std::string text =
      "Scripts are trusted code. But functions that would bypass plans and the journal, or could not be "
      "stopped, are missing:\n\n";
  for (const RemovedName& name : removed_names()) {
    text += "- `" + std::string(name.name) + "`: use " + std::string(name.instead) + "\n";
  }
  return text +
         "\nOf `debug` only `traceback` is available. `--unsafe-lua` restores all of them; the journal records it. "
         "This is no security boundary: run only scripts you trust. Files that everybody may write to are refused.\n"
         "\nThe JIT compiler is off, because compiled loops ignore Ctrl-C and deadlines; `--jit` turns it on.\n";
}

std::string exit_code_text() {
  std::string text = "Exit codes are the same for all commands and stable, so that scripts can rely on them:\n\n";
  for (const ExitCodeInfo& info : kExitCodes) {
    text += "- " + std::to_string(static_cast<int>(info.code)) + ": " + sentence(info.meaning);
    if (!info.advice.empty()) text += ' ' + sentence(info.advice);
    text += '\n';
  }
  return text +
         "\nThe first unhandled error's cause decides (3, 4, 5 or 124), else the code is 2. If several hosts failed "
         "for different reasons, it is 2. An interruption has priority.\n"
         "\nIf hosts of a fan-out failed and the script returned without checking that, it ends as if the error "
         "had been raised: `opshost help fan-out`.\n";
}

}  // namespace

std::span<const Topic> builtin_topics() {
  static const std::array topics{
      Topic{"bundles", "taking a site to a machine that has nothing", kBundles},
      Topic{"commands", "running programs on this machine, hosts and in containers", kCommands},
      Topic{"deadlines", "timeouts, deadlines and Ctrl-C", kDeadlines},
      Topic{"documents", "JSON and YAML", kDocuments},
      Topic{"durations", "\"30s\", \"1m30s\", or seconds", kDurations},
      Topic{"errors", "the fields of an error, and how to continue after one", kErrors},
      Topic{"exit-codes", "the meaning of opshost's exit codes", exit_code_text()},
      Topic{"fan-out", "working on many hosts at the same time", kFanOut},
      Topic{"fleets", "one procedure on thousands of hosts, from pods of a cluster", kFleets},
      Topic{"globals", "why globals must be declared", kGlobals},
      Topic{"integers", "big numbers and byte strings", kIntegers},
      Topic{"inventory", "the hosts of a site, and how to reach them", kInventory},
      Topic{"journal-copy", "a second journal on another machine, to resume from", kJournalCopy},
      Topic{"one-liners", "frequent tasks: disk space, lag, logs, files", kOneLiners},
      Topic{"output", "how values are shown at a terminal, in a pipe and as JSON", kOutput},
      Topic{"overrides", "changing the settings and scripts of a built-in library", kOverrides},
      Topic{"plan", "listing changes without making them", kPlan},
      Topic{"prompt", "typing Lua and seeing what it gives: opshost repl", std::string(prompt_text())},
      Topic{"procedures", "runbooks that can be planned, resumed and rolled back", kProcedures},
      Topic{"rollback", "undoing a run: locks, guards, and what remains", kRollback},
      Topic{"runs", "watching a run, repairing a failed step, events for programs", kRuns},
      Topic{"sandbox", "the parts of Lua that are missing, and their replacements", sandbox_text()},
      Topic{"secrets", "passwords, tokens, keys", kSecrets},
      Topic{"sizes", "\"70GiB\", \"1.5MB\", or bytes", kSizes},
  };
  return topics;
}

}  // namespace opshost::docs
