#!/usr/bin/env bash
# Container:recreate and ensure.container with the containers of Docker Compose.
# shellcheck disable=SC2016
set -euo pipefail
source "$OPSHOST_SOURCE/tests/stdlib/ops/ensure/lab/replacement/replacement.sh"

cat >compose.yml <<'END'
name: rep
services:
  db: { image: "rep:1", volumes: ["data:/data", /anonymous], networks: [default, back], secrets: [from_file] }
  config: { image: "rep:1", configs: [{ source: inline, target: /etc/shop/shop.conf }] }
  secret: { image: "rep:1", secrets: [{ source: from_variable, target: /etc/token }], networks: [back] }
volumes: { data: {} }
networks: { back: {} }
configs: { inline: { content: "port = 80" } }
secrets: { from_variable: { environment: TOKEN }, from_file: { file: ./compose.yml } }
END
compose() { TOKEN=token "$LAB_COMPOSE" --progress quiet "$@"; }
picture() { docker ps -a --filter name=rep- --format '{{.Names}} {{.ID}} {{.State}}' | sort; }
has_data() {
  holds "$1: both networks" reaches rep-config-1 db
  holds "$1: both networks" reaches rep-secret-1 db
  same "$1: the data" "a b name: rep" "$(docker exec rep-db-1 head -qn 1 /data/file /anonymous/file /run/secrets/from_file | xargs)"
}
compose up -d
docker exec rep-db-1 sh -c 'echo a >/data/file; echo b >/anonymous/file; echo log >/etc/own'
before=$(picture)

BOTH='it belongs to the Compose service "db" of the project "rep", and so would the old container that is kept:'
BOTH+=' `docker compose start` would run both on the same volumes. Change the Compose file and run `docker compose up -d`'
recreate rep-db-1 "image = 'rep:2', keep_old = true"
mentions "container rep-db-1 was not recreated: $BOTH, or set ignore_owner = true"
for settings in "image = 'rep:2'" "image = 'rep:1', cwd = '/bin', replace = true"; do
  steps "$(container rep-db-1 "$settings")"
  run plan p.lua
  holds "the plan refuses" grep -qF "ensure.refused" "$TMPDIR/stdout" "$TMPDIR/stderr"
  long run p.lua
  mentions "$BOTH, or give \`ignore_owner = true\`"
done
for case in config:/etc/shop/shop.conf secret:/etc/token; do
  recreate "rep-${case%:*}-1" ""
  mentions "a new one would lack the configs or secrets that were copied into it: \"${case#*:}\". Change the Compose file"
done
same "the containers after the refusals" "$before" "$(picture)"

compose stop db
steps "$(container rep-db-1 "image = 'rep:1'")"
long run p.lua
exits 0 "a stopped one is started"

steps "$(container rep-db-1 "image = 'rep:2', ignore_owner = true")"
long run p.lua
exits 0 "ignore_owner"
mentions "Delete the old one before you use Compose again"
has_data "ignore_owner"
rolls_back "ignore_owner"

recreate rep-db-1 "image = 'rep:2'"
mentions 'it has the only copy of these files, which are outside of mounts: "/etc/own"'
recreate rep-db-1 "image = 'rep:2', keep_old = false"
exits 0 "keep_old = false"
mentions "change the Compose file too, or Compose reverts this when it recreates the container"
has_data "recreate"
compose restart db
sed -i '/db:/s/rep:1/rep:2/' compose.yml
compose up -d
same "Compose has one container for the service" "rep-db-1 rep:2" \
  "$(docker ps -a --filter label=com.docker.compose.service=db --format '{{.Names}} {{.Image}}')"
has_data "after Compose"

recreate rep-config-1 "ignore_owner = true"
exits 0 "ignore_owner with an inline config"
mentions 'which are outside of mounts: "/etc/shop/shop.conf"'
compose down --volumes
finish
