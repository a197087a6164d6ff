-- Counts the requests of an access log by status, and the failed ones by client.
local statuses, clients = {}, {}
for line in require("local").lines(require("ops").args[1]) do
  local client, status = line:match('^(%S+) %S+ %S+ %[[^%]]*%] "[^"]*" (%d+)')
  statuses[status] = (statuses[status] or 0) + 1
  if status == "500" then clients[client] = (clients[client] or 0) + 1 end
end
for status, count in pairs(statuses) do print(status .. " " .. count) end
for client, count in pairs(clients) do print(client .. " " .. count) end
