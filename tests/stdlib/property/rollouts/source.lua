-- Writes the procedure of a rollout as Lua. It has no host parameter, so that nothing keeps a later run from its hosts.
local subjects = require "stdlib.property.rollouts.subjects"

local source = {}

local PROCEDURE = [[
local parts, procedure = require "parts", require "ops.procedure"
local CODES = { "local.*", "ssh.*", "docker.*", "ensure.*" }
return procedure.define { summary = "Roll out",
  uses = { ["local"] = "destroy", ssh = "destroy", docker = "destroy" },
  params = { release = procedure.param.integer { optional = true, doc = "in place of the setting" } },
  run = function(ctx, p)
    local release, hosts = p.release or $release, { "$hosts" }
    local function roll_out(host)
      local target, dir, on = parts.open(ctx, host)
      ctx:handler("restart", { run = function() parts.restart(target, dir) end }, function()
        $body
        ctx:step("check", { run = function() parts.check(target, dir) end })
      end)
      $after
    end
    $fan_out
  end }
]]

local FAN_OUTS = {
  rolling = "ctx:rolling(hosts, { serial = 1 }, roll_out)",
  each = "ctx:each(hosts, { parallel = 1 }, roll_out)",
  collect = 'ctx:log(#ctx:each(hosts, { parallel = 1, on_error = "collect" }, roll_out).failed .. " failed")',
  try = 'ctx:each(hosts, { parallel = 1 }, function(host) ctx:try("try", function() roll_out(host) end, CODES) end)',
}

local READ_THE_RELEASE = {
  module = 'require "release"',
  ["data file"] = 'tonumber(require("local").read_file "release.txt")',
  environment = 'tonumber(os.getenv "RELEASE")',
}

local function steps(kinds, indent)
  local lines = {}
  for i, kind in ipairs(kinds) do lines[i] = subjects[kind].step end
  return table.concat(lines, "\n" .. indent)
end

--- The files that give the procedure this release, as name -> text.
function source.files(case, release)
  local procedure = PROCEDURE:gsub("%$([%l_]+)", { release = READ_THE_RELEASE[case.source] or release,
    hosts = table.concat(case.hosts, '", "'), body = steps(case.body, "        "), after = steps(case.after, "      "),
    fan_out = FAN_OUTS[case.fan_out] })
  return { ["deploy.lua"] = procedure, ["release.lua"] = "return " .. release .. "\n",
    ["release.txt"] = release .. "\n" }
end

return source
