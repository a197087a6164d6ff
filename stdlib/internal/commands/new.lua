-- opshost new NAME: writes a procedure or a library to begin with, and its test. The procedure is the starter,
-- a copy of an example, or made from a Markdown runbook.
local native = ...

local text = native.internal("front/text")

-- It runs as it is, can be planned, resumed and rolled back, and changes one file in the current folder.
local PROCEDURE = [[
-- What this procedure is for, and when to run it.
-- `opshost plan NAME.lua` shows what it would change, `run` does it, `resume last --rollback` undoes it.
local ensure, machine, procedure = require "ops.ensure", require "local", require "ops.procedure"

return procedure.define {
  summary = "Put a notice into a file", uses = { ["local"] = "change" },
  params = {
    file = procedure.param.string { default = "NAME.txt", doc = "the file" },
    notice = procedure.param.string { default = "under maintenance", doc = "the text to write" },
  },
  run = function(ctx, p)
    -- For a server: ensure.on(ctx, ssh.connect { host = "web1", as_user = "root" }), with ssh = "change" in `uses`.
    local on = ensure.on(ctx, machine)
    on:file(p.file, p.notice .. "\n", { name = "write the notice" })
    -- `opshost help ops.ensure` lists the other ready steps. Your own steps may make several changes, and
    -- ctx:during holds a drain or a silence around them (`opshost help procedures`):
    -- ctx:during("stopped", {
    --   enter = function() machine.run { "shopctl", "stop" } end,
    --   leave = function() machine.run { "shopctl", "start" } end,
    -- }, function()
    --   ctx:step("migrate", function()
    --     machine.run { "shopctl", "backup" }
    --     machine.run { "shopctl", "migrate" }
    --   end)
    -- end)
  end,
}
]]

local TEST = [[
-- `opshost test` runs these tests. They change no file and reach no server; `opshost help testing` explains them.
local t = require "ops.test"

t.test("the notice is written once", function(site)
  local here = site:host "local"
  site:run { "NAME.lua", notice = "back at five" }
  t.equal(here.files["NAME.txt"], "back at five\n")
  t.equal(site:run { "NAME.lua", notice = "back at five" }.changes, {})
end)

t.crash_test("a rollback restores the file, wherever the run has crashed", function(site)
  local here = site:host "local"
  here.files["NAME.txt"] = "open\n"
  site:run "NAME.lua"
  site:rollback()
  t.equal(here.files["NAME.txt"], "open\n")
end)

t.failure_test("a resume writes the notice, whichever change has failed", function(site)
  local here = site:host "local"
  site:run "NAME.lua"
  site:reconnect()  -- one of the faults makes a server unreachable
  site:resume()
  t.equal(here.files["NAME.txt"], "under maintenance\n")
end)
]]

--- Other scripts call a procedure by its name, so `require` must accept the name.
---@param name string
---@param what string
local function check_name(name, what)
  if name:find("^[%w_]+$") then return end
  local better = name == "" and "" or ('; did you mean "%s"?'):format((name:gsub("[^%w_]", "_")))
  error(native.new_error("usage.argument", "the name of a " .. what .. " has letters, digits and _, so that other"
    .. ' scripts can call it; got "' .. native.printable(name) .. '"' .. better), 0)
end

---@param directory string
---@return nil
local function write_library(directory)
  local name, machine = directory:match("[^/]*$"), require "local"
  check_name(name, "library")
  local is_taken = name == "site" or name == "shared" or native.library_manifests(name, {})[1]
  for _, module in ipairs(native.own_modules()) do is_taken = is_taken or module:match("^[^.]*") == name end
  if is_taken then text.fail("usage.argument", "%s is the name of a part of opshost; choose another one", name) end
  if machine.exists(directory) then text.fail("script.exists", "%s exists already; it was left as it is", directory) end
  for path, content in pairs(native.internal("library/starter")) do
    native.create_file(directory .. "/" .. path:gsub("NAME", name),
      (content:gsub("VERSION", native.opshost_version()):gsub("NAME", name)))
  end
  local folder = directory:match("^(.*)/") or "."
  native.write(native.printable(("wrote the library %s. With --scripts %s, or in a project that has this directory in"
    .. " `scripts`:"):format(directory, folder)) .. ([[

  opshost run NAME.status --inventory FILE
  opshost plan NAME.set --inventory FILE --key workers --value 8
  opshost run NAME.doctor --inventory FILE
  opshost help NAME
]]):gsub("NAME", name) .. native.printable(("They work on the group %s of the inventory. The tests need"
    .. " no host: opshost test %s"):format(name, directory)) .. "\n")
end

--- The embedded copy of examples/runbooks/EXAMPLE.lua and of its test, which refer to each other by the new name.
---@param name string
---@param example string
---@return string procedure
---@return string test
local function copy_example(name, example)
  local files, names, rows = {}, {}, {}
  for _, file in ipairs(native.embedded_below("internal/examples/runbooks/")) do files[file.path] = file.text end
  for _, path in ipairs(text.keys(files)) do
    local stem = path:match("^([%w_]+)%.lua$")
    if stem and files[stem .. "_test.lua"] then
      names[#names + 1] = stem
      rows[#rows + 1] = ("  %-12s %s"):format(stem, files[path]:match('summary = "(.-)",') or "")
    end
  end
  if not text.find(names, example) then
    error(native.new_error("usage.option", ('there is no example "%s"%s\nThe examples are:\n%s'):format(
      native.printable(example), native.nearest(example, names), table.concat(rows, "\n"))), 0)
  end
  local renamed = { [example] = name .. ".lua", [example .. "_test"] = name .. "_test.lua" }
  local function copy(path) return (files[path]:gsub("%f[%w_]([%w_]+)%.lua", renamed)) end
  return copy(example .. ".lua"), copy(example .. "_test.lua")
end

---@param arguments string[]
---@param options { library: boolean?, from: string?, example: string? }
---@return nil
return function(arguments, options)
  local chosen = text.map({ "library", "from", "example" }, function(name) return options[name] and "--" .. name end)
  if chosen[2] then text.fail("usage.option", "%s and %s exclude each other; give one of them", unpack(chosen)) end
  if options.library then return write_library((arguments[1]:gsub("(.)/+$", "%1"))) end
  local stem = arguments[1]:gsub("%.lua$", "")
  local name, shown = stem:match("[^/]*$"), native.printable(stem)
  check_name(name, "procedure")
  local procedure, test = PROCEDURE:gsub("NAME", name), TEST:gsub("NAME", name)
  local next_step = "see what it would change with: opshost plan"
  local advice = "`opshost help procedures` explains its parts."
  if options.from then
    procedure, test, advice = native.internal("runbook/import")(name, options.from)
    next_step = "follow it task by task with: opshost run"
  elseif options.example then
    procedure, test = copy_example(name, options.example)
    next_step = "list its parameters with: opshost describe"
    advice = ("Edit the defaults in `params`, and the names, paths and commands in `run`, to match your site.\n"
      .. "Change the test with them. Then see what it would change with:\n"
      .. "  opshost plan --inventory FILE %s.lua [PARAMETER...]"):format(shown)
  end
  native.create_file(stem .. ".lua", procedure)
  local has_test = require("local").exists(stem .. "_test.lua")
  if not has_test then native.create_file(stem .. "_test.lua", test) end
  native.write(("wrote %s.lua; %s %s.lua\n"):format(shown, next_step, shown)
    .. ("%s %s_test.lua; run it with: opshost test %s_test.lua\n"):format(has_test and "kept" or "wrote", shown, shown)
    .. advice .. "\n")
end
