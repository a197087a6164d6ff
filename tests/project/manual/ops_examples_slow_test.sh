#!/usr/bin/env bash
# Every function of ops.* has an example in the reference, and it runs: for real, or in ops_examples.lua if it needs servers.
# A comment "--> TEXT" is the output of its example. guides_slow_test.sh runs the examples of the ready steps.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
export OPSHOST_STATE=$PWD/state DB_PASSWORD=example-password
printf '[web]\nweb1\nweb2\n' >hosts.ini
install -m 600 <(echo example-token) token

"$OPSHOST" types --reference reference >/dev/null
mkdir examples mocked
# The first block below a function's heading is its signature.
awk '/^```/ { file = ""; if ($0 == "```lua") { if (blocks++) file = "examples/" name; else print name >"functions" }; next }
     file { print >file; next }
     /^#+ / { name = $2; gsub(/`/, "", name); blocks = $1 == "#" }' reference/ops*.md
holds "functions were found" grep -qx Context:step functions
while read -r name; do
  holds "the example of $name uses it" grep -qE "[.:]${name##*[.:]}\b" "examples/$name"
done <functions
run help Context:confirm
holds "help shows an example" grep -qF 'ctx:confirm("downtime"' "$TMPDIR/stdout"

define='return require("ops.procedure").define { summary = "Example",
  uses = { ssh = "destroy", http = "observe", docker = "destroy", k8s = "destroy" },'
for file in examples/*; do
  name=${file#*/} code=$(<"$file")
  case $name in
    Ensure:*) ;;
    ops.test.test | ops.test.crash_test | ops.test.failure_test) echo "do $code end" >>site_test.lua ;;
    ops.test.* | Site:* | Target:*) printf 'require("ops.test").test("%s", function(site)\n%s\nend)\n' "$name" "$code" >>site_test.lua ;;
    Context:* | ops.ensure.on | ops.ensure.container | ops.ensure.manifests) printf '%s run = function(ctx)\n%s\nend }\n' "$define" "$code" >"mocked/$name.lua" ;;
    Params:*)
      printf '%s\n%s\n' "$code" 'return require("ops.procedure").define { summary = "Example",
        uses = {}, params = params, run = print }' >p.lua
      read -ra flags <<<"${code##* -- }"
      run run --inventory hosts.ini p.lua "${flags[@]}"
      exits 0 "$name takes ${flags[*]}"
      ;;
    *)
      if [[ $code =~ require.\"(ssh|http|docker)\" ]]; then
        cp "$file" "mocked/$name.lua"
        continue
      fi
      cp "$file" example.lua
      run run --inventory hosts.ini example.lua
      exits 0 "$name"
      [[ $code != *'--> '* ]] || prints "$(sed -n 's/.*--> //p' "$file")"
      ;;
  esac
done

# The scripts that examples refer to are examples themselves.
cp mocked/Context:step.lua stop.lua
cp mocked/ops.retry.lua health.lua
cp mocked/ops.procedure.define.lua restart.lua
"$OPSHOST" new deploy >/dev/null
"$OPSHOST" run --record deploy.rec deploy.lua
cp "$OPSHOST_SOURCE/tests/project/manual/ops_examples.lua" mocked_test.lua
holds "the examples with servers, and those of ops.test" "$OPSHOST" test mocked_test.lua site_test.lua
finish
