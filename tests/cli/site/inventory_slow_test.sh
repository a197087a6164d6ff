#!/usr/bin/env bash
# Inventories as directories and scripts, with templates and vaults. ansible-vault wrote the vaults.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
source "$OPSHOST_SOURCE/tests/cli/site/helpers.sh"

cp -r "$OPSHOST_SOURCE/tests/cli/site/inventory" .
printf '\xef\xbb\xbfexample password\r\n' >password
printf '[db]\ndb1 base=3\n' >more.ini
given=(--inventory inventory --inventory more.ini --vault-password-file password)
run eval "${given[@]}" 'for _, h in ipairs(require("ops.inventory").hosts()) do
  print(h.name, h.address, h.user, h.vars.logs, h.vars.ports[1] + 0, h.vars.zone) end
  local v = require("ops.inventory").host("web1").vars print(v.peers, v.format, v.literal, v.fact, v.circle)
  print(v.package, type(v.dsn), type(v.inline), type(v.vault_map.inner[1]))'
exits 0 "a directory and a file"
prints $'web1\tweb1.example\tdeploy\t/srv/web1/logs\t81\ta
db1\tdb1\tdeploy\t/srv/db1/logs\t4\tnil
web2\tweb2\tdeploy\t/srv/web2/logs\t91\ta
web1,web2 /srv/db1\t{{.Name}}\t{{ base }}\t{{ ansible_hostname | default(\'x\') }}\t{{ circle }}
mysql-8.0\tuserdata\tuserdata\tuserdata'
says_nothing

steps 'mark(ctx, "a") mark(ctx, "b") local host = ops.inventory.host("web1")
ctx:step("write", { run = function() machine.write_file("conf", ops.secret.format("%s %s %s", host.password, host.vars.inline,
  require("ops.template").render("{{ dsn }} {{ logs }}", { root = "/own" }, { host = "web1" }))) end })'
touch fail.b
run run p.lua "${given[@]}"
rm fail.b
run resume last
said "--vault-password-file"
echo wrong >wrong
run resume last --vault-password-file wrong
said "group_vars/all/vault.yml: the password in $PWD/wrong is wrong, or the vault was altered [inventory.vault]"
traced +a
printf '#!/bin/sh\necho example password\n' >program
chmod +x program
sed -i 's/$/\r/' inventory/group_vars/all/*
ANSIBLE_VAULT_PASSWORD_FILE=program run resume last --inventory inventory --inventory more.ini
exits 7 "a resume decrypts again"
same "the file" "s3cret-of-file s3cret-inline db?p=s3cret-of-file /own/logs" "$(cat conf)"
same "secrets in the journal" "" "$(grep -r s3cret state)"

cat >proxy.ini <<'END'
[web:vars]
ansible_ssh_common_args=-o ProxyCommand="sshpass -p {{ vault_db }} ssh -W %h:%p gate"
END
run run p.lua "${given[@]}" --inventory proxy.ini
exits 0 "a vault value in a proxy command"
same "secrets in the journal" "" "$(grep -r s3cret state)"
mkdir inventory/host_vars
sed -n '/^inline:/,$ { s/^inline/key/; p }' inventory/group_vars/all/vars.yml >inventory/host_vars/web1.yml
run run p.lua "${given[@]}"
said 'key of "web1" is from a vault and seems to hold a secret'
rm -r inventory/host_vars

hex() { od -An -v -tx1 | tr -d ' \n'; }
# encrypted TEXT: a vault, as ansible-vault writes it.
encrypted() {
  local keys padding=$((16 - ${#1} % 16))
  keys=$(python3 -c 'import hashlib; print(hashlib.pbkdf2_hmac("sha256", b"example password", b"salt", 10000, 80).hex())')
  { printf %s "$1" && head -c "$padding" /dev/zero | tr '\0' "\\$(printf %o "$padding")"; } |
    openssl enc -aes-256-ctr -K "${keys:0:64}" -iv "${keys:128}" >cipher
  echo "\$ANSIBLE_VAULT;1.1;AES256"
  printf '%s\n%s\n%s' "$(printf salt | hex)" \
    "$(openssl dgst -sha256 -binary -mac HMAC -macopt "hexkey:${keys:64:64}" cipher | hex)" "$(hex <cipher)" | hex
}
while read -r file text; do
  mkdir -p broken/group_vars
  echo web1 >broken/hosts
  encrypted "$text" >"broken/$file"
  run eval --json --inventory broken --vault-password-file password 'require("ops.inventory").hosts()'
  said "$file:1:"
  said "the decrypted text is not valid here, and is not shown; open it with \`ansible-vault edit\`"
  same "secrets in the error" "" "$(grep s3cret "$TMPDIR/stdout" "$TMPDIR/stderr")"
  rm -r broken
done <<'END'
group_vars/all.yml db: *s3cret
group_vars/all.yml db: !s3cret
more.yml all: {vars: {db: *s3cret}}
more.ini web2 db=my s3cret
END

mkdir north
mv inventory p.lua marks.lua north
ANSIBLE_VAULT_PASSWORD_FILE=program run bundle --program "$OPSHOST" --inventory north/inventory/ north bundle
exits 0 "a bundle of that directory"
holds "it has the script's hosts" grep -q web2 bundle/site/inventory/hosts.yml
same "secrets in the bundle" "" "$(grep -r s3cret bundle/site)"
mv north/*.lua .

fresh
while IFS='|' read -r limit body message; do
  printf '#!/bin/sh\n%s\n' "$body" >program
  OPSHOST_INVENTORY_TIMEOUT=$limit run run --inventory program p.lua
  exits 2 "$body"
  said "the inventory script \`program --list\` $message"
done <<'END'
45s|echo no token >&2; exit 3|ended with exit code 3: no token
45s|echo Welcome|printed 8 bytes that are not a JSON object
100ms|exec sleep 50|did not end within 100ms and was killed
END
traced ""
cat >program <<'END'
#!/bin/sh
if [ "$1" = --list ]; then echo '{"web": ["w"]}'; else echo "{\"me\": \"$2\", \"raw\": {\"__ansible_unsafe\": \"{{ me }}\"}}"; fi
END
run eval --inventory program 'local v = require("ops.inventory").host("w").vars print(v.me, v.raw)'
exits 0 "a script without _meta"
prints $'w\t{{ me }}'

run run - <<'END'
require("local").write_file("words", require("ops.secret").from [[command:printf %s| '["a b"]' "c\"d" e\ f '' $HOME]])
END
exits 0 "quotes in a reference"
same "its words" "[\"a b\"]|c\"d|e f||\$HOME|" "$(cat words)"
finish
