#!/usr/bin/env -S opshost run
-- Posts its input to a chat, unless it is empty: ./backup.sh 2>&1 | chat_alert.lua "Backup failed"
-- CHAT_WEBHOOK has the URL of a Slack or Mattermost webhook; as a secret it appears in no message.
local http, machine, ops = require "http", require "local", require "ops"
local param = require("ops.procedure").param

local p = ops.options {
  summary = "Post the standard input to a chat, unless it is empty",
  params = {
    title = param.string { default = "Alert", doc = "the first line of the message" },
    lines = param.integer { default = 20, doc = "how many of the last lines to post" },
  },
  positional = { "title" },
}

local lines = {}
for line in machine.stdin_lines() do
  if line:find("%S") then table.insert(lines, line) end
  if #lines > p.lines then table.remove(lines, 1) end
end
if #lines == 0 then return end

local text = ("%s (%s)\n%s"):format(p.title, ops.format_time(os.time()), table.concat(lines, "\n"))
-- Slack would read <...> as a link or a mention. It decodes only these three entities.
text = text:gsub("[&<>]", { ["&"] = "&amp;", ["<"] = "&lt;", [">"] = "&gt;" })
ops.retry(function() http.post(ops.secret.env("CHAT_WEBHOOK"), { json = { text = text } }) end)
