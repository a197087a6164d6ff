#!/usr/bin/env bash
# A site's copy of a built-in script is used or refused, never ignored: under an old name, with a few settings, from an
# older release, or misspelt.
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
says <<<'HH:MM:SS warning: own/ark/site.lua: the setting "times.graze" is unknown, so the library does not read it; did you mean "grace"?'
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

# Old names ---------------------------------------------------------------------------------------------------------------
rm -r own
evaluates 'require "ark.maintenance.guards" == require "ark.guards" and require "ark.guards" == require "ark.lib.guards"'
exits 0 "an old name loads the module"
prints true
own ark/maintenance/snapshot.lua <<<'return { mine = true }'
evaluates 'local new = require "ark.snapshot" print(new.mine, new == require "ark.maintenance.snapshot", type(new.describe))'
exits 0 "a copy under the old name replaces it, and gets the functions that it lacks"
prints $'true\ttrue\tfunction'
run scripts --scripts own
holds "the list shows it under the present name" grep -qE '^ark.lib.snapshot +own/ark/maintenance/snapshot.lua' "$TMPDIR/stdout"
own ark/maintenance/snapshot.lua <<<'local snapshot = require "ark.snapshot" snapshot.mine = true return snapshot'
evaluates 'local new = require "ark.snapshot" print(new.mine, type(rawget(new, "describe")))'
exits 0 "a copy can load the module that it replaces"
prints $'true\tfunction'
own ark/snapshot.lua <<<'return {}'
evaluates 'require "ark.snapshot"'
holds "copies under both names are refused" warned 'own/ark/maintenance/snapshot.lua: this file and own/ark/snapshot.lua both replace the module ark.lib.snapshot'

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

# What the releases export ------------------------------------------------------------------------------------------------
for release in cf2f6ff 8b391838; do
  rm -r own && mkdir own
  if ! git -c safe.directory='*' -C "$OPSHOST_SOURCE" archive "$release:scripts" | tar -xC own; then
    ((failures == 0)) || finish
    echo "skipped: this clone lacks the commit $release"
    exit 77
  fi
  guards=own/ark/guards.lua
  [[ -e $guards ]] || guards=own/ark/maintenance/guards.lua
  sed -i '1i print "the copy runs"' "$guards"
  evaluates 'require "ark.maintenance.stop" require "ark.maintenance.start" require "hotdb.upgrade.pair" return 1'
  exits 0 "all files of $release"
  prints $'the copy runs\n1'
  says_nothing
  evaluates 'local answers = require "ark.answers" return answers.role("[RW]") .. " " .. type(answers.no_such)'
  exits 0 "a copy of $release gets the functions that were added since"
  prints "RW nil"
done
finish
