#!/usr/bin/env bash
# Builds a sample of the states of ../../states/space.lua on real servers. In each, the real facts and the first command
# must be those of the model, and the printed commands must lead to one writer that has all acknowledged rows.
#
#   STATES_SEED=7 STATES_COUNT=40     another sample
#   STATE='MySQL, lossless, ssh | plain | db1: dead | db2: locked | db3: healthy'     only these states, one a line
#
# It covers all sites, the plain history, and the FATES and CONDITIONS below. `can_build` has the excluded combinations.
set -euo pipefail
HERE=$OPSHOST_SOURCE/tests/products/mysql_ha/lab/states
source "$OPSHOST_SOURCE/tests/products/mysql_ha/lab/states/build.sh"

FATES=(up dead "dead with an unsent write" "dead with purged logs" off frozen "hidden from opshost" "full disk" restarted)
CONDITIONS=(healthy behind delayed locked "lock wait timeout" "duplicate key" "threads stopped" errant
  "errant earlier" emptied detached writable "writable and behind" "writable and errant" chained alias purged dead off
  frozen "restarted with a backlog" "relay log deleted")
if is_mariadb; then
  PRODUCTS=(MariaDB "strict MariaDB") count=23
  CONDITIONS+=("hangs on a full disk")
else
  PRODUCTS=(MySQL) count=12
  CONDITIONS+=("full disk")
fi

# can_build SITE FATE CONDITION OTHER_CONDITION
can_build() {
  # A log cannot be rotated while a commit waits. Without ssh, a primary's full disk shows only in a commit that hangs.
  [[ $2 != *purged* || $1 == *asynchronous* ]] && [[ $2 != "full disk" || $1 != *"no ssh" ]] || return 1
  case $3 in
    # A real replica catches up at once with a primary that answers.
    *behind) [[ $2 == @(dead*|off|frozen) ]] ;;
    *backlog | "relay log deleted") [[ $2 == @(dead*|off|frozen) && $4 == healthy ]] ;;
    # `hold` keeps one session.
    lock*) [[ $4 != lock* ]] ;;
    # The model knows no ring, and without ssh only the threads show a full disk.
    chained) [[ $4 != chained ]] ;;
    *"full disk") [[ $1 != *"no ssh" ]] ;;
  esac
}

