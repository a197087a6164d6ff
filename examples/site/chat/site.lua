-- Reports the end of each run to a chat. CHAT_WEBHOOK has the URL; as a secret it appears in no message.
local http, secret = require "http", require "ops.secret"

return {
  uses = { http = "change" },
  on_finish = function(run)
    local text = ("%s by %s: %s (run %s) %s"):format(run.procedure, run.user, run.state, run.id or "not begun",
      run.error or "")
    -- Slack would read <...> in a server's message as a link or a mention.
    text = text:gsub("[&<>]", { ["&"] = "&amp;", ["<"] = "&lt;", [">"] = "&gt;" })
    http.post(secret.env("CHAT_WEBHOOK"), { json = { text = text } })
  end,
}
