-- One host of a HotDB site, reached by ssh.
local machine = require "local"
local output = require "hotdb.lib.output"
local shared = require "shared.machine"
local site = require "hotdb.site"

local M = {}
local Machine = shared.new_class()

--- `host`: a record from the inventory. Returns a machine as `shared.machine` has it, with
---   address            where this machine reaches it
---   internal_address   where the other nodes reach it (`hotdb_address`)
---   host               the record itself
function M.open(host)
  local one = shared.open(Machine, host)
  one.address, one.internal_address = host.address, host.vars.hotdb_address or host.address
  one.host = host
  return one
end

--- Whether a TCP port answers, seen from the host itself. Returns a boolean and the reason if not.
function Machine:port_answers(port)
  return machine.port_answers("127.0.0.1", port, { via = self.ssh, connect_timeout = "3s" })
end

-- One line for each process: pid, user, working folder and command line, separated by tabs. One grep selects them,
-- because a program for each of a host's thousands of processes takes seconds. The script matches its own shell, which
-- proves that the search works; the last line has that pid.
local PROCESSES = [[
for file in $(printf '%s\n' /proc/[0-9]*/cmdline | xargs grep -ls java); do
  folder=${file%/*}
  words=$(tr '\0\n' '  ' <"$file") || continue
  case $words in *java*) ;; *) continue ;; esac
  printf '%s\t%s\t%s\t%s\n' "${folder#/proc/}" "$(stat -c %U "$folder")" "$(readlink "$folder/cwd")" "$words"
done 2>/dev/null
echo "end $$"]]

--- All Java programs that run: a list of {pid, user, folder, command}. `folder`: their working folder.
function Machine:java_programs()
  local what, list, has_own = "the search for Java processes", {}, false
  local lines = output.lines(self.name, what, self:read({ "sh", "-c", PROCESSES }).stdout)
  local last = table.remove(lines)
  for _, line in ipairs(lines) do
    local pid, user, folder, command = line:match("^(%d+)\t([^\t]*)\t([^\t]*)\t(.*)$")
    if not pid then output.unknown(self.name, what, line) end
    has_own = has_own or last == "end " .. pid
    if not command:find("xargs grep -ls java", 1, true) then
      list[#list + 1] = { pid = tonumber(pid), user = user, folder = folder, command = command }
    end
  end
  if not has_own then output.unknown(self.name, what, last) end
  return list
end

--- Makes the folder for packages and dumps, for the login alone. Call it in a step.
function Machine:make_work_folder() self.ssh:mkdir(site.work_folder, { mode = "0700", parents = true }) end

return M
