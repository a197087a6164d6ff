#!/usr/bin/env bash
# A site's copy of a released script calls the functions of today's library modules. So each function that a released
# module has exported still exists, and takes its arguments in the same positions. Methods of objects are not compared.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"

cat >functions.lua <<'END'
local function describe(name, fn)
  if type(fn) ~= "function" then return end
  local words, info = { name }, debug.getinfo(fn, "u")
  for i = 1, info.nparams do words[i + 1] = debug.getlocal(fn, i) end
  print(table.concat(words, " ") .. (info.isvararg and " ..." or ""))
end
for _, name in ipairs(require("ops").args) do
  local module = require(name)
  describe(name, module)
  for key, value in pairs(type(module) == "table" and module or {}) do describe(name .. "." .. key, value) end
end
END

# broken OLD NEW: compares two outputs of functions.lua. An argument may get another name, and new ones may follow.
broken() {
  awk '
    NR == FNR { now[$1] = $0; next }
    !($1 in now) { print $1 " is gone"; next }
    {
      count = split(now[$1], words)
      is_broken = count < NF && words[count] != "..."
      for (i = 2; i <= NF; i++) for (j = 2; j <= count; j++) if ($i == words[j] && $i != words[i]) is_broken = 1
      if (is_broken) print $0 " has become " now[$1]
    }' "$2" "$1"
}

# The number guards against a list that misses most functions of its release.
for entry in cf2f6ff:90 8b391838:500 2aae08a1:500 119ac101:500 f468e618:500 bb1efc02:500; do
  release=${entry%:*} least=${entry#*:}
  mkdir "$release"
  if ! git -c safe.directory='*' -C "$OPSHOST_SOURCE" archive "$release:scripts" | tar -xC "$release"; then
    echo "skipped: this checkout lacks the commit $release"
    exit 77
  fi
  # A plain script would run when it is required. It returns nothing, and a procedure exports no functions.
  # The modules in internal/ are private.
  mapfile -t modules < <(cd "$release" && grep -rlP --include='*.lua' --exclude-dir=internal '^return (?!\w+\.define)' |
    sed 's/\.lua$//; s|/|.|g')
  run run --unsafe-lua --unchecked --scripts "$release" functions.lua "${modules[@]}"
  exits 0 "the modules of $release load"
  cp "$TMPDIR/stdout" released.txt
  holds "they export more than $least functions" test "$(wc -l <released.txt)" -gt "$least"
  run run --unsafe-lua --unchecked functions.lua "${modules[@]}"
  exits 0 "today's modules load under the names of $release"
  same "the functions of $release" "" "$(broken released.txt "$TMPDIR/stdout")"
done

printf '%s\n' "m.gone a" "m.inserted a b" "m.shorter a b" "m.renamed a" "m.longer a" "m.wrapped a b" >old.txt
printf '%s\n' "m.inserted a c b" "m.shorter a" "m.renamed c" "m.longer a b" "m.wrapped ..." "m.new" >new.txt
same "the comparison itself" "m.gone is gone
m.inserted a b has become m.inserted a c b
m.shorter a b has become m.shorter a" "$(broken old.txt new.txt)"
finish
