-- Try a server's health check before the first change, and use it after the change and after a rollback.
local library, param = require "ops.library", require("ops.procedure").param
local hosts, probe = require "everyday.lib.hosts", require "everyday.lib.url_probe"
local warn_operator = require "everyday.lib.warn_operator"

local ADVICE = {
  name = "Use a name that this machine can resolve, or write ADDRESS in the URL for the host's address",
  certificate = "Use a name that the certificate has, and make this machine trust its CA",
}
local LONGEST_QUOTE = 200

---@param result everyday.Probe
---@param version string?
---@return boolean
---@return string
local function passes(result, version)
  if not result.response or not version then return result.response ~= nil, result.seen end
  local page = result.response.body
  if page:find("%f[%w.]v?" .. version:gsub("%p", "%%%0") .. "%f[^%w.-]") then return true, result.seen end
  return false, ("the page does not show the version %s: %s"):format(version, page:sub(1, LONGEST_QUOTE))
end

local health = {}

health.page = library.fn {
  name = "health.page", arguments = { "ctx", "host", "url", "options" },
  doc = [[
Request the health check of an ssh host now, and return `verify` and `verify_undo` for a handler or a step. Call it for
all hosts before the first change. In `url`, HOST is the host's name, and ADDRESS its address. The request comes from
this machine, and `uses` needs `http = "observe"`.

- The run is refused if even a healthy server would fail the check: the name has no address, or the certificate is for
  another name or from an unknown CA.
- Any other failure is a warning, because the run may be the repair. `verify_undo` then always passes, so that a
  rollback can finish. The result's `was_healthy` is false.]],
  options = {
    version = param.string { optional = true, doc = "the page must show this version after the change" },
    old_version = param.string { optional = true, doc = "it must show this one now, and after a rollback" },
    is_new = param.boolean { default = false, doc = "true, for a first installation: nothing is requested now" },
  },
  example = [[
local page = health.page(ctx, host, "http://ADDRESS:8080/version", { version = "2.0", old_version = "1.9" })
ctx:handler("restart", { run = restart, verify = page.verify, verify_undo = page.verify_undo }, function()
  on:link("/srv/shop/current", "/srv/shop/releases/2.0")
end)]],
  run = function(ctx, host, url, options)
    local name = hosts.name(host)
    local address = url:gsub("%f[%w]%u+%f[%W]", { HOST = name, ADDRESS = hosts.address(host) })
    local was_healthy = not options.is_new and ctx:fact("health of " .. name, function()
      local result = probe(address)
      if result.obstacle then
        ctx:refuse(("the health of %s cannot be checked: %s. %s"):format(name, result.seen, ADVICE[result.obstacle]))
      end
      local is_healthy, seen = passes(result, options.old_version)
      if not is_healthy then
        warn_operator(ctx, ("%s fails its health check already: %s. If the server works, correct the URL; otherwise"
          .. " the run will fail there too"):format(name, seen))
      end
      return is_healthy
    end, { if_unrecorded = false })
    return {
      was_healthy = was_healthy,
      verify = function() return passes(probe(address), options.version) end,
      verify_undo = function()
        if not was_healthy then return true, "not checked, because it did not pass before the run" end
        return passes(probe(address), options.old_version)
      end,
    }
  end,
}

return health
