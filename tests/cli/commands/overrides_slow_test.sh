#!/usr/bin/env bash
# A site's copy of a built-in script is used or refused, never ignored: under a former path, with a few settings, with
# a module that is gone, or misspelt.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"

# own FILE <TEXT
own() { mkdir -p "own/$(dirname "$1")" && cat >"own/$1"; }
evaluates() { run eval --scripts own "$1"; }
warned() { grep -qF -- "$1" "$TMPDIR/stderr"; }

# Settings ----------------------------------------------------------------------------------------------------------------
own ark/site.lua <<<'return { times = { grace = "45s" }, drds_ports = { 1 }, held_back = { mine = true } }'
evaluates 'local s = require "ark.site" print(s.times.grace, s.times.broker_grace, s.parallel, #s.drds_ports, s.held_back.mine, s.held_back.broker)'
exits 0 "a few settings"
prints $'45s\t60s\t4\t1\ttrue\ttrue'
says_nothing
own ark/site.lua <<<'return { times = { graze = "45s" } }'
evaluates 'require("ark.site").times.grace'
exits 0 "a misspelt setting"
says <<<'HH:MM:SS warning: own/ark/site.lua: <*>"times.graze" is unknown<*>"grace"?'
own ark/site.lua <<<'local site = {}'
evaluates 'require "ark.site"'
holds "a file that returns nothing is refused" warned 'own/ark/site.lua replaces the settings ark.site, but returns no table'

rm -r own
run scripts export own ark.site
sed -i '/^site.parallel = /d; /^  grace = /d; s/database = true, broker = true/database = true/; s/, as_user = "root"//' own/ark/site.lua
evaluates 'local s = require "ark.site" print(s.parallel, s.times.grace, s.held_back.broker, s.docker.as_user)'
exits 0 "a full copy gets the settings that it lacks; removed entries of a map and optional settings stay removed"
prints $'4\t30s\tnil\tnil'
says_nothing

# Copies of modules -------------------------------------------------------------------------------------------------------
rm -r own
own ark/lib/snapshot.lua <<<'return { mine = true }'
evaluates 'local new = require "ark.lib.snapshot" print(new.mine, type(new.describe))'
exits 0 "a copy replaces the module, and gets the functions that it lacks"
prints $'true\tfunction'
own ark/lib/snapshot.lua <<<'local snapshot = require "ark.lib.snapshot" snapshot.mine = true return snapshot'
evaluates 'local new = require "ark.lib.snapshot" print(new.mine, type(rawget(new, "describe")))'
exits 0 "a copy can load the module that it replaces"
prints $'true\tfunction'

# Modules that have moved -------------------------------------------------------------------------------------------------
# procedure FILE CODE: its first step changes a file, and its second one runs the code.
procedure() {
  own "$1" <<END
return require("ops.procedure").define { summary = "s", uses = { ["local"] = "change" }, run = function(ctx)
  ctx:step("first", { repeatable = true, run = function() require("local").write_file("changed", "") end })
  ctx:step("second", { repeatable = true, run = function() $2 end })
end }
END
}
while read -r file module; do
  rm -r own
  own "$file" <<<'return {}'
  procedure mine.lua "require '$module'"
  run run --unchecked own/mine.lua
  exits 1 "$file"
  former=${file%.lua}
  message="opshost: own/$file replaces the built-in module ${former//\//.}, which has moved, so the library would run without your changes. Move the file to ${module//.//}.lua in its script folder, or delete it. If it is no copy, rename it"
  holds "the run is refused" warned "$message"
  holds "before its first step" test ! -e changed
  run check own
  exits 1 "check of $file"
  says <<<"$message"
  evaluates "require '$module'"
  exits 1 "the module is refused"
  evaluates 'require "zookeeper.lib.format" return 1'
  exits 0 "a script that does not need $module"
done <<'END'
ark/guards.lua ark.lib.guards
ark/maintenance/snapshot.lua ark.lib.snapshot
everyday/internal/compose_tag.lua everyday.lib.compose.tag
shared/internal/sync.lua shared.lib.sync
END
rm -r own
own hotdb/lib/config_steps.lua <<<'return {}'
run run --scripts own hotdb.upgrade.pair
exits 1 "the copy of a module that was split"
holds "its successor is named" warned 'or in hotdb/steps/config_db.lua, and delete the copy'
rm -r own
while read -r file procedure; do
  own "$file" <<<'return {}'
  run run --scripts own "$procedure"
  exits 1 "a copy of $file"
  holds "it is named" warned "own/$file replaces the built-in module"
  rm -r own
