-- Compares test_conf and conf with what the daemon does with a generated file, on host c.
local keepalived = require "keepalived"
local lab = require "bindings.keepalived.lab.support"
local mutations = require "bindings.keepalived.lab.mutations"
local t = require "testing"

local differential = {}

local CONF, PART = "/etc/keepalived/keepalived.conf", "/etc/keepalived/part.inc"

-- Interfaces that lead nowhere.
local SET_UP = [[
for n in 0 1; do ip link add d$n up type veth peer name e$n && ip link set e$n up || exit; done
ip address add 198.51.100.1/24 dev d0 && ip address add 203.0.113.1/24 dev d1]]

-- Runs the daemon until it ends or no instance waits any longer. Prints its states and the kernel's addresses.
local RUN = [[
cd /tmp && rm -f keepalived.data /run/keepalived*.pid /run/vrrp.pid && : >daemon.log
keepalived -n -l -i c >daemon.log 2>&1 &
pid=$!
until grep -qi 'VRRP child process' daemon.log || ! kill -0 $pid; do sleep 0.02; done
outcome=ended faults=0
while pgrep -P $pid >/dev/null && ! grep -q 'died: Respawning' daemon.log; do
  rm -f keepalived.data; kill -USR1 $pid; sleep 0.1
  [ -s keepalived.data ] && ! grep -Eq '^   State = (BACKUP|INIT)' keepalived.data || continue
  # An instance is in FAULT until its script has run.
  grep -q '^   State = FAULT' keepalived.data && grep -q 'Init state = INIT' keepalived.data && continue
  # Old versions call themselves MASTER one advert before they add the addresses.
  faults=$((faults + 1)); [ $faults -lt 3 ] || { outcome=runs; break; }
done
echo "outcome $outcome"
[ $outcome = ended ] || grep '^   State = ' keepalived.data
ip -o -4 address
# After SIGTERM a master waits a second. Only in strict mode has it more to remove than addresses: firewall rules.
if [ $outcome = runs ] && ! grep -q strict /etc/keepalived/keepalived.conf; then
  kill -KILL $pid $(pgrep -P $pid)
else
  kill $pid
fi
wait $pid
ip -o -4 address | awk '$4 ~ /\.10[01]\// { print "address del", $4, "dev", $2 }' | ip -force -batch -
rm -f keepalived*.data /run/keepalived*.pid /run/vrrp.pid
sed 's/^/log: /' daemon.log]]

local function listed(set)
  local list = {}
  for address in pairs(set) do list[#list + 1] = address end
  table.sort(list)
  return table.concat(list, " ")
end

local function run_daemon()
  local output = lab.c:run({ "sh", "-c", RUN }, { timeout = "60s" }).stdout
  local has_ended, held = output:find("outcome ended", 1, true) ~= nil, {}
  for address in output:gmatch " inet (%d+%.%d+%.%d+%.10[01])/" do held[address] = not has_ended or nil end
  return { has_ended = has_ended, held = held, has_fault = output:find("State = FAULT", 1, true) ~= nil,
    output = output }
end

-- Host c as if its keepalived could not test, so that the reader alone decides.
local without_test = { read = function(command, options)
  if command[4] == "test" then return { stdout = "/.o\n\nexit 127\n", stderr = "", exit_code = 0 } end
  return lab.c:read(command, options)
end }

local function read_addresses(node)
  local set = {}
  for _, instance in ipairs(node:conf().instances) do
    for _, entry in ipairs(instance.addresses) do set[entry.address:match "^[^/]+"] = true end
  end
  return listed(set)
end

-- Why the verdict does not match the daemon; nil: it does.
local function mismatch(node, verdict, case, daemon)
  local wanted, held = listed(case.addresses), listed(daemon.held)
  if not verdict.usable then
    -- The reader alone refuses every error that it finds.
    local is_too_strict = held == wanted and verdict.tested_by == "keepalived"
    return is_too_strict and "refused, and the daemon takes all addresses" or nil
  end
  if daemon.has_ended then return "usable, and the daemon ends" end
  if held ~= wanted and #verdict.changed == 0 then return "nothing found, and the daemon takes only: " .. held end
  if not daemon.has_fault and held ~= read_addresses(node) then
    return ("conf() has %s, and the daemon takes %s"):format(read_addresses(node), held)
  end
end

local function compare(names, failures)
  local case = mutations.case(names)
  lab.c:write_file(CONF, case.text)
  lab.c:write_file(PART, case.part)
  local daemon = run_daemon()
  for _, place in ipairs { lab.c, without_test } do
    local node = keepalived.node(place)
    local verdict = node:test_conf()
    local why = mismatch(node, verdict, case, daemon)
    if why then
      failures[#failures + 1] = ("%s, tested by %s: %s"):format(table.concat(names, " + "), verdict.tested_by, why)
      print(failures[#failures], "\nfatal: " .. table.concat(verdict.fatal, "; "),
        "\nchanged: " .. table.concat(verdict.changed, "; "), "\n" .. case.text .. daemon.output)
    end
  end
end

--- Compares the cases `fixed`, lists of mutations, and `count` random ones. SEED repeats a run.
function differential.run(fixed, count, usual_seed)
  local seed = tonumber(os.getenv "SEED" or "") or usual_seed or 2
  print("SEED=" .. seed)
  math.randomseed(seed)
  local failures = {}
  lab.c:run { "sh", "-c", SET_UP }
  local ok, failure = pcall(function()
    for _, names in ipairs(fixed) do compare(names, failures) end
    for _ = 1, count do compare(mutations.choose(), failures) end
  end)
  lab.c:run { "sh", "-c", "ip link del d0; ip link del d1; rm -f " .. CONF .. " " .. PART }
  if not ok then error(failure, 0) end
  t.equal(failures, {})
end

return differential
