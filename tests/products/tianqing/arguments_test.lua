-- Flags in the containers of a deployment, in the forms in which they are written.
local arguments = require "tianqing.lib.arguments"
local t = require "testing"
local test = t.test

local function deployment(container)
  container.name = container.name or "web"
  return { metadata = { name = "web" }, spec = { template = { spec = { containers = { container } } } } }
end

test("the value of a flag in each form", function()
  for _, args in ipairs {
    { "-control.type=config" }, { "--control.type=config" }, { '-control.type="config"' },
    { "-control.type", "config" }, { "-a=1", "exec server -control.type=config -b" },
    { "exec server -control.type='config'" },
  } do
    t.equal(arguments.get(deployment { args = args }, "control.type"), "config")
    t.equal(arguments.get(deployment { command = args }, "control.type"), "config")
  end
  for _, args in ipairs { {}, { "-control_type=config" }, { "-my.control.type=config" }, { "control.type=config" } } do
    t.equal(arguments.get(deployment { args = args }, "control.type"), nil)
  end
end)

local function changed(container, value)
  local fields, problem = arguments.change(deployment(container), "control.type", value)
  return fields and fields.spec.template.spec.containers or problem
end

test("a flag is changed in its place, added at the end, and taken out with its value", function()
  t.equal(changed({ args = { "-a", "-control.type=x", "-b" } }, "config"),
    { { name = "web", args = { "-a", "-control.type=config", "-b" } } })
  t.equal(changed({ args = { "-control.type", "x", "-b" } }, "config"),
    { { name = "web", args = { "-control.type=config", "-b" } } })
  t.equal(changed({ args = { "-a" }, command = { "server" } }, "config"),
    { { name = "web", args = { "-a", "-control.type=config" } } })
  t.equal(changed({ command = { "server" } }, "config"),
    { { name = "web", command = { "server", "-control.type=config" } } })
  t.equal(changed({ args = { "-a", "-control.type=x" } }, nil), { { name = "web", args = { "-a" } } })
end)

test("where the place of a flag is not known, nothing is guessed", function()
  t.equal(changed({}, "config"), "its arguments come from the image")
  for _, container in ipairs {
    { command = { "sh", "-c", "server -a" } }, { args = { "server -a" } }, { args = { "-c", "exec server -a" } },
    { command = { "sh" }, args = { "-c", "start" } }, { command = { "/bin/bash", "-ec" }, args = { "start" } },
    { command = { "sh", "-c", "start" }, args = { "-a" } },
  } do
    t.equal(changed(container, "config"), "its arguments are a shell command line")
  end
  t.equal(changed({ command = { "server" }, args = { "-c", "site.conf" } }, "config"),
    { { name = "web", args = { "-c", "site.conf", "-control.type=config" } } })
end)
