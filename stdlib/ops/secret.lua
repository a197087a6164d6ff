-- The Lua part of `ops.secret`: secrets from commands, and references to secrets.
local native = ...

local declare = native.internal("declare")
local machine = native.globals.require("local")
local raw_pcall = native.pcall
local with_local_reads = native.internal("with_local_reads")
local plain_text = native.internal("plain_text")

local module = declare.module("ops.secret", "Secrets from the environment, a file, a command or a person")
local exports = module.exports

module.error("secret.command", "the command for a secret failed or timed out",
  "run the command by hand and repair it")
module.error("secret.placeholder", "a change contains the placeholder of a secret instead of its value",
  "pass the secret itself, or build the text with ops.secret.format")
module.error("secret.exposed", "a write would leave a secret in a file that everybody can read; the file is unchanged",
  "give `mode`, or make the file private first")
module.error("secret.reference", "a text is not a reference to a secret",
  "write env:NAME, file:PATH, command:PROGRAM ARGUMENT... or input")

module.record("CommandOptions", "How to run the command", {
  { "timeout", "duration", "how long the command may take", default = "30s" },
  { "env", "table<string, string|integer>", "additional environment variables" },
})

-- Maximum size of the output.
local LONGEST = "1MiB"

-- In a sensitive step the arguments stay out of messages.
local function shown(command)
  if not native.in_sensitive_step() then return native.describe(command) end
  return (type(command) == "table" and tostring(command[1]) or "/bin/sh") .. " ***"
end

-- Replaces the original error, which contains the output and so possibly the secret.
local function command_error(command, failure)
  local detail = failure.detail or {}
  local problem = failure.message
  if failure.code == "local.exit" then
    problem = "it ended with exit code " .. detail.exit_code .. " and wrote to its error output: "
      .. (plain_text.last_line(rawget(detail, "stderr_tail") or detail.stderr or "") or "nothing")
  elseif failure.code == "local.timeout" then
    problem = "it timed out and was killed"
  elseif failure.code == "local.signal" then
    problem = "it was killed by a signal"
  end
  return native.new_error("secret.command", shown(command) .. ": " .. problem,
    { retryable = failure.retryable, target = shown(command) })
end

module.fn { "command",
  params = {
    { "command", "command", "the program and its arguments; its output is the secret" },
    { "options", "CommandOptions?", "timeout and environment" },
  },
  returns = "secret",
  waits = true,
  timeout = "30s",
  touches = "this machine",
  raises = { "secret.command", "secret.empty", "secret.too_large" },
  doc = "Take a secret from the output of a program, without a line break at its end",
  example = [[
local ops = require "ops"
local password = ops.secret.command({ "printf", "hunter2-example" })
print(password)]],
  run = function(command, options)
    local ok, result = raw_pcall(with_local_reads, machine.read, command,
      { timeout = options.timeout, env = options.env, max_output = LONGEST })
    if not ok then
      if native.is_stop(result) or not native.is_error(result) then error(result, 0) end
      error(command_error(command, result), 0)
    end
    if result.stdout_dropped > 0 then
      error(native.new_error("secret.too_large", shown(command) .. ": it printed more than " .. LONGEST
        .. ", the limit for a secret", { target = shown(command) }), 0)
    end
    return native.source_secret(result.stdout, "command " .. shown(command))
  end,
}

module.fn { "hide",
  params = { { "text", "string", "a text with secrets that the script has read or made" } },
  returns = "secret",
  doc = "Make a whole text secret; its parts are not masked where they appear elsewhere",
  run = function(text) return native.hidden_text(text, "a hidden text") end,
}

