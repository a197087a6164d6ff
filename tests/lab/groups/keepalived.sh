# keepalived: two small hosts, a and b, that share a virtual address, and a host c that uses it from outside. Each has
# its own network namespace, /tmp, /etc/keepalived and sshd, so that configuration, signals and dump files are in the
# usual places.

VRRP_NET=10.92.0 VRRP_VIP=10.92.0.100
declare -A VRRP_ADDRESS=([a]=$VRRP_NET.11 [b]=$VRRP_NET.12 [c]=$VRRP_NET.13)
declare -A VRRP_STATE=([a]=MASTER [b]=BACKUP)
declare -A VRRP_PRIORITY=([a]=100 [b]=90)

declare -A VRRP_FAULTS=([adverts-dropped]="hosts a and b drop incoming VRRP adverts (IP protocol 112), and both take the virtual address")

group_summary() { echo "keepalived on ${VRRP_ADDRESS[a]} and ${VRRP_ADDRESS[b]}, virtual address $VRRP_VIP, client ${VRRP_ADDRESS[c]} (ssh :22)"; }
group_after() { :; }
group_artefacts() { echo ssh-keys; }
group_serves() { echo "keepalived: $(on_host a keepalived --version 2>&1 | sed -nE 's/^Keepalived v([0-9.]+).*/keepalived \1/p')"; }

# Overridden by the groups with other versions (keepalived21, keepalived23), which call run_in_suite.
choose_programs() { :; }

# run_in_suite FOLDER: all programs of the hosts run with keepalived from this folder (see in-suite.sh).
VRRP_RUNNER=()
run_in_suite() {
  local host
  # A copy, because the hosts have a /tmp of their own, and the project may lie there.
  install -D "$LAB_SOURCE/lib/in-suite.sh" "$LAB_DIR/keepalived/in-suite.sh"
  VRRP_RUNNER=(env "LIBRARY_CACHE=$LAB_DIR/keepalived/ld.so.cache" bash "$LAB_DIR/keepalived/in-suite.sh" "$1")
  unshare --mount "${VRRP_RUNNER[@]}" true  # creates the cache, before several servers would
  for host in a b c; do
    ln -s "$1/usr/sbin/keepalived" "$LAB_DIR/keepalived/$host/keepalived"
    # Versions from 2.3 on do not start without the options that they were built with.
    find "$1/etc/keepalived" -name '*.config-opts' -exec cp {} "$LAB_DIR/keepalived/$host/etc/" \;
  done
}

# The bridge has a namespace of its own: next to a Docker engine, the engine's FORWARD policy would drop its frames.
make_network() {
  local host
  ip netns add vrrp-lan
  ip -n vrrp-lan link add br0 type bridge
  ip -n vrrp-lan link set br0 up
  for host in a b c; do
    ip netns add "vrrp-$host"
    ip link add "to-$host" netns vrrp-lan type veth peer name eth0 netns "vrrp-$host"
    ip -n vrrp-lan link set "to-$host" master br0 up
    ip -n "vrrp-$host" link set lo up
    ip -n "vrrp-$host" addr add "${VRRP_ADDRESS[$host]}/24" dev eth0
    ip -n "vrrp-$host" link set eth0 up
    ip -n "vrrp-$host" route add default via "$VRRP_NET.1"
  done
  ip link add to-lab netns vrrp-lan type veth peer name vrrp
  ip -n vrrp-lan link set to-lab master br0 up
  ip addr add "$VRRP_NET.1/24" dev vrrp
  ip link set vrrp up
}

# An advert_int below one second needs VRRP version 3, which has no authentication.
keepalived_conf() {
  local host=$1 peer=$2
  cat <<CONF
global_defs {
  router_id lab-$host
  vrrp_version 3
  script_user root
  enable_script_security
  vrrp_garp_master_delay 0
  vrrp_garp_master_repeat 1
}

vrrp_script check {
  script "/usr/bin/test ! -e /etc/keepalived/down"
  interval 1
  fall 1
  rise 1
}

vrrp_instance VI_1 {
  state ${VRRP_STATE[$host]}
  interface eth0
  virtual_router_id 51
  priority ${VRRP_PRIORITY[$host]}
  advert_int 0.2
  unicast_src_ip ${VRRP_ADDRESS[$host]}
  unicast_peer {
    ${VRRP_ADDRESS[$peer]}
  }
  virtual_ipaddress {
    $VRRP_VIP/24 dev eth0
  }
  track_script {
    check
  }
  notify /etc/keepalived/notify.sh
}
CONF
}

