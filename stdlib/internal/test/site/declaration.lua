-- Declares Site and Target of ops.test.
local native = ...

---@param module table
---@return fun(site: test.Site, name: string): table
local function declare_target(module)
  native.declare_handle("ops.test", "Target", "A module or a handle, whose calls a test answers")
  local checks = {}
  for _, stub in ipairs {
    { "on", "Answer the calls of a function; the test fails if there is none. The latest matching stub answers" },
    { "once", "Answer one call of a function" },
    { "allow", "Answer the calls of a function, if there are any" },
  } do
    checks[stub[1]] = native.declare_function("ops.test", { stub[1], owner = "Target", doc = stub[2], variadic = true,
      params = { { "method", "string", "its name" }, { "values", "any", "the first arguments of the call, and then the"
        .. " answer: a value, a function of the arguments, t.after, t.hang or t.error" } } })
  end
  native.declare_function("ops.test", { "snapshot", owner = "Target", returns = "any",
    doc = "Copy the state of a host's model, to compare it after a rollback" })
  module.record("Change", "A change that a run has sent, or that a plan has listed", {
    { "step", "string", "the path of its step", required = true },
    { "on", "string", "the name of the handle or module", required = true },
    { "method", "string", "the function", required = true },
    { "arguments", "any[]", "as a stub sees them", required = true },
    { "at", "string", "file and line", required = true },
    { "text", "string", 'in one line: host web1: run {"webctl", "stop"}', required = true },
  })
  return function(site, name)
    local methods = { name = name }
    for how, check in pairs(checks) do
      methods[how] = function(self, ...)
        if self ~= site.targets[name] then
          error(native.new_error("usage.argument", "call it with a colon: Target:" .. how), 0)
        end
        site:add_stub(name, how, check(...))
      end
    end
    methods.snapshot = function()
      return native.internal("test/model/host").snapshot(assert(site.hosts[name], "only site:host has a snapshot"))
    end
    site.targets[name] = site.targets[name] or setmetatable({},
      { __index = methods, __metatable = "Target", __tostring = function() return ("site:at(%q)"):format(name) end })
    return site.targets[name]
  end
end

---@param module table
---@param class table
local function declare_commands(module, class)
  local shared = {
    { "fails", "string", "the code of the error, or of one of its causes, with which it must fail" },
    { "yes", "boolean", "--yes" },
    { "answers", "table<string, any>", 'answers to questions, by their path; "yes" for a confirmation' },
    { "in_doubt", '"retry"|"skip"|"stop"|"correct"',
      "--in-doubt; correct: skip if the change was applied, else retry" },
    { "on_failure", '"stop"|"rollback"', "--on-failure" },
    { "if_locked", "string", '--if-locked: "beside" or "replace"' },
    { "env", "table<string, string|integer>", "environment variables; the run gets no others" },
  }
  module.record("RunOptions", "How to run or plan a procedure. Paths start at the test's folder", {
    { "inventory", "string", "--inventory" }, { "limit", "string", "--limit" }, { "scripts", "string", "--scripts" },
    { "sudo_user", "string", '--sudo-user; "root" is --sudo. Default: that of the recording' },
    unpack(shared) })
  module.record("ResumeOptions", "How to continue the last run. Its `yes`, `answers` and `env` still apply", {
    { "skip_host", "any", "--skip-host: a name, or a list of them" },
    { "skip_step", "any", "--skip-step: a path, or a list of them" },
    { "obstacles", '"stop"|"keep"|"restore"|"revert"',
      "--obstacles. Without it, a rollback in a test does not look ahead" },
    { "ignore_later_runs", "boolean", "--ignore-later-runs" },
    { "run", "string", "the `run` of an earlier result, to continue that run" },
    { "by_hand", "function", "in a crash test: an operator first ends the blocks that are in effect. If there are any,"
      .. " by_hand(paths) is called, and changes the site as the operator and the clients would" },
    { "after", "duration", "virtual time that passes first. Without it, a crash test or failure test advances only"
      .. " the date" },
    unpack(shared) })
  module.record("Pending", "Work that was skipped", {
    { "path", "string", "of the step or item", required = true },
    { "host", "string", "its host" },
    { "by", "string", "who has skipped it", required = true },
  })
  module.record("Result", "How a command has ended", {
    { "exit_code", "integer", "its exit code; 137 after a crash", required = true },
    { "run", "string", "the id of the run; nil after a crash" },
    { "state", "string", 'as in `opshost runs`, such as "done", "rolled_back" or "partial"; nil after a crash' },
    { "pending", "Pending[]", "the skipped work that is left", required = true },
    { "value", "any", "what the procedure has returned" },
    { "error", "any", "its error: code, message, at, detail, cause" },
    { "changes", "Change[]", "in their order", required = true },
    { "output", "string", "stdout, and then stderr", required = true },
  })
  for _, command in ipairs { { "run", "Run a procedure or a script" }, { "plan", "Plan a procedure or a script" } } do
    class.method { command[1], doc = command[2], returns = "Result", waits = true, timeout = "5m",
      params = { { "procedure", "any", 'its file or name, with its parameters: { "deploy.lua", hosts = { "web1" } }' },
        { "options", "RunOptions?", "the expected failure, and flags" } },
      run = function(site, procedure, options) return site:execute(command[1], procedure or {}, options) end }
  end
  for _, command in ipairs { { "resume", "Resume the last run" }, { "rollback", "Roll back the last run" } } do
    class.method { command[1], doc = command[2], returns = "Result", waits = true, timeout = "5m",
      params = { { "options", "ResumeOptions?", "the expected failure, and flags" } },
      run = function(site, options) return site:execute(command[1], nil, options) end }
  end
