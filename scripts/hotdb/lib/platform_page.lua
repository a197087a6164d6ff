-- The web page of the management platform.
local http = require "http"
local ops = require "ops"
local site = require "hotdb.site"

local M = {}

--- Whether the page answers on the platform's own host. A redirect or a request to log in counts.
---@param platform any a `hotdb.lib.program`
---@param port integer
---@return boolean
---@return string seen
function M.answers(platform, port)
  local answer, failure = ops.try(function()
    return http.get(("http://127.0.0.1:%d/"):format(port), { via = platform.machine.ssh, proxy = "none",
      follow = false, accept = "any", timeout = site.times.page })
  end, { "http.*" })
  if failure then return false, "its page does not answer: " .. failure.message end
  return answer.status < 500, ("its page answers with status %d"):format(answer.status)
end

return M
