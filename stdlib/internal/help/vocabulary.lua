-- One name for each idea. The search in help follows these synonyms, and `types --lint` refuses them in declarations.
--
-- An entry is { word, what to use instead, where the word is banned }. `match`: also as the "first" or "any" part of a
-- name. `beside`: only next to one of these fields or choices. `module`: only there.
local INPUT, FIELD = "parameter option", "option answer detail"
local NAMED = FIELD .. " parameter function"
local COMMAND_OPTIONS = { "cwd", "env", "as_user", "max_output", "on_line", "accept" }
local EFFECTS = { "observe", "change", "destroy" }

return {
  { "read_timeout", "`timeout`", INPUT },
  { "write_timeout", "`timeout`", INPUT },
  { "deadline", "`timeout`; a block's is ops.deadline", INPUT },
  { "interval", "`every`", INPUT },
  { "poll", "`every` for a pause, `wait_<state>` for a wait", INPUT .. " function", match = "first" },
  { "wait_for", "`wait_<state>`", "function", match = "first" },
  { "rollout_status", "`wait_<state>`", "function" },
  { "exec", "`read` or `run` for a process, `execute` for SQL", "function" },
  { "sh", "ops.shell in place of the arguments", NAMED },
  { "callback", "`on_line`, or what the function is for", INPUT },
  { "idempotent", "`repeatable`", NAMED },
  { "fetchall", "`rows`, a stream, or `query`", "function" },
  { "fetch_all", "`rows`, a stream, or `query`", "function" },
  { "check", "`accept`", INPUT, beside = COMMAND_OPTIONS },
  { "check", "`done`, or `verify` for what is more", INPUT, beside = { "run", "undo", "verify", "done" } },
  { "warn", "`accept`", INPUT, beside = COMMAND_OPTIONS },
  { "exited", "`exit_code`", FIELD },
  { "workdir", "`cwd`", NAMED },
  { "tty", "`pty`", INPUT, beside = { "on_line" } },
  { "mtime", "`modified`", FIELD, beside = { "mode" } },
  { "sudo", "`as_user`", NAMED },
  { "gateway", "`via`", INPUT },
  { "jump", "`via`", INPUT, match = "first" },
  { "forks", "`parallel`", INPUT },
  { "limit", "`parallel`, `serial` or `max_fail`", INPUT, beside = { "parallel", "serial", "max_fail", "on_error" } },
  { "assert", "`require` for a precondition, `guard` for an invariant", "function" },
  { "defer", "`cleanup`", NAMED },
  { "finally", "`cleanup`", NAMED },
  { "prompt", "`confirm`, `choose`, `input` or `manual`", "function" },
  { "observed", "`seen`", FIELD },
  { "last", "`seen`", "detail" },
  { "get_or_nil", "`find_*`", "function", match = "first" },
  { "remove", "`delete`", "function option", match = "first" },
  { "rm", "`delete`", "function option", match = "first" },
  { "group", "ssh.hosts", "function", module = "ssh" },
  { "master", "`primary`", NAMED .. " choice code", match = "any" },
  { "slave", "`replica`, or `backup` where the pair says so", NAMED .. " choice code", match = "any" },
  { "read", "`observe`", "choice", beside = EFFECTS },
  { "write", "`change`", "choice", beside = EFFECTS },
}