end

---@param module table
---@param class table
local function declare_faults(module, class)
  module.record("Fault", "What a failure test has injected", {
    { "kind", '"error"|"lost_reply"|"unreachable"|"pause"', "which of the four faults", required = true },
    { "step", "string", "the path of the change's step", required = true },
    { "host", "string", "the host of the change; nil for this machine, a cluster or an ensemble" },
  })
  class.method { "fault", returns = "Fault?", returns_doc = "nil before the run, and in the pass without a fault",
    doc = "Get the fault that a failure test has injected",
    run = function(site) return site.fault and site.fault:describe() end }
  class.method { "reconnect", doc = "Bring back the host that a failure test has made unreachable, if there is one",
    run = function(site)
      if site.fault then site.fault:reconnect() end
    end }
end

---@param class table
local function declare_replay(class)
  local replay_of = function(site)
    return site.replay or error(native.new_error("usage.argument", "call site:replay(FILE) first"), 0)
  end
  class.method { "replay", params = { { "path", "string", "the file of `run --record` or `plan --record`" } },
    doc = "Answer from a recording the calls that have no stub and no model", waits = true, timeout = "5m",
    run = function(site, path) site.replay = native.internal("test/recording/replay").new(site.test, path) end }
  class.method { "differences", returns = "string[]",
    returns_doc = 'lines that begin with "added", "changed", "dropped" or "moved"',
    doc = "Compare the changes of the last run or plan with those of the recording",
    run = function(site) return native.internal("test/recording/differences")(replay_of(site)) end }
  class.method { "equivalent", variadic = true,
    params = { { "name", "any", "of the handle or module, or t.any" }, { "method", "string", "the function" },
      { "values", "any", "the first arguments of the edited call" } },
    doc = "Let a change with edited arguments stand for the recorded change of its step",
    run = function(site, name, method, ...)
      table.insert(replay_of(site).equivalent,
        { name = name, method = method, arguments = { n = select("#", ...), ... } })
    end }
  class.method { "unchanged", variadic = true,
    params = { { "name", "any", "of the handle or module, or t.any" }, { "method", "string", "the function" },
      { "values", "any", "the first arguments of the call" } },
    doc = "Give a read its last recorded answer, where the recording has none for the current state",
    run = function(site, name, method, ...)
      table.insert(replay_of(site).unchanged,
        { name = name, method = method, arguments = { n = select("#", ...), ... } })
    end }
end

---@param module table
---@return fun(site: test.Site): userdata
return function(module)
  local target_of = declare_target(module)
  local class = module.handle("Site", "The servers of one test")
  class.method { "at", returns = "Target", run = target_of, doc = "Get a module or a handle, to add stubs",
    params = { { "name", "string",
      '"http", "host web1", "mysql db1", "container web", or the printed name of a handle' } } }
  class.method { "host", returns = "Target",
    params = { { "name", "string", '"web1", "local", or the name of a container as for `at`' } },
    doc = "Get a host with a model of its files, services, accounts and packages",
    run = function(site, name)
      name = (name == "local" or name:find(" ")) and name or "host " .. name
      local target = target_of(site, name)
      site.hosts[name] = site.hosts[name] or native.internal("test/model/host").new(site, target)
      return target
    end }
  for _, model in ipairs {
    { "engine", 'as for `at`, without "engine": "web1", "unix:///var/run/docker.sock"', "containers",
      "Get a Docker engine with a model of its containers and images, for ops.ensure.container" },
    { "cluster", "its context", "objects",
      "Get a Kubernetes cluster with a model of its objects, for ops.ensure.manifests" },
  } do
    class.method { model[1], returns = "Target", params = { { "name", "string", model[2] } }, doc = model[4],
      run = function(site, name)
        local target = target_of(site, model[1] .. " " .. name)
        if not rawget(target, model[3]) then native.internal("test/model/" .. model[1])(site, target, target_of) end
        return target
      end }
  end
  class.method { "now", returns = "number", returns_doc = "seconds since the test began",
    doc = "Read the virtual clock", run = function(site) return site.now end }
  declare_commands(module, class)
  declare_faults(module, class)
  declare_replay(class)
  return function(site) return class.new(site, "<site>") end
end
