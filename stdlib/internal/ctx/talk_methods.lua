-- Declares the methods of `ctx` that tell the operator something, or end the run with a message.
local native = ...

---@param module table  ops.procedure, while it is being declared
---@param method fun(declaration: table)  declares a method of `ctx`
return function(module, method)
  method { "log",
    params = { { "text", "string", "the message" } },
    doc = "Write a line to the journal and to stdout",
    run = function(text) native.internal("ctx/talk").log(text) end }
  module.record("PlanDescription", "What a plan shows about a step", {
    { "diff", "string", "shown below the step's last change; passwords are masked as in the diff of a file" },
    { "irreversible", "string", "replaces the step's option" },
  })
  method { "describe",
    params = { { "description", "PlanDescription", "what only the step's function knows" } },
    doc = "Add a diff to the plan, in a step's `run` after a change. Does nothing outside of a plan",
    example = [[
local host = require("ssh").connect { host = "web1", as_user = "root" }
ctx:step("flush the cache", function()
  host:run { "shopctl", "flush" }
  ctx:describe { diff = require("ops.text").diff("pages: 800\n", "pages: 0\n") }
end)]],
    run = function(description) native.internal("ctx/talk").describe(description) end }
  method { "found",
    params = { { "text", "string", "the problem" }, { "seen", "any", "the observed state" } },
    raises = { "procedure.step_in_step", "procedure.step_in_look" },
    doc = "Report a problem, outside of steps and facts: the run continues, ends as done, and its exit code is 2",
    run = function(text, seen) native.internal("ctx/talk").found(text, seen) end }
  method { "fail",
    params = { { "text", "string", "the problem" }, { "seen", "any", "the observed state" } },
    raises = { "procedure.failed" },
    doc = "End the run as failed (exit code 2)",
    run = function(text, seen) native.internal("ctx/talk").stop("procedure.failed", text, seen) end }
  method { "refuse",
    params = { { "text", "string", "the reason" }, { "seen", "any", "the observed state" } },
    raises = { "procedure.refused" },
    doc = "End the run because it must not continue (exit code 5)",
    run = function(text, seen) native.internal("ctx/talk").stop("procedure.refused", text, seen) end }
end
