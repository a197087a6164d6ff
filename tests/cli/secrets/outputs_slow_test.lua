-- Every form of a secret against every output, for each function that shows a diff, in public and in private files.
local forms = require "cli.secrets.forms"
local machine = require "local"
local procedures = require "cli.test.procedures"
local t = require "ops.test"

--- Each secret begins with Vq0, and names its form.
local old, new = {}, {}
local function add(form, value)
  local number = #old + 1
  old[number] = form:gsub("@@", value .. number .. "old") .. "\n"
  new[number] = form:gsub("@@", value .. number .. "new") .. "\n"
end
for _, form in ipairs(forms.named) do add(form, "Vq0") end
for form, value in pairs(forms.by_value) do add(form, value) end

local function file(texts, timeout)
  return "[main]\nunchanged = 1\ntimeout = " .. timeout .. "\n\n" .. table.concat(texts, "\n")
end

local CHANGES = {
  edit = 'ctx:step("s", { run = function() print(machine.edit("f", function() return text end).diff) end })',
  write_file = 'ctx:step("s", { run = function() machine.write_file("f", text) end })',
  file = 'require("ops.ensure").on(ctx, machine):file("f", text)',
  copy = 'require("ops.ensure").on(ctx, machine):copy("new", "f")',
  template = 'require("ops.ensure").on(ctx, machine):template("new", "f")',
}

--- name -> text
local function outputs(change, mode)
  machine.write_file("f", file(old, 5), { mode = mode })
  machine.write_file("new", file(new, 6), { mode = "0644" })
  machine.write_file("p.lua", ([[local machine = require "local"
    return require("ops.procedure").define { summary = "x", uses = { ["local"] = "change" },
      run = function(ctx) local text = machine.read_file "new" %s end }]]):format(change))
  machine.run { "rm", "-rf", "state", "log", "report.html" }
  local found = {}
  local function run(name, code, ...)
    local result = procedures.opshost(...)
    t.equal({ name, result.exit_code }, { name, code })
    found[name] = result.stdout .. result.stderr
  end
  run("details", 10, "plan", "--details", "--record", "plan.rec", "p.lua")
  run("page", 10, "plan", "--page", "--save", "plan.json", "p.lua")
  run("markdown", 10, "plan", "--markdown", "p.lua")
  run("json", 10, "plan", "--json", "p.lua")
  run("run", 0, "run", "--verbose", "--log", "log", "--record", "run.rec", "--as-planned", "plan.json", "p.lua")
  run("show", 0, "show", "last")
  run("report", 0, "report", "last", "report.html")
  if change:find("ensure") then run("rollback", 10, "plan", "--details", "--rollback", "last") end
  for _, path in ipairs { "plan.json", "log", "report.html" } do found[path] = machine.read_file(path) end
  found.state = machine.read({ "grep", "-rh", "--exclude-dir=backups-*", "", "state/runs" }).stdout
  -- The first record has the saved plan with its diffs.
  found.journal = machine.read({ "sh", "-c", "tail -n +2 state/runs/*/journal.jsonl" }).stdout
  t.equal(machine.read_file "f" == file(new, 6), true)
  return found, machine.read_file "plan.rec" .. machine.read_file "run.rec"
end

local function leaks(text, pattern)
  local found = {}
  for line in text:gmatch(pattern) do found[#found + 1] = line end
  return found
end

for name, change in pairs(CHANGES) do
  for _, mode in ipairs { "0644", "0600" } do
    t.test(name .. " of a file with mode " .. mode, function()
      local found, recordings = outputs(change, mode)
      for output, text in pairs(found) do t.equal({ output, leaks(text, "Vq0%S*") }, { output, {} }) end
      -- A recording keeps a random word without a name, which may be an id that the script needs.
      t.equal(leaks(recordings, "Vq0%d%w*"), {})
      local function shows(output, line) return found[output]:find(line, 1, true) ~= nil end
      local is_public = mode == "0644"
      for _, output in ipairs { "details", "page", "markdown" } do
        t.equal({ output, shows(output, "timeout = 6") }, { output, is_public or name ~= "write_file" })
      end
      t.equal({ shows("details", "unchanged = 1"), shows("details", "+bindpw ***"), shows("journal", "timeout = 6") },
        { is_public, is_public or name ~= "write_file", is_public and name ~= "write_file" })
    end)
  end
end

--- The page and the journal of a step that replaces the text.
local function replaced(text, mode)
  machine.run { "rm", "-rf", "state" }
  machine.write_file("f", text, { mode = mode })
  local procedure = procedures.write 'require("ops.ensure").on(ctx, require "local"):file("f", "port 1\\n")'
  local page = procedures.opshost("plan", "--page", procedure).stdout
  t.equal(procedures.opshost("run", procedure).exit_code, 0)
  return page, machine.read({ "sh", "-c", "cat state/runs/*/journal.jsonl" }).stdout
end

t.test("the journal omits the lines near a word for credentials if nothing there is masked", function()
  local journal = select(2, replaced("workers 4\n\n\n\n\n\nVq0a\nlogin admin Vq0b\n\n\n\n\n[vault]\na\nb\nc\nd\nVq0c\n"
    .. "[jobs]\n\n\n\n\nbackup -p Vq0d\n", "0644"))
  t.equal({ leaks(journal, "Vq0%a"), leaks(journal, "workers 4")[1] }, { {}, "workers 4" })
end)

t.test("a private file shows no value of a name that may be a secret's", function()
  local page = replaced("login admin Vq0a\npin=739104\nkeys:\n  - Vq0b\nPasswordAuthentication no\n", "0600")
  t.equal({ leaks(page, "Vq0%a"), leaks(page, "739104"), #leaks(page, "Authentication no") }, { {}, {}, 1 })
end)

t.test("in a long file, the name of a secret may be far above the change", function()
  for _, form in ipairs { "passwords:\n%s  last: @@\n", "[passwords]\n%slast = @@\n", 'token = "a\n%s@@"\n',
    "%s- name: DB_PASSWORD\n  value: @@\na: 1\nb: 2\nport: 1\n" } do
    local text = form:format(("  a: 1\n"):rep(1000)):gsub("@@", "Vq0")
    machine.write_file("long", text)
    local diff = machine.edit("long", function() return text:gsub("port: 1", "port: 2") .. "\nend\n" end).diff
    t.equal({ diff:find("***", 1, true) ~= nil, leaks(diff, "Vq0") }, { true, {} })
  end
end)
