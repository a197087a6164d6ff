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
    name = "new", after = "preflight", summary = "write a procedure to begin with, which runs as it is",
    arguments = "NAME", required_arguments = 1,
  },
  {
    name = "test", after = "check", summary = "test procedures without servers, also with a crash at every point",
    arguments = "[FILE...]",
    options = {
      { name = "--filter", value = "TEXT", doc = "only the tests with TEXT in their file or name" },
      { name = "--point", value = "NUMBER", doc = "only this point of the crash tests" },
      { name = "--scripts", shared = true },
      { name = "--verbose", doc = "show the output of runs, every failed point and inferred answers" },
      { name = "--tap", doc = "write the results as TAP" },
      { name = "--junit", value = "FILE", doc = "also write them to FILE as JUnit XML" },
      { name = "--coverage", value = "FILE", doc = "write the line coverage to FILE as LCOV" },
      { name = "--timeout", value = "DURATION", doc = "real time for one test or crash point (5m)" },
      { name = "--real", doc = "let the test files themselves call bindings; site:run stays mocked" },
    },
  },
}
