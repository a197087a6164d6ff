# A Docker registry that asks for a password. It is empty, and has no TLS: engines accept that on a loopback address.

REGISTRY_ADDRESS=127.0.0.1:15000
# The password has a colon, and characters that differ between the two alphabets of base64.
REGISTRY_USER=deploy REGISTRY_PASSWORD='lab:pull???>>>~~~'

group_summary() { echo "Docker registry with a password: $REGISTRY_ADDRESS"; }
group_after() { :; }
group_artefacts() { :; }

# Prints the bcrypt hash, the only kind that the registry accepts, with the lowest cost.
registry_hash() { perl -e 'print crypt($ARGV[0], q{$2b$04$opshostlabregistrysalt})' "$1"; }

group_up() {
  local dir=$LAB_DIR/registry
  mkdir -p "$dir"
  make_disk registry 2g "$LAB_DISK/registry"
  echo "$REGISTRY_USER:$(registry_hash "$REGISTRY_PASSWORD")" >"$dir/htpasswd"
  cat >"$dir/config.yml" <<CONFIG
version: 0.1
log: { level: warn }
storage:
  filesystem: { rootdirectory: "$LAB_DISK/registry" }
auth:
  htpasswd: { realm: lab, path: "$dir/htpasswd" }
http: { addr: "$REGISTRY_ADDRESS" }
CONFIG
  start_daemon registry docker-registry serve "$dir/config.yml"
  wait_ready registry curl -sf --noproxy '*' --max-time 2 -u "$REGISTRY_USER:$REGISTRY_PASSWORD" "http://$REGISTRY_ADDRESS/v2/"

  publish LAB_REGISTRY "$REGISTRY_ADDRESS"
  publish LAB_REGISTRY_USER "$REGISTRY_USER"
  publish LAB_REGISTRY_PASSWORD "$REGISTRY_PASSWORD"
  publish LAB_REGISTRY_DATA "$LAB_DISK/registry"
}
