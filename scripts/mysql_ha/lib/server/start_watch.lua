-- The watch of shared.lib.server.start_failure for MySQL and MariaDB.
local list, server_log = require "ops.list", require "shared.lib.server.log"
local start_failure = require "shared.lib.server.start_failure"

-- The arguments are a command that prints process ids. A server redirects its stderr to its error log. The slow and the
-- general log are left out, because they have the clients' statements.
local FILES = [[
for pid in $("$@"); do readlink "/proc/$pid/fd/2"; done
options=$(my_print_defaults mysqld server mariadb mariadbd mysqld_safe)
data=$(printf '%s\n' "$options" | sed -n 's/^--datadir=//p' | tail -n 1)
cd "${data:-/var/lib/mysql}" || cd /
printf '%s\n' "$options" | sed -n 's/^--log[-_]error=\(.*\)/\1\n\1.err/p'
printf '%s\n' *.err /var/log/mysql/error.log /var/log/mysql/*.err /var/log/mysqld.log /var/log/mysql/mysqld.log \
  /var/log/mariadb/mariadb.log]]

local BANNERS = { "%[Note%] Starting MariaDB ", " starting as process %d" }
local ERRORS = { "%[ERROR%]", "^%S*mysqld: ", "^%S*mariadbd: ", "^Fatal error" }

---@param lines string[]
---@return string[]
local function errors(lines)
  return list.filter(lines, function(line)
    return server_log.matches(line, ERRORS) and not line:find(" Aborting$") and not line:find("ready for connections")
  end)
end

---@param ctx ops.procedure.Context
---@param server mysql_ha.Server  with ssh
---@return shared.StartWatch
return function(ctx, server)
  local control = server:control()
  return start_failure.watch(ctx, server.name, control,
    { files = FILES, arguments = control.pids(), banners = BANNERS, errors = errors })
end
