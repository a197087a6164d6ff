-- Declares the methods of `ctx` for questions, manual tasks and generated secrets.
local native = ...

local question = native.internal("operator/questions/question")

---@param module table  ops.procedure, while it is being declared
---@param method fun(declaration: table)  declares a method of `ctx`
return function(module, method)
  module.record("ConfirmOptions", "A yes-or-no question", { { "text", "string", "the question", required = true } })
  module.record("InputOptions", "A question for a value", { { "text", "string", "the question", required = true } })
  module.record("ChooseOptions", "A question with several choices", {
    { "text", "string", "the question", required = true },
    { "choices", "string[]", "the possible answers", required = true },
    { "assume", "string", "the answer that a plan assumes" },
    { "default", "string", "the answer without a terminal or with --yes; a plan assumes it" },
  })
  module.record("ManualOptions", "A task for a person", {
    { "text", "string", "exactly what to do", required = true },
    { "answer", "string", "the text to type when it is done", default = "done" },
    { "recheck", "boolean", "true for a state that later steps rely on, such as a fence: a resume asks whether it still"
      .. " holds, if nothing was done since. Default: true if the task has its own `answer`, or is worded as a fence" },
    { "undo", "string", "exactly what to do in a rollback, which asks for it in the order of the undos" },
    { "done", "function", "checks the result; returns a boolean and the observed state" },
    { "hook", "string", "name of a function that replaces the person: `hooks[...]` of site.lua" },
    { "undo_hook", "string", "the same for the person who does the `undo`" },
    { "args", "any", "the arguments of both hooks" },
    { "host", "string|boolean", "the name of the host that it concerns, for step hooks; false: it has none" },
    { "timeout", "duration", "how long to wait for `done` after the answer", default = "60s" },
    { "every", "duration", "pause between two checks", default = "1s" },
    { "hook_names", "string[]", "as for a step: the names that a computed name can have" },
  })
  module.record("SecretOptions", "A generated password", {
    { "length", "integer", "number of characters, from 8 to 1024", default = 32 },
    { "alphabet", "string", "the characters to choose from; default: letters and digits. Each kind in it (lower case,"
      .. " upper case, digit, other) appears at least once" },
  })

  method { "confirm",
    params = { { "name", "string", "its name" }, { "options", "ConfirmOptions", "the question" } },
    returns = "boolean", returns_doc = "true", raises = { "procedure.refused", "answer.needed" },
    doc = "Ask a person for a confirmation; a no ends the run",
    run = question.confirm }
  method { "choose",
    params = { { "name", "string", "its name" }, { "options", "ChooseOptions", "the question and its choices" } },
    returns = "any", returns_doc = "the choice", raises = { "procedure.refused", "answer.needed" },
    doc = "Ask a person to choose",
    run = question.choose }
  method { "input",
    params = { { "name", "string", "its name" }, { "options", "InputOptions", "the question" } },
    returns = "any", returns_doc = "the typed text", raises = { "procedure.refused", "answer.needed" },
    doc = "Ask a person for a value",
    run = question.input }
  method { "manual",
    params = { { "name", "string", "its name" },
      { "options", "ManualOptions", "the instructions, and how to check the result" } },
    waits = true, raises = { "procedure.refused", "procedure.goal", "answer.needed" },
    doc = "Ask a person to do something, and check the result if `done` is given",
    run = function(name, options) native.internal("ctx/manual")(name, options) end }
  method { "secret",
    params = { { "name", "string", "its name" }, { "options", "SecretOptions?", "its length and characters" } },
    returns = "secret", raises = { "answer.needed", "procedure.refused", "procedure.path_used" },
    doc = "Generate a password once; a resume and a rollback get the same one, and `opshost show` names its file",
    run = function(name, options) return native.internal("ctx/generated_secret").get(name, options) end }
end
