#!/usr/bin/env bash
# `opshost triage` is `opshost run triage.site`, with the options of both in any order.
# opshost: not portable
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
export OPSHOST_STATE=$PWD/state

mkdir site
cat >site/site.lua <<'LUA'
return { checks = { triage = {
  fine = function() end,
  mail = function(_, report) report:problem { text = "mails are waiting", next = { sh = "mailq" } } end,
} } }
LUA
printf '[web]\nweb1 ansible_connection=local\nweb2 ansible_connection=local\n' >hosts.ini
chmod -R go-w site hosts.ini

shown() { sed -E 's/ \([0-9.]+ s\)$//' "$TMPDIR/stdout" "$TMPDIR/stderr"; }

# like CODE 'WORDS OF run' 'WORDS OF triage'
like() {
  local words expected
  read -ra words <<<"$2"
  run run --scripts site "${words[@]}"
  exits "$1" "run $2"
  expected=$(shown)
  read -ra words <<<"$3"
  run triage "${words[@]}" --scripts site
  exits "$1" "triage $3"
  same "it shows the same" "$expected" "$(shown)"
}
like 0 "triage.site --only site.fine" "--only site.fine"
like 2 "triage.site --only site.fine --only site.mail" "--only=site.fine --only site.mail"
like 2 "-i hosts.ini triage.site web2 --only site" "web2 --only site -i hosts.ini"
holds "the selection applies" grep -q '^web2  mails are waiting' "$TMPDIR/stdout"
like 2 "-i hosts.ini --limit web1 --observe-only triage.site --only site" \
  "--limit web1 --observe-only --only site -i hosts.ini"
like 2 "triage.site --only site -i hosts.ini --limit=web1" "--only site -i hosts.ini web1"
like 1 "-i hosts.ini triage.site nosuch" "-i hosts.ini nosuch"
like 1 "-i hosts.ini triage.site web1 web2" "-i hosts.ini web1 web2"

run triage --scripts site --only site --json
exits 2 "as JSON"
same "one object" false "$(jq .healthy "$TMPDIR/stdout")"

run triage --scripts site --only site --incident outage
exits 2 "in an incident"
run incident outage
holds "the record has its output" grep -q 'mails are waiting' "$TMPDIR/stdout"

run triage --onyl site
exits 1 "a misspelt option"
says <<'END'
opshost: unknown option "--onyl" of triage; did you mean "--only"?
`opshost triage --help` shows the usage.
END

run triage --help
exits 0 "--help"
for option in $("$OPSHOST" run triage.site --help | awk '/^--/ { print $1 }'); do
  holds "it has the script's $option" grep -q -- "^  $option " "$TMPDIR/stdout"
done
finish
