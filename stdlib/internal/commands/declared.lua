-- The commands that are written in Lua. The command line, --help, Tab completion and the man page are made from this
-- list. It is plain data, and is read without any library.
--
-- NAME.lua beside this file returns the command's function. That gets the arguments and the options, and returns the
-- exit code. An error with a code "usage.*" is shown with a pointer to --help.

---@class CommandOption
---@field name string "--as-user"; the command gets it as `as_user`
---@field value? string "FILE"; nil: a flag
---@field doc? string nil: help and completion leave it out
---@field repeated? boolean the command gets the list of all values, not the last one
---@field shared? boolean --json, or an option of `run` that sets up the runtime, such as --scripts

---@class CommandDeclaration
---@field name string
---@field after string the command before it in lists
---@field summary string
---@field arguments? string for the usage line
---@field required_arguments? integer
---@field arguments_are_the_scripts? boolean all words from the first argument on are arguments, also options
---@field options? CommandOption[]

---@type CommandDeclaration[]
return {
  {
    name = "runs", after = "abandon", summary = "list the runs, latest first; --prune: delete old ones",
    options = {
      { name = "--procedure", value = "NAME", doc = "of this procedure: ark.maintenance.stop, 'ark.*', restart.lua" },
      { name = "--host", value = "NAME", doc = "that changed or targeted this host: web1, 'web*', 10.0.0.7" },
      { name = "--state", value = "STATE", doc = "in this state: done, failed, unfinished" },
      { name = "--since", value = "TIME", doc = "started after TIME: 2h, 7d, 2026-03-01, '2026-03-01 05:00' (UTC)" },
      { name = "--before", value = "TIME", doc = "started before TIME" },
      { name = "--all", doc = "at a terminal: all runs, not only the latest 20" },
      { name = "--json", doc = "as JSON" },
      { name = "--prune", value = "TIME", doc = "delete finished runs that ended before TIME: 90d, 2026-03-01" },
      { name = "--plan", doc = "with --prune: show what it would delete, and delete nothing" },
      { name = "--containers", doc = "with --prune: also delete the old containers that these runs kept" },
      { name = "--leave-behind", doc = "with --prune: delete a run even if its backups cannot be deleted" },
      { name = "--yes", doc = "with --prune: do not ask" },
    },
  },
  {
    name = "show", after = "runs", summary = "show a run step by step, or the file of a saved plan",
    arguments = "RUN", required_arguments = 1, options = { { name = "--json", doc = "every record, as JSON" },
      { name = "--markdown", doc = "write a saved plan as Markdown, for a merge request" } },
  },
  {
    name = "report", after = "show", summary = "write what a run did as one HTML file; - for stdout",
    arguments = "RUN [FILE]", required_arguments = 1,
  },
  {
    name = "incident", after = "report", summary = "list incidents; write the report of one as Markdown or HTML",
    arguments = "[NAME [FILE]]", options = { { name = "--note", value = "TEXT", doc = "add a note instead" } },
  },
  {
    name = "watch", after = "show", summary = "follow a run from another terminal until it ends",
    arguments = "RUN", required_arguments = 1,
  },
  {
    name = "pause", after = "watch", summary = "end a run after its current step or batch; resume continues it",
    arguments = "RUN", required_arguments = 1,
  },
  {
    -- It has no triage.lua: host/cli/parser.cpp passes it to `run triage.site`.
    name = "triage", after = "preflight", summary = "check a site; show each problem and the next command",
    arguments = "[HOSTS]",
    options = {
      { name = "--only", value = "CHECKS", doc = "only these areas or checks, such as host,mysql.locks" },
      { name = "--context", value = "NAMES", doc = "also check these contexts of the kubeconfig" },
      { name = "--inventory", shared = true }, { name = "--limit", shared = true },
      { name = "--sudo", doc = "read as root on all hosts; ssh_as_user and ansible_become apply without it" },
      { name = "--sudo-user", shared = true }, { name = "--vault-password-file", shared = true },
      { name = "--verbose", doc = "show all notes and changes" },
      { name = "--json", doc = "the result as one JSON object" },
      { name = "--log", shared = true },
      { name = "--incident", value = "NAME", doc = "add this, with its output, to the record of an incident" },
      { name = "--record", value = "FILE", doc = "save all calls and their answers, for `opshost test`" },
      { name = "--record-hide", value = "PATTERN", doc = "keep matches of a Lua pattern out of that file" },
      { name = "--scripts", shared = true }, { name = "--project", shared = true },
    },
  },
  {
    name = "inventory", after = "repl", summary = "show how each host would be reached, and which file says so",
    arguments = "[HOSTS]",
    options = {
      { name = "--vars", doc = "also show the variables, with secrets masked" }, { name = "--json", doc = "as JSON" },
      { name = "--inventory", shared = true }, { name = "--limit", shared = true },
      { name = "--vault-password-file", shared = true }, { name = "--project", shared = true },
      { name = "--sudo", shared = true }, { name = "--sudo-user", shared = true },
    },
  },
  {
    name = "check", after = "repl", summary = "find errors in scripts, directories and site.lua",
    arguments = "SCRIPT...", required_arguments = 1,
    options = {
      { name = "--memory", shared = true }, { name = "--scripts", shared = true }, { name = "--log", shared = true },
      { name = "--verbose", shared = true }, { name = "--observe-only", shared = true },
      { name = "--jit", shared = true }, { name = "--unsafe-lua", shared = true },
      { name = "--inventory", shared = true }, { name = "--limit", shared = true },
      { name = "--project", shared = true },
    },
  },
  {
    name = "help", after = "check", summary = "how to write a procedure; modules, functions, errors, topics",
    arguments = "[NAME...]", options = { { name = "--scripts", shared = true }, { name = "--project", shared = true } },
  },
  {
    name = "types", after = "help", summary = "write editor stubs and a luacheck standard into a script project",
    arguments = "[FOLDER]",
    options = {
      { name = "--reference", doc = "write the Markdown reference instead" },
      { name = "--lint", doc = "write nothing; check the names of every declaration" },
    },
  },
  {
    name = "scripts", after = "types",
    summary = "list procedures, their settings and runbooks; export, compare or migrate a site's copies",
    arguments = "[list | settings LIBRARY | runbook NAME | export FOLDER [NAME...] | diff [NAME...] | migrate FOLDER"
      .. " | merged NAME...]",
    options = {
      { name = "--scripts", shared = true, repeated = true }, { name = "--project", shared = true },
      { name = "--all", doc = "list the built-in modules too" },
      { name = "--json", shared = true, doc = "as JSON; the list has all modules" },
      { name = "--markdown", doc = "the runbook as Markdown" },
    },
  },
  {
    name = "bundle", after = "scripts", summary = "pack a site's scripts and opshost for another machine",
    arguments = "FOLDER [FILE]", required_arguments = 1,
    options = {
      { name = "--inventory", value = "FILE", repeated = true, doc = "include this inventory, without its secrets" },
      { name = "--variables", value = "NAMES", repeated = true, doc = "non-secret variables to include: a,b,c" },
      { name = "--with", value = "FILE", repeated = true, doc = "include this file of the site, unchanged" },
      { name = "--scripts", value = "FOLDER", repeated = true, doc = "also include these script libraries" },
      { name = "--project", shared = true },
      { name = "--program", value = "FILE", doc = "the opshost executable to pack; default: this one" },
    },
  },
  {
    name = "new", after = "preflight", summary = "create a working starter procedure or library, and its test",
    arguments = "NAME", required_arguments = 1,
    options = {
      { name = "--example", value = "NAME",
        doc = "copy patch, canary, compose, kubernetes, certificate, password or schema" },
      { name = "--from", value = "FILE", doc = "turn this Markdown runbook into manual tasks" },
      { name = "--library", doc = "a library: the directory NAME with settings, a procedure and a doctor" },
    },
  },
  {
    name = "test", after = "check", summary = "test procedures without servers, also with a crash at every point",
    arguments = "[FILE...]",
    options = {
      { name = "--filter", value = "TEXT", doc = "only the tests with TEXT in their file or name" },
      { name = "--point", value = "NUMBER", doc = "only this point of the crash tests and failure tests" },
      { name = "--scripts", shared = true }, { name = "--project", shared = true },
      { name = "--verbose", doc = "show the output of runs, every failed point and inferred answers" },
      { name = "--tap", doc = "write the results as TAP" },
      { name = "--junit", value = "FILE", doc = "also write them to FILE as JUnit XML" },
      { name = "--coverage", value = "FILE", doc = "write the line coverage to FILE as LCOV" },
      { name = "--timeout", value = "DURATION", doc = "real time for one test or one of its points (5m)" },
      { name = "--real", doc = "let the test files themselves call bindings; site:run stays mocked" },
    },
  },
}
