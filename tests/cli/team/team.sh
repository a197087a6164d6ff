# shellcheck shell=bash
# Sourced after tests/support/cli.sh: a team whose members have their own checkouts and state directories. In place of
# ssh, a stand-in runs the receiver here, with the state directory $team/ops1. With a file $team/down it does not.
team=$PWD
mkdir bin ops1-bin
ln -s "$OPSHOST" ops1-bin/opshost
cat >bin/ssh <<SH
#!/bin/sh
for command; do :; done
case \$command in *journal-copy*) ;; *) exec $(command -v ssh || echo false) "\$@" ;; esac
if [ -e "$team/down" ]; then echo "no route to ops1" >&2; exit 255; fi
unset OPSHOST_KILL_AT
cd / && OPSHOST_STATE="$team/ops1" PATH="$team/ops1-bin:/bin" exec sh -c "exec \$command"
SH
chmod 755 bin/ssh
export PATH=$team/bin:$PATH

# new_team: each member gets a checkout of $team/origin, and nobody has a run.
new_team() {
  cd "$team" || return
  rm -rf ops1 down log alice bob carol ./*.state
  for member in alice bob carol; do cp -r origin "$member"; done
}
as() {
  cd "$team/$1" || return
  export OPSHOST_STATE=$team/$1.state
}
newest_run() { find "$OPSHOST_STATE/runs" -mindepth 1 -maxdepth 1 -printf '%f\n' | sort | tail -n 1; }
is_disconnected() { flock -n "$team/ops1/runs/$1/lock" true; }
made() { same changes "$1" "$(paste -s -d ' ' "$team/log")"; }
mentions() { holds "it says: $1" grep -qF -- "$1" "${2:-$TMPDIR/stderr}"; }
tells() {
  sed -Ei "s/[0-9-]{10}T[0-9:.]{12}Z/TIME/; s/[0-9]{8}-[0-9]{6}-[0-9]{3}/RUN/g; s|$team|TEAM|g; s|$OPSHOST|OPSHOST|g
    s/$(id -un)( from [^ ]+)? on $(hostname)/WHO/g; s/ on $(hostname) without/ on FIRST without/" "$TMPDIR/stderr"
  says
}
