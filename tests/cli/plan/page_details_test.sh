#!/usr/bin/env bash
# What a reviewer needs on the page: the input of a command, the section of a changed line, and what a certificate is.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
source "$OPSHOST_SOURCE/tests/support/procedure.sh"
export OPSHOST_STATE=$PWD/state
umask 022
CERTIFICATES=$OPSHOST_SOURCE/tests/cli/plan/certificates

# page WHAT BODY LINES: the lines of its changes.
page() {
  procedure 'local on = require("ops.ensure").on(ctx, machine) '"$2"
  run plan --page --save plan.json p.lua
  exits 10 "$1"
  same "$1" "$3" "$(sed '1,4d; /^$/,$d' "$TMPDIR/stdout")"
}
input() { page "$1" "ctx:step('s', { run = function() machine.run({ '$2' }, { stdin = $3 }) end${5:-} })" "$4"; }

input "a short input" socat '"set server web/a state drain\nshow stat\n"' '  > s   run socat
        < set server web/a state drain
        < show stat'
input "a named password" cat '"user bob\npassword = Vq0\n"' '  > s   run cat
        < user bob
        < password ***'
for hidden in '"batterystaple\n"' '"a b\27[2J"' '("a b\n"):rep(40000)' 'ops.secret.hide "a b c d e"'; do
  input "the input $hidden" cat "$hidden" '  > s   run cat (with input)'
done
input "a program that may read a secret" unlock-vault '"a b c"' '  > s   run unlock-vault (with input)'
procedure 'ctx:step("s", { sensitive = true, run = function() machine.run({ "cat" }, { stdin = "a Vq0" }) end })'
run plan --page p.lua
holds "a sensitive step has no input" test "$(grep -c Vq0 "$TMPDIR/stdout")" = 0

cat >haproxy.cfg <<'END'
frontend admin
  bind :81

frontend web
  bind :80
  mode http
  stats auth admin:Vq0word
  acl old path_beg /old
  default_backend app

backend app
END
RULE='on:line("haproxy.cfg", "  http-request deny if old", { after = "acl old" })'
page "the context of a rule" "$RULE" '  ~ haproxy.cfg
        frontend web
        ...
          stats auth admin:***
          acl old path_beg /old
      +   http-request deny if old
          default_backend app'
run show plan.json
holds "the review has it too" grep -qx '        frontend web' "$TMPDIR/stdout"
holds "and compares it" grep -q '"compared":true' plan.json
cp haproxy.cfg before.cfg
run run --as-planned plan.json
exits 0 "its run"
install -m 600 before.cfg haproxy.cfg
page "a private file has none" "$RULE" '  ~ haproxy.cfg
      +   http-request deny if old'

{ printf 'secret: |\n  Vq0word\n' && seq -f '    filler %g' 500; } >long.yml
procedure 'require("ops.ensure").on(ctx, machine):line("long.yml", "    last")'
run plan --page p.lua
holds "a heading far from the change is masked" test "$(grep -c Vq0 "$TMPDIR/stdout")" = 0

for name in a b; do printf 'server {\n  id %s%s;\n  port 1;\n}\n' $name $name >$name.conf; done
page "items share a change whose context differs" 'ctx:each({ "a", "b" }, {}, function(name)
  require("ops.ensure").on(ctx, machine):line(name .. ".conf", "  port 2;", { match = "port" }) end)' '  ~ {name}.conf
        server {
      -   port 1;
      +   port 2;'

NAMES='subject CN=shop.example, O=Shop; names shop.example www.shop.example 10.0.0.7>'
has_certificates() {
  run plan --markdown --save plan.json p.lua
  same "$1" "-       <certificate f565afbf: expires 2027-01-30 19:40 UTC; $NAMES
+       <certificate 6f5c87bb: expires 2059-11-08 19:40 UTC; $NAMES" "$(grep '^[-+]  ' "$TMPDIR/stdout")"
  run run --as-planned plan.json
  exits 0 "$1: the run"
}
KEY=$'-----BEGIN PRIVATE KEY-----\nVq0AAAABBBB\n-----END PRIVATE KEY-----'
cp "$CERTIFICATES/new.crt" .
{ cat new.crt && echo "$KEY"; } >new.pem
for body in 'require("ops.ensure").on(ctx, machine):copy("new.X", "site.X")' \
  'ctx:step("s", { run = function() machine.write_file("site.X", machine.read_file("new.X")) end })'; do
  install -m 644 "$CERTIFICATES/old.crt" site.crt
  procedure "${body//X/crt}"
  has_certificates "a certificate"
  { cat "$CERTIFICATES/old.crt" && echo "$KEY"; } >site.pem
  procedure "${body//X/pem}"
  has_certificates "one with its key"
  holds "the key is not saved" test "$(grep -c Vq0 plan.json)" = 0
done
page "a damaged certificate" 'on:file("bad.crt", "-----BEGIN CERTIFICATE-----\nMIIB\n-----END CERTIFICATE-----\n")' \
  '  + bad.crt   mode 0644
      + -----BEGIN CERTIFICATE-----
      + MIIB
      + -----END CERTIFICATE-----'
finish