module.fn { "format",
  params = { { "format", "string", "as for string.format" }, { "values", "any", "texts, numbers and secrets" } },
  variadic = true,
  returns = "secret",
  doc = "Build a text from secrets that stays secret: for a file, a URL, a header or a variable",
  example = [[
local ops = require "ops"
local password = ops.secret.command({ "printf", "hunter2-example" })
local text = ops.secret.format("user=%s\npassword=%s\n", "shop", password)
require("local").write_file("app.conf", text, { mode = "0600" })]],
  run = function(format, ...)
    local values = { ... }
    for i = 1, select("#", ...) do values[i] = native.reveal(values[i]) or values[i] end
    local ok, text = raw_pcall(native.libraries.string.format, format, unpack(values, 1, select("#", ...)))
    if ok then return native.hidden_text(text, "a formatted text") end
    if native.is_stop(text) then error(text, 0) end
    error(native.new_error("usage.argument", "ops.secret.format: " .. native.to_error(text).message), 0)
  end,
}

module.fn { "classify",
  params = { { "name", "string", "of a setting, a variable or a column" } },
  returns = "string?",
  doc = "\"secret\" if the name says that its value is one, \"possible\" if only the value can tell, otherwise nil",
  example = [[
local ops = require "ops"
print(ops.secret.classify("bindpw"), ops.secret.classify("ssl_key"), ops.secret.classify("port"))]],
  run = function(name) return native.internal("secrets/classifier").of_name(name) end,
}

module.fn { "mask",
  params = { { "text", "string", "a configuration, a script or the output of a program" } },
  returns = "string",
  doc = "The text with *** in place of its passwords, tokens and keys, as a diff shows it",
  example = [[
local ops = require "ops"
print(ops.secret.mask("port 6379\nrequirepass example\n"))]],
  run = function(text) return native.internal("secrets/classifier").mask(text, { random = true }) end,
}

module.fn { "mask_message",
  params = { { "text", "string", "an error, a statement or other text from a server that is only shown" } },
  returns = "string",
  doc = "The text with *** for what output would mask, in a form that can be part of a fact or a longer message: the"
    .. " journal accepts it, and output hides nothing after it. Do not parse the result",
  example = [[
local ops = require "ops"
print(ops.secret.mask_message("Query: UPDATE app SET token = 'cut he") .. "; run the repair")]],
  run = function(text) return native.internal("secrets/messages")(text) end,
}

module.fn { "find",
  params = { { "value", "any", "plain data" } },
  returns = "string?", returns_doc = 'its path, such as ".lines[1]", or "" for the value itself; nil: there is none',
  raises = { "procedure.not_data" },
  doc = "Find the first secret for which the journal would refuse the value as a fact",
  example = [[
local ops = require "ops"
print(ops.secret.find { lines = { "SET token = 'abc'" } })]],
  run = function(value) return native.blanked_place(value) end,
}

module.fn { "from",
  params = { { "reference", "string", "\"env:NAME\", \"file:PATH\", \"command:PROGRAM ARGUMENT...\" or \"input\"" } },
  returns = "secret",
  waits = true,
  timeout = "30s",
  touches = "this machine",
  raises = {
    "secret.reference", "secret.not_found", "secret.not_private", "secret.not_readable", "secret.empty",
    "secret.too_large", "secret.command", "answer.needed",
  },
  doc = "Take a secret from a reference, like those in inventories",
  run = function(reference)
    local given = (native.internal("process/run").shard or {}).secrets
    if given and given[reference] then return native.new_secret(given[reference], reference) end
    local kind, rest = reference:match("^(%l+):(.+)$")
    if kind == "env" then return exports.env(rest) end
    if kind == "file" then return exports.file(rest) end
    if kind == "command" then
      local words = native.internal("shell_words").of_line(rest)
        or error(native.new_error("secret.reference", "a quote in the reference command:... is not closed"), 0)
      if #words > 0 then return exports.command(words) end
    end
    if reference == "input" then return exports.input("Secret") end
    -- The message does not repeat the text, which may be the secret itself.
    error(native.new_error("secret.reference",
      "the text is not a reference to a secret; write env:NAME, file:PATH, command:PROGRAM ARGUMENT... or input"), 0)
  end,
}

return module.seal()
