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
}