# draw CHOICE...: sets `drawn`.
draw() {
  random=$((random * 48271 % 2147483647))
  drawn=${*:random / 7 % $# + 1:1}
}
# The conditions take turns on one replica, so 23 states have them all. The other one is healthy in half of them.
sample() {
  local random=$1 i place fate one other
  for ((i = 0; i < $2; i++)); do
    one=${CONDITIONS[($1 + i * 7) % ${#CONDITIONS[@]}]}
    while :; do
      draw "${PRODUCTS[@]}" && place=$drawn
      draw lossless asynchronous && place+=", $drawn"
      draw ssh ssh "no ssh" && place+=", $drawn"
      draw "${FATES[@]}" && fate=$drawn
      draw "${CONDITIONS[@]}" && draw healthy "$drawn" && other=$drawn
      if can_build "$place" "$fate" "$one" "$other" && can_build "$place" "$fate" "$other" "$one"; then break; fi
    done
    draw "db2: $one | db3: $other" "db2: $other | db3: $one"
    echo "$place | plain | db1: $fate | $drawn"
  done
}

compare() {
  long run --scripts . --scripts "$OPSHOST_SOURCE/tests" --inventory "$LAB_HA_INVENTORY" "$HERE/describe.lua" "$1"
  exits 0 "the facts are read"
  same "the model (expected) and the servers (seen)" "$(cat model)" "$(cat real)"
  cmp -s model real || cat "$TMPDIR/stdout"
}

live_writers() {
  for host in db1 db2 db3; do
    grep -qs frozen "silent.$host" || ! is "$host" 'SELECT @@read_only' 0 2>/dev/null || echo "$host"
  done | xargs
}
# A writable replica does not have the clients.
is_served() {
  writer=$(live_writers)
  [[ $writer == db? && ! -e full.$writer && -z $(q "$writer" 'SHOW SLAVE STATUS') ]] &&
    timeout 7 "$LAB_HA_SQL" "$writer" 'REPLACE INTO app.t (id) VALUES (99)'
}

# Runs a printed command. The person lets it start stopped appliers. If it asks for a fence, they kill that server.
carry_out() {
  local words question
  read -ra words <<<"$1"
  echo "        $1"
  [[ $1 != *--accept-loss* ]] || has_accepted_loss=yes
  ha "${words[2]#mysql_ha.}" "${words[@]:3}" --yes
  echo '{}' >answers.json
  while ((status == 3)) && question=$(grep -oP 'the question "\Kstart db.' "$TMPDIR/stderr"); do
    long resume last --yes --answer "$question=start it"
  done
  while ((status == 3)) && [[ $(cat "$TMPDIR/stdout" "$TMPDIR/stderr") =~ .*Power\ off\ (db.) ]]; do
    grep -qs off "silent.${BASH_REMATCH[1]}" || signal "${BASH_REMATCH[1]}" KILL || true
    question=$(grep -ohP 'the question "\K[^"]+' "$TMPDIR/stdout" "$TMPDIR/stderr" | tail -n 1)
    ! grep -qF "\"$question\"" answers.json || break
    jq --arg question "$question" '.[$question] = "fenced"' <<<"$(cat answers.json)" >answers.next
    mv answers.next answers.json
    if grep -q 'opshost resume' "$TMPDIR/stdout" "$TMPDIR/stderr"; then
      long resume last --yes --answers answers.json
    else
      ha "${words[2]#mysql_ha.}" "${words[@]:3}" --yes --answers answers.json
    fi
  done
  cat "$TMPDIR/stdout" "$TMPDIR/stderr" | tee -a transcript >outcome
  # What becomes of a conflicting row is the person's choice, and must not delay the service.
  if ((status == 3)) && grep -q 'the refused row" needs an answer' outcome; then return; fi
  holds "it is done, or ends with findings (code $status)" test "$status" = 0 -o "$status" = 2
  if grep -q 'opshost abandon [0-9-]* --reason [a-z]' outcome; then long abandon last --reason outdated; fi
}

# The first command of the status, except the rejoin of a host that is off.
advice() {
  local command
  while read -r command; do
    [[ $command =~ rejoin\ --target\ (db.) ]] && grep -qs off "silent.${BASH_REMATCH[1]}" && continue
    echo "$command"
    return
  done < <(jq -r '.findings[] | .command // (.text | capture("if it was db1, run `(?<c>[^`]+)`").c)' "$TMPDIR/stdout")
}

# Where the status has only tasks in words, the person removes the faults of the replicas.
do_tasks() {
  local host
  echo "        no command; the person repairs the hosts"
  for host in db2 db3; do
    [[ ! -e locked.$host ]] || release $host
    [[ ! -e full.$host ]] || "$LAB_COMMAND" empty $host
    case $(cat "silent.$host" 2>/dev/null) in
      frozen) signal $host CONT ;;
      dead) "$LAB_HA_ON" $host service mysql start ;;
      off) "$LAB_COMMAND" start $host ;;
    esac
    rm -f {locked,full,silent}.$host
  done
  "$LAB_HA_ON" db1 iptables -F INPUT
}

follow() {
  local step command=''
  for ((step = 0; step < 8; step++)); do
    ! is_served || return 0
    if [[ -z $command ]]; then
      ha status --json
      jq -r '"status: " + .findings[].text' "$TMPDIR/stdout" >>transcript
      command=$(advice)
    fi
    if [[ -z $command ]]; then do_tasks || true; continue; fi
    carry_out "$command"
    # A failover that stops names the one that goes on.
    command=$(grep -oP '\x60\Kopshost run mysql_ha.failover[^\x60]*' outcome | tail -n 1 || true)
  done
  return 1
}

judge() {
  local host
  what="$writer serves"
  for host in db1 db2 db3; do
    ! grep -qs frozen "silent.$host" || { rm "silent.$host" && signal $host CONT; } || true
  done
  same "the writers, after frozen servers have thawed" "$writer" "$(live_writers)"
  [[ -n $has_accepted_loss ]] ||
    same "lost rows" "" "$(comm -23 <(sort acknowledged) <(q "$writer" "SELECT id FROM app.t WHERE NOT padding <=> 'drift'" | sort))"
}

if [[ -z ${STATE:-} ]]; then
  seed=${STATES_SEED:-1}
  echo "STATES_SEED=$seed repeats this sample"
  STATE=$(sample "$seed" "${STATES_COUNT:-$count}")
fi
mapfile -t states <<<"$STATE"
for state in "${states[@]}"; do
  echo "STATE='$state'"
  earlier_failures=$failures has_accepted_loss=''
  : >transcript
  build "$state"
  compare "$state"
  if follow; then judge; else what=$state && not_ok "the printed commands lead to no server that commits"; fi
  ((failures == earlier_failures)) || sed 's/^/ | /' transcript
  clean_up
done
finish
