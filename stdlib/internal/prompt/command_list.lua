-- The short commands of the prompt, for their dispatch, completion and help.

---@class prompt.Command
---@field name string
---@field usage string its arguments
---@field doc string
---@field file string? below prompt/; nil: host/cli/repl runs it
---@field options table<string, string|true|nil>? by flag: the name of its value, or true
---@field takes_hosts boolean? its first argument

---@type prompt.Command[]
return {
  { name = ":triage", usage = "[HOSTS]", doc = "check the site; show each problem and the next command",
    file = "commands/triage", options = { ["--only"] = "CHECKS", ["--sudo"] = true, ["--context"] = "NAMES",
      ["--verbose"] = true }, takes_hosts = true },
  { name = ":sql", usage = "HOSTS [STATEMENT]", doc = "run SQL; without a statement, start the SQL mode",
    file = "commands/sql", options = { ["-n"] = "ROWS", ["-t"] = "TIMEOUT", ["-u"] = "root", ["--diff"] = true },
    takes_hosts = true },
  { name = ":sh", usage = "HOSTS [LINE]", doc = "run a shell line; without one, open a shell",
    file = "commands/sh", options = { ["-u"] = "USER", ["-t"] = "TIMEOUT", ["--diff"] = true }, takes_hosts = true },
  { name = ":sh!", usage = "HOSTS [LINE]", doc = "the same, and each line counts as a change",
    file = "commands/sh", options = { ["-u"] = "USER", ["-t"] = "TIMEOUT" }, takes_hosts = true },
  { name = ":logs", usage = "HOSTS NAME...", doc = "logs of units, containers, files, pods; -f follows",
    file = "commands/logs", options = { ["-f"] = true, ["-c"] = true, ["-n"] = "LINES", ["-u"] = "USER",
      ["--since"] = "DURATION", ["--grep"] = "TEXT", ["--namespace"] = "NAME", ["--container"] = "NAME" },
    takes_hosts = true },
  { name = ":ssh", usage = "HOST", doc = "the same as :sh HOST", file = "commands/sh", options = { ["-u"] = "USER" },
    takes_hosts = true },
  { name = ":watch", usage = "[INTERVAL] LINE", doc = "repeat a line that reads, and mark changes",
    file = "commands/watch" },
  { name = ":note", usage = "TEXT", doc = "add a note, and record this session", file = "commands/note" },
  { name = ":report", usage = "[FILE]", doc = "write the report of the incident, as .html or .md",
    file = "commands/report" },
  { name = ":save", usage = "[--changes] FILE", doc = "write this session, or only its repair, as a script" },
  { name = ":help", usage = "[NAME]", doc = "the same as help" },
  { name = ":quit", usage = "", doc = "the same as Ctrl-D" },
}
