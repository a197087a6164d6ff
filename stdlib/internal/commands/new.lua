-- opshost new NAME: writes a procedure or a library to begin with, and its test.
local native = ...

-- It runs as it is, can be planned, resumed and rolled back, and changes one file in the current folder.
local PROCEDURE = [[
-- What this procedure is for, and when to run it.
-- `opshost plan NAME.lua` shows what it would change, `run` does it, `resume last --rollback` undoes it.
local ensure, machine, procedure = require "ops.ensure", require "local", require "ops.procedure"

return procedure.define {
  summary = "Put a notice into a file", api = 2, uses = { ["local"] = "change" },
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
  local text = native.internal("front/text")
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

---@param arguments string[]
---@param options { library: boolean? }
---@return nil
return function(arguments, options)
  if options.library then return write_library((arguments[1]:gsub("(.)/+$", "%1"))) end
  local stem = arguments[1]:gsub("%.lua$", "")
  local name = stem:match("[^/]*$")
  check_name(name, "procedure")
  native.create_file(stem .. ".lua", (PROCEDURE:gsub("NAME", name)))
  local has_test = require("local").exists(stem .. "_test.lua")
  if not has_test then native.create_file(stem .. "_test.lua", (TEST:gsub("NAME", name))) end
  local shown = native.printable(stem)
  native.write(("wrote %s.lua; see what it would change with: opshost plan %s.lua\n"):format(shown, shown)
    .. ("%s %s_test.lua; run it with: opshost test %s_test.lua\n"):format(has_test and "kept" or "wrote", shown, shown)
    .. "`opshost help procedures` explains its parts.\n")
end
