-- The Lua part of `http`.
local native = ...

local module = native.internal("declare").module("http", "Requests to web servers")

for _, name in ipairs { "get", "head", "query", "post", "put", "patch", "delete" } do
  module.exports[name] = native.internal("http/headers")(module.exports[name])
end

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

module.fn { "retry_after",
  params = { { "response", "any", "a response, or the `detail` of the error http.status" } },
  returns = "number?",
  returns_doc = "seconds; nil if the header is missing or invalid",
  doc = "Read how long a response asks to wait, from its header Retry-After; ops.retry does this itself",
  example = [[
print(require("http").retry_after { status = 429, headers = { ["retry-after"] = "120" } })]],
  run = function(response)
    if type(response) ~= "table" or type(response.headers) ~= "table" then
      error(native.new_error("usage.argument",
        'http.retry_after: argument 1 "response": expected a response, got ' .. native.describe(response)), 0)
    end
    return native.internal("retry_after").seconds(response.headers)
  end,
}

return module.seal()
