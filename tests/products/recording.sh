# shellcheck shell=bash
# Sourced by each library's lab/record.sh, for tools/renew-recordings.

# record_for LIBRARY INVENTORY: the tests get that inventory without the lab's own paths.
record_for() {
  example=$OPSHOST_SOURCE/examples/libraries/$1 inventory=$2
  export OPSHOST_SCRIPTS=
  [[ ! -d $example/scripts ]] || OPSHOST_SCRIPTS=$example/scripts
  {
    echo "# The inventory of the recorded site."
    sed -E '/^#/d; s#/var/lib/opshost-lab/[^/]*/#/etc/opshost/#' "$inventory"
  } >"$example/site.yml"
}

# record NAME WORDS...: the words of `opshost run`.
record() {
  local name=$1 variable
  shift
  long run --record "$name.rec" --inventory "$inventory" "$@"
  exits 0 "the run for $name.rec"
  for variable in "${!LAB_@}"; do
    if [[ $variable == *PASSWORD ]] && grep -qF -- "${!variable}" "$name.rec"; then not_ok "it has $variable"; fi
  done
  # shellcheck disable=SC2154  # from tests/support/cli.sh
  ((failures == 0)) || finish
  sed "s#$TMPDIR#/tmp#g; s#$PWD#/home/admin#g" "$name.rec" >"$example/$name.rec"
}