configure_keepalived() {
  local host=$1 peer=$2 dir=$LAB_DIR/keepalived/$1
  keepalived_conf "$host" "$peer" >"$dir/etc/keepalived.conf"
  printf '#!/bin/sh\necho "$(date +%%s.%%N) $*" >>/etc/keepalived/notify.log\n' >"$dir/etc/notify.sh"
  chmod 0755 "$dir/etc/notify.sh"
}

# arping is busybox's, which has the options of iputils. A test may delete the link. Logins have a home of their own,
# because the machine's ~/.bashrc may take seconds.
make_host() {
  local dir=$LAB_DIR/keepalived/$1
  mkdir -p "$dir"/{etc,tmp,run,sbin,home}
  chmod 1777 "$dir/tmp"
  ln -s "$(command -v busybox)" "$dir/sbin/arping"
  printf '%s\n' "HostKey $LAB_DIR/keepalived/keys/host_ed25519" "HostKey $LAB_DIR/keepalived/keys/host_ecdsa" \
    "AuthorizedKeysFile $LAB_DIR/keepalived/keys/authorized_keys" "StrictModes no" "UsePAM no" "UseDNS no" \
    "PidFile none" "$SSHD_KEY_EXCHANGES" "Subsystem sftp internal-sftp" "SetEnv HOME=$dir/home" >"$dir/sshd.conf"
}

# on_host HOST COMMAND...: runs a command there.
on_host() { bash "$LAB_SOURCE/lib/vrrp-host.sh" "$LAB_DIR/keepalived/$1" "$1" "${VRRP_RUNNER[@]}" "${@:2}"; }
# start_on_host HOST SERVER COMMAND...: starts a server there.
start_on_host() {
  local host=$1 server=$2
  shift 2
  start_daemon "$server" bash "$LAB_SOURCE/lib/vrrp-host.sh" "$LAB_DIR/keepalived/$host" "$host" "${VRRP_RUNNER[@]}" "$@"
}
start_sshd() { start_on_host "$1" "keepalived-sshd-$1" /usr/sbin/sshd -r -D -e -f "$LAB_DIR/keepalived/$1/sshd.conf"; }
# A test may have started a keepalived there by itself, which would keep this one from starting.
# shellcheck disable=SC2016 # expanded there
REPLACE_KEEPALIVED='
  others=(--ns $$ --nslist net -x "keepalived.*")
  pkill -KILL "${others[@]}"
  while pgrep "${others[@]}" >/dev/null; do sleep 0.05; done
  exec "$@"'
start_keepalived() {
  start_on_host "$1" "keepalived-$1" bash -c "$REPLACE_KEEPALIVED" bash keepalived --dont-fork --log-console --log-detail \
    --vrrp --use-file=/etc/keepalived/keepalived.conf --pid=/run/keepalived.pid --vrrp_pid=/run/keepalived-vrrp.pid
}

holds_vip() { ip -n "vrrp-$1" -4 addr show dev eth0 | grep "inet $VRRP_VIP/"; }

# vrrp_runs HOST: whether its keepalived speaks VRRP. Pid files survive a killed keepalived, so this looks for a child
# process of the current server.
vrrp_runs() {
  local pid
  pid=$(cat "$LAB_DIR/keepalived/$1/run/keepalived-vrrp.pid") && [[ $(ps -o ppid= -p "$pid" | tr -d ' ') == "$(daemon_pid "keepalived-$1")" ]]
}

is_down() { [[ -e $LAB_DIR/keepalived/$1/etc/down ]]; }
# serves_vip HOST: checks the process too, because a killed keepalived leaves the address behind.
serves_vip() { vrrp_runs "$1" && holds_vip "$1"; }

# host_ready HOST: keepalived runs, and one of the hosts serves the virtual address, unless both were set to be down.
host_ready() { vrrp_runs "$1" && { serves_vip a || serves_vip b || { is_down a && is_down b; }; }; }

vip_is_on_a() { serves_vip a && ! holds_vip b; }
vip_answers() { port_open "$VRRP_VIP" 22; }

in_net_of() { nsenter --net="/run/netns/vrrp-$1" "${@:2}"; }

# announce_vip HOST: tells all neighbours by ARP. keepalived does not do it after a split, and a neighbour that still has
# the other host in its ARP table gets no answer for more than ten seconds.
announce_vip() { in_net_of "$1" busybox arping -q -U -c 1 -I eth0 "$VRRP_VIP"; }

# --- faults

VRRP_DROP=(INPUT --protocol 112 --jump DROP)

drops_adverts() { in_net_of "$1" iptables --wait --check "${VRRP_DROP[@]}" 2>/dev/null; }
adverts_dropped() { drops_adverts a || drops_adverts b; }

