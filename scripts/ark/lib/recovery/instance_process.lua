-- Whether the server of a business database has a process. The default command finds every process that names the
-- server's directory, so also the `tail` with which an operator follows its log during the incident.
local list = require "ops.list"
local site = require "ark.site"

local M = {}

-- Any other program counts as the server, because an overlooked server could become a second primary.
local VIEWERS_AND_CLIENTS = { "cat", "grep", "less", "more", "tail", "tailf", "vi", "view", "vim", "watch", "sudo",
  "mysql", "mysqladmin", "mariadb", "mariadb-admin" }

---@param listing string  of `pgrep -l`
---@return boolean
local function may_have_server(listing)
  for line in listing:gmatch("[^\n]+") do
    if not list.contains(VIEWERS_AND_CLIENTS, line:match("^%d+ (%S+)") or line) then return true end
  end
  return listing == ""
end

---@param host ssh.Host
---@param command string[]  the setting `commands.instance_process`, with the port
---@return boolean
function M.exists(host, command)
  local options = { as_user = site.docker.as_user, accept = { 0, 1 } }
  if host:read(command, options).exit_code ~= 0 then return false end
  local matches_arguments = #command == 3 and command[1] == "pgrep" and command[2] == "-f"
  if not matches_arguments then return true end
  local named = host:read({ "pgrep", "-lf", command[3] }, options)
  return named.exit_code == 0 and may_have_server(named.stdout)
end

return M
