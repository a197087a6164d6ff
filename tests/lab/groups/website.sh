# A web site with the noise of a real one, on the machines of `nodes`. README.md describes it; website/ has its files.

WEBSITE_DIR=$LAB_DIR/website
declare -A WEBSITE_ROLE=([node1]=web [node2]=web [dk1]=balancer)
# FAULT -> the machine, and its command.
declare -A WEBSITE_FAULT=(
  [socket-denied]='node2 chmod 600 /run/shop/app.sock'
  [app-stopped]='node2 systemctl stop shop'
  [app-frozen]='node2 systemctl kill --signal STOP shop'
  [nginx-stopped]='node2 systemctl stop nginx'
  [password-changed]="node1 mariadb -e \"ALTER USER shop IDENTIFIED BY 'another'\""
  [database-stopped]='node1 systemctl stop mariadb'
  [wrong-backend-port]='dk1 sed -i "/^\sserver /s/:80 /:81 /" /etc/haproxy/haproxy.cfg && systemctl restart haproxy'
)

group_summary() { echo "on the machines of nodes: HAProxy on dk1, nginx and an application on node1 and node2, old logs and noise"; }
group_after() { echo nodes; }
group_artefacts() { echo website-packages; }

load_machines() {
  # shellcheck source=../lib/machines.sh
  source "$LAB_SOURCE/lib/machines.sh"
}

# on_each FUNCTION: calls it for all machines at once.
on_each() {
  local name pids=()
  for name in "${!WEBSITE_ROLE[@]}"; do
    "$1" "$name" &
    pids+=($!)
  done
  join_all "${pids[@]}"
}

# send NAME TO FOLDER FILE...
send() { tar -C "$3" --mode go+rX,go-w -c "${@:4}" | on_machine "$1" tar -xoC "$2"; }

install_on() {
  local role=${WEBSITE_ROLE[$1]} packages
  packages=$(artefact website-packages)
  on_machine "$1" mkdir -p /opt/lab/website/packages
  send "$1" /opt/lab/website "$LAB_SOURCE/website" .
  send "$1" /opt/lab/website/packages "$packages" "$role" journal
  if [[ $role == web ]]; then
    send "$1" / "$packages/python" usr
    send "$1" /opt/lab/website "$WEBSITE_DIR" tls
  fi
  # A container ends when it reboots.
  lab_docker update --restart unless-stopped "$1"
  DOCKER_TIMEOUT=300 on_machine "$1" /opt/lab/website/install "$role"
}

reset_on() { DOCKER_TIMEOUT=120 on_machine "$1" /opt/lab/website/reset "${WEBSITE_ROLE[$1]}"; }

reset_website() {
  on_machine node1 systemctl start mariadb
  on_machine node1 mariadb <"$LAB_SOURCE/website/database.sql"
  on_each reset_on || die "the web site could not be reset on every machine"
  # HAProxy would log the web servers that are not ready yet.
  on_machine dk1 systemctl start haproxy
  wait_until "$LAB_WAIT" "the web site" "$LAB_SOURCE/website/requests" 4
}

requests_fail() { ! "$LAB_SOURCE/website/requests" 4; }

group_break() {
  if (($# == 0)); then
    printf '%s\n' "${!WEBSITE_FAULT[@]}" | sort
    return
  fi
  local fault=${WEBSITE_FAULT[$1]:-}
  [[ -n $fault ]] || die "the web site has no fault '$1' (lab break website lists them)"
  load_machines
  on_machine "${fault%% *}" sh -ec "${fault#* }"
  wait_until "$LAB_WAIT" "a failed request" requests_fail
}

group_mend() {
  (($# == 0)) || die "the web site is mended as a whole, not '$1' alone"
  load_machines
  reset_website
}

# certificate NAME DAYS
certificate() {
  local file=$WEBSITE_DIR/tls/$1
  openssl req -new -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj "/CN=$1" -keyout "$file.key" |
    openssl x509 -req -signkey "$file.key" -days "$2" -out "$file.crt" \
      -extfile <(echo "subjectAltName=DNS:$1,DNS:www.$1")
}

group_up() {
  load_machines
  mkdir -p "$WEBSITE_DIR/tls"
  certificate shop.test 80
  certificate localhost -1
  on_each install_on || die "the web site could not be installed on every machine"
  reset_website
  cat >"$WEBSITE_DIR/inventory.ini" <<INI
[balancers]
dk1 ansible_host=10.94.0.31

[webservers]
node1 ansible_host=10.94.0.21
node2 ansible_host=10.94.0.22

[dbservers]
node1

[all:vars]
ansible_user=admin
ansible_become=true
ansible_ssh_private_key_file=$LAB_DIR/nodes/keys/user_ed25519
ansible_ssh_common_args='-o UserKnownHostsFile=$LAB_DIR/nodes/known_hosts'
INI
  publish LAB_WEBSITE_INVENTORY "$WEBSITE_DIR/inventory.ini"
  publish LAB_WEBSITE_REQUESTS "$LAB_SOURCE/website/requests"
}
