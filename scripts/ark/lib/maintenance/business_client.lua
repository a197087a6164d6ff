-- Reads a business database with the mysql client of its host, for the closing check of ark.maintenance.start. Sites'
-- recordings of a start have these calls.
local answers = require "ark.lib.answers"
local ops = require "ops"
local secret = require "ops.secret"
local settings = require "ark.recovery.settings"
local server_text = require "shared.lib.server.text"

local M = {}

-- The password comes from stdin, so that no process list shows it.
local CLIENT = 'IFS= read -r MYSQL_PWD; export MYSQL_PWD; exec mysql --no-defaults --batch -h127.0.0.1 "$@"'

--- Returns {side, look, query}, as ark.lib.recovery.database_server describes them.
---@param machine any
---@param port integer
---@param identity fun(): table  a new `side`
---@return table
function M.server(machine, port, identity)
  local vars = machine.host.vars
  local function ask(sql)
    local result, failure = ops.try(function()
      return machine.ssh:read({ "sh", "-c", CLIENT, "sh", "-P" .. port, "-u" .. vars.dbnode_user,
        "--connect-timeout=" .. math.ceil(ops.seconds(settings.times.connect)), "-e", sql },
        { stdin = vars.dbnode_password and secret.from(vars.dbnode_password) or "", accept = "any" })
    end, { "ssh.*", "secret.*" })
    if result and result.exit_code == 0 then return result.stdout end
    return nil, failure and failure.message or result.stderr:gsub("%s+$", "")
  end
  local function look()
    local side, text, problem = identity(), ask("SELECT @@global.read_only AS read_only\\G SHOW SLAVE STATUS\\G")
    local read_only = text and text:match("read_only: (%w+)")
    side.container_runs, side.server_runs = true, read_only ~= nil
    if read_only then
      side.role = (read_only == "0" or read_only == "OFF") and "RW" or "RO"
      side.replication = answers.replication(text)
    elseif problem and problem:find("ERROR 200[23]") then
      side.error = "its server does not answer"
    else
      side.is_unknown, side.error = true, "it cannot be queried: " .. (server_text.message(problem)
        or "the output of mysql is unknown")
    end
    return side
  end
  return { side = identity(), look = look, query = function(sql)
    local text, problem = ask(sql)
    return text and answers.rows(text), problem
  end }
end

return M
