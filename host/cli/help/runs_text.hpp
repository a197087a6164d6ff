#pragma once
// The topic "runs": what a person and a program see of a procedure's run. host/cli/progress writes the events.

namespace opshost::docs {

inline constexpr const char* kRuns =
    R"(At a terminal a procedure's run is drawn while it goes on: each step with its time, and what it waits for. A fan-out has a line for each host. If there is not enough room, lines of what is done are left out first and failures last. Messages and output scroll above. At the end come a count for each host, what is owed, and the command to go on with.

    opshost run --no-live FILE                 # a line for each event instead
    opshost run --events events.jsonl FILE     # the events for a program, too

Without a terminal, or with `TERM=dumb`, only warnings and output are shown; `--verbose` adds the steps.

`--on-failure` says what follows when a step fails, and counts instead of the procedure's own `on_failure`: `stop`, `ask`, `rollback` or `repl`. With `repl` a prompt opens at the failed step. It has the variables of the script, its connections are open, and no other step begins meanwhile:

- `retry()` checks the step's goal and runs the step again, if it is not reached. It sends again what the prompt listed as sent.
- `skip()` takes the step as done; `skip(VALUE)` gives it a value for the steps behind it. The journal has who skipped it.
- `abort()`, or Ctrl-D, ends the run for all hosts. `opshost resume` can go on later, also if the process is killed while the prompt is open.

Changes made at this prompt are in the journal, and so is the text of each `!` line; `opshost show` and `opshost report` list them.

`--events FILE` appends a line of JSON for each event to FILE; `-` is stdout. Each line has `event`, `run` (the run's id), `time` (UTC) and, if it has several, `state`. New fields and events may be added.

- `run`: `begun` with `procedure` and `targets`; `resumed` with `mode`: resume, cleanup or rollback. At the end its state as `opshost runs` shows it, with `exit_code`, `error`, `owed` (clean-ups) and `unfinished` (a resume or clean-up is needed).
- `step`: `begun`, `attempt` with `number`, `decided` with `answer` and `by`; then `done`, `already` (nothing to do), `skipped` with `by`, or `failed` with `error`. All have `path`, and `host` if it belongs to one. At the end also `seconds` and `seen`. Clean-ups and undos are steps whose paths begin with "clean-up: " or "undo: ".
- `change`: `begun` with `id`, `step`, `function`, `subject`, `arguments` and `repeatable`; `ended` with `id` and, if it failed, `error`.
- `question`: `answered`, with `path`, `kind`, `text`, `value` and `by`.
- `cleanup`: `registered`, `ran` or `failed`, with `path`. `rollback`: `begun` or `done`. `log`: `path` and `text`.

An `error` has `code`, `message`, `retryable`, `maybe_applied` and, if known, `op`, `target` and `detail`.
)";

}  // namespace opshost::docs
