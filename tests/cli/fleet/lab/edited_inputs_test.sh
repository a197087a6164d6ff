#!/usr/bin/env bash
# The coordinator asks about an edited template for all shards, and gives them corrected connection details.
# opshost: any version
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
source "$OPSHOST_SOURCE/tests/cli/fleet/lab/world.sh"
inventory 3
fresh
mv hosts.yml right.yml
sed 's/h3: {/h3: {ansible_user: misspelt, /' right.yml >hosts.yml
echo '{{ inventory_hostname }} one' >app.j2
cat >p.lua <<END
local procedure = require "ops.procedure"
return procedure.define { summary = "Configure", shardable = true, uses = { ssh = "destroy" },
  params = { hosts = procedure.param.hosts { doc = "the hosts" } },
  run = function(ctx, p)
    ctx:each(p.hosts, {}, function(name)
      local host, path = require("ssh").connect { host = name }, "$world/" .. name
      ctx:handler("restart", { run = function() host:run { "grep", "-v", "h2 one", path } end }, function()
        require("ops.ensure").on(ctx, host, { backups = "$world/backups" }):template("app.j2", path, { name = "conf" })
      end)
    end)
  end }
END
long run p.lua --inventory hosts.yml --hosts @all "${on[@]}" --shards 1 --parallel 1 --with app.j2
exits 2 "the restart of h2 fails"
echo '{{ inventory_hostname }} two' >app.j2
run resume last
exits 3 "the coordinator asks"
long resume last --edited --inventory right.yml --json
exits 7 "the resume with both corrections"
holds "names the finished host" grep -qF "\"old_content\":[{\"host\":\"h1\",\"path\":\"h1/conf\",\"source\":\"$PWD/app.j2\"}]" "$TMPDIR/stdout"
same "the files" $'h1 one\nh2 two\nh3 two' "$(cat "$world"/h?)"
finish
