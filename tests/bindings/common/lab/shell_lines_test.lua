-- Generated shell lines on a host and in containers. A line with a failed producer must fail before its end. Any other
-- line must have the result that plain bash gives it. SHELL_SEED=57 tries other lines.
local docker_lab = require "bindings.docker.lab.support"
local machine = require "local"
local ops = require "ops"
local ssh_lab = require "bindings.ssh.lab.support"
local t = require "testing"

local LINES = 200

-- `fails`: the verbs for which it is a failure inside a pipeline.
local PRODUCERS = {
  { "seq 3" }, { "printf '1\\n2\\n'" }, { "seq 100000" }, { "grep x /dev/null" }, { "{ seq 2; seq 1; }" },
  { "(cd / && grep x dev/null)" }, { "{ cat missing || true; }" }, { "for i in 1 2; do seq $i; done" },
  { "cat missing", fails = "read run" }, { "sh -c 'echo 1; exit 2'", fails = "read run" },
  { "(exit 23)", fails = "read run" }, { "no-such-program", fails = "read run" }, { "false", fails = "run" },
  { "grep 1 missing", fails = "read run" }, { "sh -c 'kill -9 $$'", fails = "read run" },
}
local FILTERS = { "", "", " | cat", " | sort", " | grep 1", " | grep x", " | tr 1 2" }
local CONSUMERS = { "wc -l", "tail -n 1", "head -n 1", "grep -q 1", "grep -q x", "grep -v '[0-9]'", "gzip >/dev/null" }
local CONTEXTS = {
  "@", "@ && echo then", "@ || echo else", "if @; then echo yes; else echo no; fi", "if ! @; then echo no; fi",
  "while @; do echo once; break; done", "v=$(@); echo $v", 'echo "<$(@)>"', "echo `@`", "(@; echo inner)",
  "f() { @; echo inner; }; f", "for i in 1 2; do @; done", "case a in a) @ ;; esac", "cat <<END\n$(@)\nEND\n:",
  "{ @; } | cat", "@ & wait", "@ || true", "cd / && @ 2>&1",
}

local function cases()
  math.randomseed(tonumber(os.getenv("SHELL_SEED") or "1"))
  local function any(list) return list[math.random(#list)] end
  local all = {}
  for index = 1, LINES do
    local verb, producer, context = any { "read", "run" }, any(PRODUCERS), any(CONTEXTS)
    local pipeline = producer[1] .. any(FILTERS) .. " | " .. any(CONSUMERS)
    local line = "echo begin; " .. context:gsub("@", function() return pipeline end) .. "; echo end"
    local case = { verb = verb, line = line }
    case.fails = (producer.fails or ""):find(verb) ~= nil and context ~= "@ || true"
    if not case.fails then
      local plain = machine.read({ "bash", "--posix", verb == "run" and "-ec" or "-c", line }, { accept = "any" })
      case.stdout, case.exit_code = plain.stdout, plain.exit_code
    end
    all[index] = case
  end
  return all
end
local CASES = cases()

local function try_all(place)
  ops.each(CASES, { parallel = 4 }, function(case)
    local result, failure = ops.try(function() return place[case.verb](place, ops.shell(case.line)) end,
      { "ssh.exit", "ssh.signal", "docker.exit" })
    result = result or failure.detail
    local name = case.verb .. ": " .. case.line
    if case.fails then
      t.equal({ name, failure ~= nil, result.stdout:find("end\n") }, { name, true })
      t.truthy(result.stderr:find("in a pipeline, so the line was ended", 1, true), name .. ": " .. result.stderr)
    else
      t.equal({ name, result.stdout, result.exit_code }, { name, case.stdout, case.exit_code })
    end
  end)
end

local function try_without_bash(container)
  t.equal(container:read(ops.shell "command -v bash; echo ${BASH_VERSION-none}").stdout, "none\n")
  try_all(container)
  for line, expected in pairs { ["(exit 3); echo skipped"] = 125, ["cd /; (exit 3)"] = 3, ["cd /; exit 3; :"] = 3,
    ["trap : EXIT; (exit 3); echo skipped"] = 125, ["{ (exit 3); echo a; } | cat && echo skipped"] = 125 } do
    local result, failure = ops.try(function() return container:run(ops.shell(line), { accept = { 3 } }) end,
      { "docker.exit" })
    result = result or failure.detail
    t.equal({ line, result.exit_code, result.stdout, failure ~= nil }, { line, expected, "", expected == 125 })
  end
  local failure = t.raises("docker.exit", function()
    container:run(ops.shell "touch /tmp/next; time seq 1 | cat", { accept = "any" })
  end)
  t.equal({ failure.detail.stderr, container:exists("/tmp/next") },
    { "opshost: the line was not run. Without bash, a pipeline after time cannot be checked; remove time\n" })
end

t.test("the sample has failures, and both results of a condition", function()
  local seen = {}
  for _, case in ipairs(CASES) do seen[case.fails or case.stdout] = true end
  t.truthy(seen[true] and seen["begin\nno\nend\n"] and seen["begin\nyes\nend\n"] and seen["begin\n"])
end)

t.test("on an ssh host", function() try_all(ssh_lab.connect()) end)

t.test("in a container with BusyBox", function() docker_lab.with_container({}, try_without_bash) end)

t.test("in a container with dash", function()
  local volumes = { "/usr/lib:/usr/lib:ro", "/lib64:/lib64:ro", "/lib:/lib:ro", "/usr/bin/dash:/dash:ro" }
  docker_lab.with_container({ volumes = volumes }, function(container)
    container:run { "ln", "-sf", "/dash", "/bin/sh" }
    try_without_bash(container)
  end)
end)
