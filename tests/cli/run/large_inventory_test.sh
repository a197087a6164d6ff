#!/usr/bin/env bash
# The journal has a short form of many hosts. A resume must get from it exactly the hosts with which the run began.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"

cat >describe.lua <<'END'
local function describe(value)
  if type(value) ~= "table" then return type(value) .. " " .. tostring(value) end
  local lines = {}
  for key, element in next, value do lines[#lines + 1] = key .. " " .. describe(element) end
  table.sort(lines)
  return (getmetatable(value) == "list" and not lines[1] and "[" or "{") .. table.concat(lines, ",") .. "}"
end
return function()
  for _, host in ipairs(require("ops.inventory").hosts()) do print(describe(host)) end
end
END
echo 'require "describe"()' >direct.lua
cat >later.lua <<'END'
local describe = require "describe"
return require("ops.procedure").define { summary = "Describe", uses = {}, run = function(ctx)
  ctx:confirm("continue", { text = "Continue?" })
  describe()
end }
END
printf '%s\n' '[defaults]' 'inventory = hosts' 'hash_behaviour = merge' >ansible.cfg

write_site() {
  mkdir -p group_vars host_vars
  {
    printf '%s\n' '[named]' 'n[1:60]' '[behind]' 'b[1:20]' '[behind:vars]' via=b3 opshost_via=b3 '[own]'
    for i in {1..20}; do
      echo "a$i ansible_host=10.0.0.$i rack=$i"
      echo "p$i ansible_port=$((22 + i % 2)) ansible_user=u$((i % 3))"
      echo "f$i rack=$i.$((i % 2)) flag=$( ((i % 3)) && echo false || echo True)"
      echo "s$i mysql_password=env:P"
      echo "t$i ansible_host='{{ inventory_hostname }}.example'"
      echo "d$i"
      echo "z$i rack=$( ((i % 3)) && echo "$i" || echo None)"
      echo "limits: { $( ((i % 2)) && echo z || echo b): $i, list: [] }" >"host_vars/d$i.yml"
    done
  } >hosts
  cat >group_vars/all.yml <<'END'
rack: 0
limits: { soft: 1.0 }
db_password: Plain-Example-1
label: "{{ inventory_hostname }} {{ ansible_host }} {{ rack }} {{ lookup('env', 'STAGE') }}"
pair: ["{{ hostvars[inventory_hostname].rack }}", "{{ hostvars.a2.label }}", "{{ limits }}"]
sometimes: "{{ db_password if rack == 7 else missing if rack == 8 else 'open' }}"
half: "{{ (rack or 0) / 2 }}"
empty: "{{ {} if rack == 4 else [] }}"
END
}

for inventory in hosts ansible.cfg; do
  write_site
  export OPSHOST_STATE=$PWD/state-$inventory
  STAGE=first run run -i "$inventory" direct.lua
  exits 0 "$inventory: the hosts, each resolved by itself"
  mv "$TMPDIR/stdout" expected
  STAGE=first run run -i "$inventory" later.lua
  exits 3 "the run stops before it uses a host"
  holds "most hosts have the short form" test "$(grep -rho '"like"' "$OPSHOST_STATE" | wc -l)" -gt 150
  same "the journal has no password" "" "$(grep -rl Plain-Example-1 "$OPSHOST_STATE")"
  rm -r hosts group_vars host_vars
  STAGE=second run resume --yes last
  exits 0 "the resume, without the inventory"
  same "it has the same hosts" "" "$(grep '^{' "$TMPDIR/stdout" | diff expected - | head -4)"
done

cat >url.lua <<'END'
local ops = require "ops"
return require("ops.procedure").define { summary = "Use a URL", uses = {}, run = function(ctx)
  local text = ops.template.render("{{ url }} {{ db.password }} {{ db.port }} ", nil, { host = "n2" })
  print(((text .. ops.inventory.host("n2").vars.own_url):gsub("%p+", " ")))
  ctx:confirm("continue", { text = "Continue?" })
end }
END
mkdir group_vars
for count in 2 200; do
  echo "n[1:$count]" >hosts
  printf '%s\n' 'url: pg://app:word@db' 'own_url: pg://app:word@{{ inventory_hostname }}' 'phrase: other' \
    'db: { password: "{{ phrase }}", port: 1 }' >group_vars/all.yml
  run run -i ansible.cfg url.lua
  exits 3 "$count hosts with values that a journal blanks"
  prints 'pg app word db other 1 pg app word n2'
  sed -i 's/@db/@new/; s/port: 1/port: 2/' group_vars/all.yml
  run resume --yes last
  holds "an edited one is refused" grep -q 'url of "n2" seems to contain a password' "$TMPDIR/stderr"
  sed -i 's/@new/@db/' group_vars/all.yml
  run resume --yes last
  exits 0 "the resume has the original values"
  prints 'pg app word db other 1 pg app word n2'
done
finish
