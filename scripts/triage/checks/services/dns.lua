-- The check services.dns: name servers that do not answer. They are queried only after a service has logged a failed
-- lookup, because a host that needs no DNS is healthy without it.
local evidence = require "triage.lib.logs.evidence"
local list = require "ops.list"
local settings = require("triage.library").settings

-- What glibc, Java, curl, Go, Node.js and nginx log for a lookup without an answer.
local FAILURES = "Temporary failure in name resolution|Temporary failure resolving|UnknownHostException"
  .. "|Could not resolve host|lookup [^ ]+ on [^ ]+:53:|EAI_AGAIN|could not be resolved"

-- Where such a line has the name.
local NAMES = { "server on '([%w._-]+)'", "host='([%w._-]+)'", 'host name "([%w._-]+)"', "resolving '([%w._-]+)'",
  "UnknownHostException: ([%w._-]+)", "resolve host:? ([%w._-]+)", "lookup ([%w._-]+) on ", "EAI_AGAIN ([%w._-]+)",
  "getaddrinfo for ([%w._-]+)", "([%w._-]+) could not be resolved" }

-- $1 is the pattern, and $2 the age of the oldest line in seconds. Without --reverse, systemd 252 gives the first
-- lines of the period instead of the last.
local LOG = [[lines=$(journalctl -q --system --no-pager --reverse -n 1000 -o short-iso --since "-$2 s" 2>/dev/null)
[ -n "$lines" ] || journalctl -q --system --no-pager -n 1 2>/dev/null | grep -q . || exit 3
printf '%s\n' "$lines" | grep -E "$1" | head -n 1]]

-- Sends each name server a query for the root's SOA record. Any answer counts, also a refusal.
-- The stub of systemd-resolved always answers, so its own name servers are queried.
local PROBE = [=[command -v bash >/dev/null || exit 127
file=/etc/resolv.conf
grep -q '^nameserver[[:space:]]*127\.0\.0\.53' $file && file=/run/systemd/resolve/resolv.conf
[ -r $file ] || exit 1
for server in $(awk '$1 == "nameserver" && ++count <= 3 { print $2 }' $file); do
  { bash -c 'exec 3<>"/dev/udp/$0/53" || exit
    for try in 1 2; do printf "AA\1\0\0\1\0\0\0\0\0\0\0\0\6\0\1" >&3 && read -r -t 2 -n 1 <&3 && exit; done' "$server"
    echo "$? $server"; } 2>/dev/null &
done
wait]=]

-- Prints the entry. The name servers are not queried, so this does not wait for them.
local HOSTS_ENTRY = 'getent -s files hosts -- "$1" | sed "s/^/entry /"'

---@param host triage.Host
---@param report triage.Report
---@return nil
return function(host, report)
  -- A site's copy of the area may select every host.
  if not host.survey.has.systemd then return end
  local log = host:read({ "sh", "-c", LOG, "sh", FAILURES, ("%d"):format(settings.recent) }, { accept = { 0, 3 } })
  if log.exit_code ~= 0 then return report:not_seen("the logs of units (needs root, or the group adm)") end
  local line = log.stdout:match("^%S+ %S+ ([^\n]+)") or log.stdout:match("%S[^\n]*")
  if not line then return end
  local result = host:read { "sh", "-c", PROBE }
  if result.exit_code ~= 0 then
    return report:not_seen("whether its name servers answer (needs bash and resolv.conf), after failed lookups")
  end
  local servers = {}
  for code, address in result.stdout:gmatch("(%d+) (%S+)") do
    servers[#servers + 1] = { address = address, answers = code == "0" }
  end
  local silent = list.map(list.filter(servers, function(one) return not one.answers end),
    function(one) return one.address end)
  table.sort(silent)
  if servers[1] and not silent[1] then
    return report:note("a service has logged a failed DNS lookup, but the name servers answer now")
  end
  local name
  for _, form in ipairs(NAMES) do name = name or line:match(form) end
  if name and host:read({ "sh", "-c", HOSTS_ENTRY, "opshost-triage", name }).stdout:find("^entry ") then
    return report:note(("a service has logged a failed lookup of %s, but /etc/hosts has that name now"):format(name))
  end
  -- The host may never have needed DNS, and then the new name is the fault.
  local start = name and name .. " does not resolve, and " or "DNS fails: "
  report:problem { stage = "resource", cause = "dns", subjects = { "resource:dns" }, evidence = { evidence(line) },
    next = { sh = { "cat", "/etc/resolv.conf" } },
    text = not servers[1] and start .. "the host has no name server"
      or (#silent == #servers and start .. "no name server answers (%s)" or "a name server does not answer (%s)")
      :format(table.concat(silent, ", ")) }
end
