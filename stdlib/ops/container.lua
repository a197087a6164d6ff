-- Containers for operators: find one, check its health, start and stop many in order.
local native = ...

local declare = native.internal("declare")
local fan_out = native.internal("fan_out")
local waiting = native.internal("waiting")

local module = declare.module("ops.container", "Find a container, run its health probe, start and stop many in order", {
  doc = [[
Works with an engine of `docker.connect`, or with several engines of `docker.cluster`.]],
})

module.error("container.not_found", "no container matches", "use one of the names in the message")
module.error("container.ambiguous", "several containers match", "add conditions until only one matches")
module.error("container.no_probe", "the container has no label with a probe", "add it, or set the option `label`")

module.record("Which", "Conditions for a container; it must meet all of them", {
  { "name", "string", "its name" },
  { "pattern", "string", "a Lua pattern for its name: \"^mysql%-\"" },
  { "ip", "string", "its IPv4 or IPv6 address in a network; a fixed address also matches while it is stopped" },
  { "label", "string", "a label: \"role\" or \"role=broker\"" },
  { "timeout", "duration", "how long to wait for the list", default = "60s" },
})
module.record("ProbeOptions", "How to run a probe", {
  { "label", "string", "the label with the probe's shell line", default = "opshost.probe" },
  { "timeout", "duration", "how long the probe may take", default = "30s" },
})
module.record("ProbeResult", "The result of a probe", {
  { "healthy", "boolean", "its exit code was 0", required = true },
  { "exit_code", "integer", "its exit code", required = true },
  { "seen", "string", "its output", required = true },
})
module.record("ManyOptions", "How to start or stop several containers", {
  { "parallel", "integer", "number of containers at the same time; 1 keeps their order", default = 1 },
  { "grace", "duration", "for a stop: time until SIGKILL; default: each container's own setting" },
  { "timeout", "duration", "time limit for all containers together", default = "10m" },
})

local function has_label(summary, label)
  local name, value = label:match("^([^=]+)=(.*)$")
  if name then return summary.labels[name] == value end
  return summary.labels[label] ~= nil
end

-- Engines write IPv6 addresses in lower case.
local function has_address(summary, ip)
  for _, address in ipairs(summary.all_addresses) do
    if address == ip:lower() then return true end
  end
  return false
end

local function fits(summary, which)
  if which.name and summary.name ~= which.name then return false end
  if which.pattern and not summary.name:find(which.pattern) then return false end
  if which.ip and not has_address(summary, which.ip) then return false end
  return not which.label or has_label(summary, which.label)
end

local function described(which)
  local parts = {}
  for _, key in ipairs({ "name", "pattern", "ip", "label" }) do
    if which[key] then parts[#parts + 1] = key .. " " .. native.describe(which[key]) end
  end
  return table.concat(parts, ", ")
end

local MOST_NAMED = 20

-- With the host for a cluster, where containers on several hosts may have the same name.
local function names_of(summaries)
  local names = {}
  for i, summary in ipairs(summaries) do
    if i > MOST_NAMED then
      names[#names + 1] = "and " .. (#summaries - MOST_NAMED) .. " more"
      break
    end
    names[#names + 1] = summary.host and summary.host .. "/" .. summary.name or summary.name
  end
  if #names == 0 then return "there are none" end
  return table.concat(names, ", ")
end

local function raise(code, message)
  error(native.new_error(code, message), 0)
end

module.fn { "find",
  params = {
    { "source", "any", "an engine, or a cluster" },
    { "which", "Which", "which one" },
  },
  returns = "any",
  returns_doc = "the container",
  waits = true,
  raises = { "container.not_found", "container.ambiguous" },
  doc = "Find the container that matches; raises an error with a list if none or several do",
  run = function(source, which)
    local wanted = described(which)
    if wanted == "" then
      raise("usage.argument", "ops.container.find: give at least one of name, pattern, ip or label")
    end
    local all = waiting.deadline(which.timeout, function() return source:containers() end)
    local found = {}
    for _, summary in ipairs(all) do
      if fits(summary, which) then found[#found + 1] = summary end
    end
    if #found == 0 then raise("container.not_found", "no container with " .. wanted .. "; there are: "
      .. names_of(all)) end
    if #found > 1 then raise("container.ambiguous", #found .. " containers with " .. wanted .. ": "
      .. names_of(found)) end
    return source:container(found[1].id)
  end,
}

module.fn { "probe",
  params = {
    { "container", "any", "the container" },
    { "options", "ProbeOptions?", "label and timeout" },
  },
  returns = "ProbeResult",
  waits = true,
  raises = { "container.no_probe", "docker.not_running", "docker.timeout" },
  doc = "Run a container's health probe, which is a shell line in one of its labels, inside the container",
  run = function(container, options)
    local labels = container:inspect().Config.Labels or {}
    local line = labels[options.label]
    if not line then
      raise("container.no_probe", "container " .. container:name() .. " has no label "
        .. native.describe(options.label))
    end
    local result = container:read({ "/bin/sh", "-c", line }, { accept = "any", timeout = options.timeout })
    local seen = (result.stdout .. result.stderr):gsub("%s+$", "")
    return { healthy = result.exit_code == 0, exit_code = result.exit_code, seen = seen }
  end,
}

local function each_of(containers, options, fn)
  return waiting.deadline(options.timeout, function()
    return fan_out.each(containers, { parallel = options.parallel, on_error = "stop" }, fn)
  end)
end

module.fn { "start",
  params = {
    { "containers", "any[]", "the containers, in the order to start them" },
    { "options", "ManyOptions?", "number of parallel containers" },
  },
  returns = "any",
  returns_doc = "see ops.each",
  effect = "change",
  repeatable = true,
  touches = "containers",
  waits = true,
  raises = { "group.failed", "deadline.exceeded" },
  doc = "Start containers in order, until the first failure",
  run = function(containers, options)
    return each_of(containers, options, function(container) container:start() end)
  end,
}

module.fn { "stop",
  params = {
    { "containers", "any[]", "the containers, in the order to stop them" },
    { "options", "ManyOptions?", "number of parallel containers, grace and timeout" },
  },
  returns = "any",
  returns_doc = "see ops.each",
  effect = "change",
  repeatable = true,
  touches = "containers",
  waits = true,
  raises = { "group.failed", "deadline.exceeded" },
  doc = "Stop containers in order, until the first failure",
  run = function(containers, options)
    return each_of(containers, options, function(container) container:stop({ grace = options.grace }) end)
  end,
}

return module.seal()
