-- Every form of a password in a command against every output, as a list of words and as a line for a shell.
local forms = require "cli.secrets.forms"
local machine = require "local"
local procedures = require "cli.test.procedures"
local data = require "data"
local t = require "ops.test"

local function commands(password)
  local all = {}
  for number, form in ipairs(forms.commands) do
    local words, quoted = { "true" }, { "true" }
    for i, word in ipairs(form) do
      words[i + 1] = word:gsub("@@", password .. number)
      quoted[i + 1] = word:find("%s") and '"' .. words[i + 1] .. '"' or words[i + 1]
    end
    all[#all + 1] = words
    all[#all + 1] = { "sh", "-c", (table.concat(quoted, " "):gsub(password, password .. "s")) }
  end
  return data.to_json(all)
end

t.test("no output has the password of a command, and the saved plan still compares it", function()
  machine.write_file("p.lua", [[local machine = require "local"
    return require("ops.procedure").define { summary = "x", uses = { ["local"] = "change" },
      run = function(ctx)
        for i, words in ipairs(require("data").from_json(os.getenv "COMMANDS")) do
          ctx:step("s" .. i, { run = function() machine.run(words) end })
        end
      end }]])
  local program, found = machine.stat("/proc/self/exe", { follow = false }).target, {}
  local function run(name, code, password, ...)
    local result = machine.read({ program, ... },
      { accept = "any", env = { OPSHOST_STATE = "state", COMMANDS = commands(password) } })
    t.equal({ name, result.exit_code }, { name, code })
    found[name] = result.stdout .. result.stderr
  end
  run("details", 10, "vqzq", "plan", "--details", "p.lua")
  run("page", 10, "vqzq", "plan", "--page", "--save", "plan.json", "p.lua")
  run("json", 10, "vqzq", "plan", "--json", "p.lua")
  run("run", 0, "vqzq", "run", "--verbose", "--log", "log", "--events", "events", "--record", "run.rec",
    "--as-planned", "plan.json")
  run("show", 0, "vqzq", "show", "last")
  run("report", 0, "vqzq", "report", "last", "report.html")
  run("new plan", 10, "vqzq", "plan", "--save", "plan.json", "p.lua")
  run("refusal", 5, "vqzqother", "run", "--as-planned", "plan.json")
  found.review = procedures.opshost("show", "plan.json").stdout
  for _, path in ipairs { "plan.json", "log", "events", "report.html", "run.rec" } do
    found[path] = machine.read_file(path)
  end
  found.journal = machine.read({ "sh", "-c", "cat state/runs/*/journal.jsonl" }).stdout
  local leaks = {}
  for output, text in pairs(found) do
    for leak in text:gmatch("vqzq%w*") do leaks[#leaks + 1] = output .. " " .. leak end
  end
  table.sort(leaks)
  t.equal(table.concat(leaks, ", "), "")
  t.equal(#data.from_json(found.json).changes, 2 * #forms.commands)
  t.equal(found.page:find("ssh -p 2222 web", 1, true) ~= nil, true)
end)