# Only incoming adverts are dropped, so the senders see no error.
drop_adverts() {
  local host
  for host in a b; do in_net_of "$host" iptables --wait --insert "${VRRP_DROP[@]}"; done
}

accept_adverts() {
  local host
  for host in a b; do
    while drops_adverts "$host"; do in_net_of "$host" iptables --wait --delete "${VRRP_DROP[@]}"; done
  done
}

# takes_no_part HOST: a host without a running keepalived, or one that was set to be down, does not take the address.
takes_no_part() { is_down "$1" || ! vrrp_runs "$1"; }
is_split() { { takes_no_part a || holds_vip a; } && { takes_no_part b || holds_vip b; }; }
is_whole() { ! serves_vip a || ! serves_vip b; }

check_fault() { [[ -n ${VRRP_FAULTS[$1]:-} ]] || die "there is no fault '$1'; there are: ${!VRRP_FAULTS[*]}"; }

group_break() {
  local name=${1:-adverts-dropped}
  if (($# == 0)); then
    printf '%-20s %-7s %s\n' "$name" "$(! adverts_dropped || echo broken)" "${VRRP_FAULTS[$name]}"
    return
  fi
  check_fault "$name"
  ! adverts_dropped || die "$name is broken already (lab mend keepalived $name)"
  drop_adverts
  wait_until "$LAB_WAIT" "the virtual address $VRRP_VIP on both hosts" is_split
  say "broken: $name (${VRRP_FAULTS[$name]})"
}

# The configuration of the hosts may have been changed, so any of them may keep the address.
mend_fault() {
  local host
  check_fault "$1"
  accept_adverts
  wait_until "$LAB_WAIT" "the virtual address $VRRP_VIP on one host alone" is_whole
  for host in a b; do ! serves_vip "$host" >/dev/null || announce_vip "$host"; done
  say "mended: $1"
}

# A daemon that was killed leaves the interface of `use_vmac`, with the address on it.
delete_vmacs() {
  ip -n "vrrp-$1" -o link show type macvlan | sed -E 's/^[0-9]+: ([^@:]+).*/\1/' |
    xargs -r -n1 ip -n "vrrp-$1" link delete
}

# Also restores a changed configuration, and the ARP table of host c.
group_mend() {
  if (($#)); then
    mend_fault "$1"
    return
  fi
  local host peer dir
  accept_adverts
  for host in a b; do
    dir=$LAB_DIR/keepalived/$host peer=b
    [[ $host == a ]] || peer=a
    rm -f "$dir/etc/down"
    ! keepalived_conf "$host" "$peer" | cmp -s - "$dir/etc/keepalived.conf" || continue
    keepalived_conf "$host" "$peer" >"$dir/etc/keepalived.conf"
    restart_server "keepalived-$host"
  done
  for host in a b; do delete_vmacs "$host"; done
  wait_until "$LAB_WAIT" "the virtual address $VRRP_VIP on host a alone" vip_is_on_a
  ip -n vrrp-c neigh flush dev eth0 nud all
  announce_vip a
  wait_until "$LAB_WAIT" "an answer from the virtual address $VRRP_VIP" vip_answers
}

group_up() {
  local host
  mkdir -p "$LAB_DIR/keepalived"
  cp -a "$(artefact ssh-keys)" "$LAB_DIR/keepalived/keys"
  make_network
  for host in a b c; do mkdir -p "$LAB_DIR/keepalived/$host/etc"; done
  choose_programs
  for host in a b c; do make_host "$host"; done
  configure_keepalived a b
  configure_keepalived b a
  for host in a b; do start_keepalived "$host"; done
  for host in a b c; do start_sshd "$host"; done
  for host in a b c; do wait_ready "keepalived-sshd-$host" port_open "${VRRP_ADDRESS[$host]}" 22; done
  for host in a b; do wait_ready "keepalived-$host" host_ready "$host"; done
  await_ready keepalived-a vip_is_on_a
  await_ready keepalived-a vip_answers

  for host in a b c; do
    publish "LAB_KEEPALIVED_${host^^}" "${VRRP_ADDRESS[$host]}"
    publish "LAB_KEEPALIVED_${host^^}_DIR" "$LAB_DIR/keepalived/$host"
    publish "LAB_KEEPALIVED_${host^^}_NETNS" "vrrp-$host"
  done
  for host in a b; do
    publish "LAB_KEEPALIVED_${host^^}_PID_FILE" "$LAB_DIR/keepalived/$host/run/keepalived.pid"
  done
  publish LAB_KEEPALIVED_VIP "$VRRP_VIP"
  publish LAB_KEEPALIVED_SSH_KEY "$LAB_DIR/keepalived/keys/user_ed25519"
}
