# A web shop on the machines of `nodes`, for tests of everyday runbooks. README.md describes it; shop/ has its files.

# shellcheck source=../lib/conda.sh
source "$LAB_SOURCE/lib/conda.sh"

SHOP_DIR=$LAB_DIR/shop
declare -A SHOP_ROLE=([node1]=web [node2]=web [dk1]=balancer)

group_summary() { echo "on the machines of nodes: nginx and an API; HAProxy, Alertmanager and a Compose application on dk1"; }
group_after() { echo nodes; }
group_artefacts() { echo conda-compose shop-packages; }
group_obstacle() { conda_obstacle conda-compose; }

load_machines() {
  # shellcheck source=../lib/machines.sh
  source "$LAB_SOURCE/lib/machines.sh"
}

# on_each FUNCTION: calls it for all machines at once.
on_each() {
  local name pids=()
  for name in "${!SHOP_ROLE[@]}"; do
    "$1" "$name" &
    pids+=($!)
  done
  join_all "${pids[@]}"
}

# send NAME FOLDER FILE...: copies files to /opt/shop on that machine.
send() { tar -C "$2" -c "${@:3}" | on_machine "$1" tar -xoC /opt/shop; }

install_on() {
  local role=${SHOP_ROLE[$1]}
  on_machine "$1" mkdir /opt/shop
  send "$1" "$LAB_SOURCE/shop/$role" .
  send "$1" "$(artefact shop-packages)/$role" .
  if [[ $role == web ]]; then
    send "$1" "$SHOP_DIR" site.crt site.key
    # A container ends when it reboots.
    lab_docker update --restart unless-stopped "$1"
  else
    send "$1" "$(artefact conda-compose)/bin" docker-compose
  fi
  on_machine "$1" chmod -R go+rX /opt/shop
  DOCKER_TIMEOUT=300 on_machine "$1" /opt/shop/install
}

reset_on() { DOCKER_TIMEOUT=120 on_machine "$1" /opt/shop/reset; }
answers() { curl --noproxy '*' -sSf --max-time 5 "$@"; }
pool_is_up() { [[ $(answers 'http://10.94.0.31:8404/;csv' | awk -F, '$2 ~ /^node/ { printf "%s ", $18 }') == "UP UP " ]]; }

reset_shop() {
  local url
  on_machine node1 mariadb <"$LAB_SOURCE/shop/database.sql"
  on_each reset_on || die "the shop could not be reset on every machine"
  for url in 10.94.0.2{1,2}:9000 10.94.0.31:8080/cgi-bin/health; do wait_until "$LAB_WAIT" "$url" answers "http://$url"; done
  wait_until "$LAB_WAIT" "both web servers in HAProxy" pool_is_up
}

group_mend() {
  (($# == 0)) || die "the shop is mended as a whole, not '$1' alone"
  load_machines
  reset_shop
}

group_up() {
  load_machines
  mkdir -p "$SHOP_DIR"
  openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=old.shop.test \
    -keyout "$SHOP_DIR/site.key" -out "$SHOP_DIR/site.crt"
  on_each install_on || die "the shop could not be installed on every machine"
  reset_shop
  cat >"$SHOP_DIR/inventory.ini" <<INI
[web]
node1 address=10.94.0.21 mysql_via=ssh mysql_user=operator mysql_password=env:LAB_SHOP_PASSWORD
node2 address=10.94.0.22
[balancer]
dk1 address=10.94.0.31
[all:vars]
user=admin
key=$LAB_DIR/nodes/keys/user_ed25519
known_hosts=$LAB_DIR/nodes/known_hosts
INI
  publish LAB_SHOP_INVENTORY "$SHOP_DIR/inventory.ini"
  publish LAB_SHOP_PASSWORD lab-operator
}
