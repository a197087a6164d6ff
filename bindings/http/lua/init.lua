-- The Lua part of `http`.
local native = ...

local module = native.internal("declare").module("http", "Requests to web servers")

--- Failures of the server. Mistakes of the script, such as a missing certificate file, are raised.
local UNHEALTHY = { "http.status", "http.unreachable", "http.connection_lost", "http.tls", "http.protocol",
  "http.timeout",
  "http.redirect" }

module.fn { "answers",
  params = { { "url", "string|secret", "the URL" },
    { "options", "any", "RequestOptions; the default `timeout` is 5s" } },
  returns = "boolean",
  returns_doc = "true for an accepted status. The second result is the status or the failure, for `verify`",
  waits = true,
  timeout = "5s",
  raises = { "http.tls_file", "http.permission" },
  doc = "Health check: report whether a GET request succeeds",
  run = function(url, given)
    local options = native.globals.require("ops.table").merge({ timeout = "5s" }, given or {})
    local response,
      failure = native.internal("waiting").try(function() return module.exports.get(url, options) end, UNHEALTHY)
    if failure then return false, failure.message end
    return true, "HTTP " .. response.status
  end,
}

return module.seal()
