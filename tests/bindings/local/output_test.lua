-- The output of a command is whole, or the script gets an error.
local data = require "data"
local machine = require "local"
local ops = require "ops"
local t = require "testing"
local test = t.test

local function names_in(folder) return ops.list.map(machine.list(folder), function(file) return file.name end) end

test("a cut stdout cannot be read, in a result or an error; its end has another name", function()
  local result = machine.read({ "echo", "hello" }, { max_output = 3 })
  local failure = t.raises("command.output_cut", function() return result.stdout end)
  t.equal(failure.message, "the command's stdout was longer than `max_output`, so its first 3 bytes were dropped")
  t.equal({ result.stdout_tail, result.exit_code, result.signal }, { "lo\n", 0, nil })
  t.equal(data.from_json(data.to_json(result)).stdout, nil)
  t.raises("command.output_cut", function() data.to_csv({ result }, { columns = { "exit_code", "stdout" } }) end)
  t.equal(pcall(require("ops.template").render, "{{ r.stdout | default('') }}", { r = result }), false)
  t.equal(require("ops.template").render("{{ r.stdout_tail | trim }}", { r = result }), "lo")
  local detail = t.raises("local.exit", function()
    machine.run(ops.shell "echo hello; exit 1", { max_output = 3 })
  end).detail
  t.raises("command.output_cut", function() return detail.stdout end)
  t.equal(detail.stdout_tail, "lo\n")
  result = machine.read({ "echo", "hello" }, { max_output = 6 })
  t.equal({ result.stdout, result.stdout_tail }, { "hello\n", nil })
end)

test("a cut stderr cannot be read either", function()
  local result = machine.read(ops.shell "echo ok; echo ERROR, and more >&2", { max_output = 5 })
  t.raises("command.output_cut",
    "the command's stderr was longer than `max_output`, so its first 11 bytes were dropped",
    function() return result.stderr end)
  t.equal({ result.stdout, result.stderr_tail }, { "ok\n", "more\n" })
  t.raises("command.output_cut", function() data.to_csv({ result }, { columns = { "stderr" } }) end)
  t.equal(pcall(require("ops.template").render, "{{ r.stderr | default('') }}", { r = result }), false)
end)

test("stdout_file: a new file is private from the start; an existing one keeps its mode and links", function()
  local folder = machine.temp()
  local path = folder .. "/dump"
  machine.run({ "stat", "-c", "%a", folder .. "/.dump.opshost-part" }, { stdout_file = path })
  t.equal({ machine.read_file(path), machine.stat(path).mode }, { "600\n", "0600" })
  machine.run(ops.shell "chmod 640 dump; ln -s dump latest", { cwd = folder })
  local lines = {}
  machine.run(ops.shell "echo new; exit 1", { stdout_file = folder .. "/latest", accept = { 0, 1 },
    on_line = function(line) lines[#lines + 1] = line end })
  t.equal({ machine.read_file(path), machine.stat(path).mode, lines }, { "new\n", "0640", { "new" } })
  t.equal(names_in(folder), { "dump", "latest" })
end)

test("stdout_file: what a killed process has left is deleted, and a second writer is refused", function()
  local folder = machine.temp()
  local options = { stdout_file = folder .. "/dump" }
  machine.write_file(folder .. "/.dump.opshost-part", "the half of an earlier dump")
  local refused
  machine.run({ "echo", "first" }, { stdout_file = options.stdout_file, on_line = function()
    refused = t.raises("command.stdout_file", function() machine.run({ "echo", "second" }, options) end)
  end })
  t.equal({ refused.message, refused.maybe_applied }, { ('cannot write "%s/dump" on this machine: another command is '
    .. "writing it; the command was not started"):format(folder), false })
  t.equal({ machine.read_file(options.stdout_file), names_in(folder) }, { "first\n", { "dump" } })
end)

test("stdout_file: output that a background program still writes is not saved", function()
  local folder = machine.temp()
  local failure = t.raises("command.stdout_file", function()
    machine.run(ops.shell "mkfifo go; cat go &", { cwd = folder, stdout_file = folder .. "/dump" })
  end)
  machine.run(ops.shell ": >go", { cwd = folder })
  t.truthy(failure.message:find("a program that it started still has its output open", 1, true), failure.message)
  t.equal(names_in(folder), { "go" })
end)

test("stdout_file: what cannot work is refused before the command starts", function()
  local folder = machine.temp()
  local touch = { "touch", folder .. "/started" }
  for _, path in ipairs { folder, folder .. "/missing/dump", "/dev/null" } do
    t.raises("command.stdout_file", function() machine.run(touch, { stdout_file = path }) end)
  end
  for _, path in ipairs { "", "~/dump", folder .. "/" } do
    t.raises("usage.argument", function() machine.run(touch, { stdout_file = path }) end)
  end
  local path = folder .. "/dump"
  t.equal(t.raises("usage.argument", function() machine.read(touch, { stdout_file = path }) end).message,
    "stdout_file replaces a file of this machine, which is a change; use `run`, not `read`")
  t.equal(t.raises("usage.argument", function() machine.run(touch, { stdout_file = path, accept = "any" }) end).message,
    'stdout_file would be replaced after a failure too; list the exit codes of success in `accept`, instead of "any"')
  t.raises("usage.argument", function()
    require("ssh").hosts({ "127.0.0.1", "127.0.0.2" }):run(touch, { stdout_file = path })
  end)
  t.equal(names_in(folder), {})
end)