done <<'END'
ark/lib/recovery/pair.lua ark.recovery.control_database
hotdb/internal/sql_comments.lua hotdb.upgrade.node
ark/lib/recovery/broker_store.lua ark.recovery.broker
ark/lib/recovery/revival.lua ark.recover
ark/recovery/remake.lua ark.recovery.csb
ark/maintenance/network_steps.lua ark.maintenance.start
ark/lib/database_steps.lua ark.maintenance.stop
END
own mysql_ha/internal/effort.lua <<<'return {}'
run run --scripts own mysql_ha.failover
exits 1 "a built-in procedure that needs it indirectly"
holds "the copy is named" warned 'own/mysql_ha/internal/effort.lua replaces the built-in module'

# Copies that need a module which is gone ---------------------------------------------------------------------------------
rm -r own
procedure mysql_ha/failover.lua 'require "mysql_ha.lib.flags" error "stop"'
procedure mysql_ha/rebuild.lua 'require "mysql_ha.lib.gone"'
procedure mysql_ha/restart.lua 'require "mysql_ha.lib.single"'
own mysql_ha/lib/single.lua <<<'return { later = function() return require "mysql_ha.internal.flags" end }'
run run --scripts own --unchecked mysql_ha.rebuild
exits 1 "a module that a step requires is gone"
says <<'END'
opshost: own/mysql_ha/rebuild.lua requires the module "mysql_ha.lib.gone", which does not exist. If the file is a copy, apply the changes that `opshost scripts diff` shows, or delete it [script.library]
END
run run --scripts own mysql_ha.restart
exits 1 "the copy of a module needs one that has moved"
says <<'END'
opshost: own/mysql_ha/lib/single.lua requires the module "mysql_ha.internal.flags", which does not exist. Require "mysql_ha.lib.flags" instead [script.library]
END
holds "neither has changed anything" test ! -e changed
run check own
exits 1 "check"
holds "it names the procedure" warned 'own/mysql_ha/rebuild.lua:3:'
holds "and the new name" warned 'unknown module "mysql_ha.internal.flags"; it is now "mysql_ha.lib.flags"'
own mysql_ha/status.lua <<<$'local report = require "mysql_ha.lib.report"\nreport.removed_since()'
run check own/mysql_ha/status.lua
exits 1 "a function that is gone"
says <<<'own/mysql_ha/status.lua:2:8: mysql_ha.lib.report has no function "removed_since"'
run run --scripts own mysql_ha.failover
exits 1 "a copy that has all its modules runs beside them"
holds "it has made its change" rm changed
procedure mysql_ha/failover.lua 'require "mysql_ha.lib.gone"'
run resume last --edited
exits 1 "a resume"
holds "is refused too" warned 'requires the module "mysql_ha.lib.gone"'

# Wrong names -------------------------------------------------------------------------------------------------------------
while read -r file module; do
  rm -r own
  own "$file" <<<'return {}'
  evaluates 'require "ark.site" return 1'
  exits 0 "$file"
  says <<<"HH:MM:SS warning: own/$file is not used as a replacement of a built-in module. To replace $module, name it ${module//.//}.lua in its script folder"
done <<'END'
ark/gaurds.lua ark.lib.guards
ark/recovery/guards.lua ark.lib.guards
hotbd/site.lua hotdb.site
Ark/Site.lua ark.site
ark.site.lua ark.site
ark/site.lua.txt ark.site
scripts/ark/site.lua ark.site
END
rm -r own
own ops/text.lua <<<'return {}'
evaluates 'require "ark.site" return 1'
holds "a module of opshost itself cannot be replaced" warned 'own/ops/text.lua is not used: ops.text is part of opshost'
rm -r own
own ark/guards2.lua <<<'return {}'
own ark/billing.lua <<<'return require "ark.guards2"'
own ark/maintenance/stop2.lua <<<'return require("ops.procedure").define {}'
own site.lua <<<'return {}'
evaluates 'require "ark.billing" require "ark.site" return 1'
exits 0 "the site's own modules and procedures"
says_nothing

# An export of 0.7.0 has its own copies of the modules that were in internal/ ----------------------------------------------
rm -r own
own mysql_ha/status.lua <<<'print(require "mysql_ha.internal.copy_0123abcd.flags")'
own mysql_ha/internal/copy_0123abcd/flags.lua <<<'return "of the copy"'
own mysql_ha/internal/copy_0123abcd/.flags.lua.base <<<'return "of the copy"'
for script in mysql_ha.status own/mysql_ha/status.lua; do
  run run --scripts own "$script"
  exits 0 "$script"
  prints "of the copy"
  holds "the copy is reported" warned 'copy_0123abcd/flags.lua is an exported copy of a private module that has changed or moved since'
done
run check own
exits 0 "check accepts them"
says_nothing
finish
