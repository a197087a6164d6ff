#!/usr/bin/env bash
# opshost.toml: where it is found, what wins over it, and what a resume takes from it.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
source "$OPSHOST_SOURCE/tests/cli/site/helpers.sh"

top=$PWD
mkdir -p team/{lib,deep/er} elsewhere flag
cd team
printf '[web]\nof-project\n' >hosts.ini
printf '[web]\nof-variable\n' >../variable.ini
printf '[web]\nof-flag\n' >../flag.ini
echo 'return "of the project"' >lib/origin.lua
echo 'return "of the flag"' >../flag/origin.lua
cat >p.lua <<'END'
local inventory, machine, procedure = require "ops.inventory", require "local", require "ops.procedure"
return procedure.define { summary = "x", uses = { ["local"] = "change" },
  params = { file = procedure.param.path { default = "note" } },
  run = function(ctx, p)
    ctx:wait("go", function() return machine.exists(p.file .. ".go") ~= nil end, { timeout = "0.01s" })
    ctx:step("write", { run = function()
      machine.write_file(p.file, table.concat({ inventory.hosts()[1].name, require "origin", require("site").team,
        os.getenv "ANSIBLE_VAULT_PASSWORD_FILE" }, ", "))
    end })
  end }
END
echo 'return { team = "ours" }' >site.lua
printf '%s\n' 'inventory = ["hosts.ini"]' 'scripts = [".", "lib"]' 'vault_password_file = "~/.vault"' >opshost.toml
cp opshost.toml ../good.toml
cd deep/er
touch note.go
noted() {
  exits 0 "$1"
  same "$1" "$2" "$(cat "$top/team/deep/er/note")"
}

run run p
noted "from a subdirectory" "of-project, of the project, ours, ~/.vault"
OPSHOST_INVENTORY=$top/variable.ini ANSIBLE_VAULT_PASSWORD_FILE=/variable run run p
noted "the environment wins" "of-variable, of the project, ours, /variable"
OPSHOST_INVENTORY=$top/variable.ini run run --scripts "$top/flag" --vault-password-file /flag p --inventory "$top/flag.ini"
noted "flags win, and directories add up" "of-flag, of the flag, ours, /flag"
run plan --page p
printed "Project: $top/team/opshost.toml, inventory hosts.ini"
OPSHOST_INVENTORY=$top/variable.ini on_terminal repl <<<exit
printed "Project: $top/team/opshost.toml, inventory $top/variable.ini"
run run --project none p
exits 1 "--project none"

rm note.go
ANSIBLE_VAULT_PASSWORD_FILE=/variable run run p
exits 2 "a run that fails"
said 'the step "go" waited 10ms for its condition'
touch note.go
cd "$top/elsewhere"
echo 'not toml' >opshost.toml
run show last
printed "project    $top/team/opshost.toml"
run resume last
noted "a resume in another project uses its own, and its absolute path" "of-project, of the project, ours, /variable"

cd "$top/team"
while IFS='|' read -r content message; do
  printf '%b\n' "$content" >opshost.toml
  run run p
  exits 1 "$content"
  said "$message"
done <<END
script = ["."]|opshost: $PWD/opshost.toml: the key "script" is unknown; a project has host_records, inventory, journal_copy, retention, scripts, vault_password_file; did you mean "scripts"?
scripts = [1]|scripts must be a path or a list of paths
[inventory]\nfile = "hosts.ini"|inventory must be a path or a list of paths
scripts = ["vendor/etcd"]|scripts has $PWD/vendor/etcd, which is not a directory
inventory = hosts.ini|opshost.toml:1:
END
printf '\xef\xbb\xbfinventory = "hosts.ini"\r\nscripts = "lib"\r\n' >opshost.toml
run eval 'print(require "origin")'
prints "of the project"
said 'the site.lua beside this file is not used, because scripts lacks "."'

cp ../good.toml opshost.toml
refused_for() {
  run eval 'return 1'
  exits 1 "$1"
  said "the project file is refused, because $1"
  run eval --project opshost.toml 'return 1'
  exits 0 "unless it is named"
}
chmod o+w opshost.toml
refused_for "everybody can write to it. "
chmod o-w opshost.toml
chmod 1777 .
refused_for "everybody can write to its directory"
chmod 755 .
if ((EUID == 0)); then
  chown nobody opshost.toml
  refused_for "it belongs to nobody"
fi
finish
