#!/usr/bin/env bash
# The operator runs the vendor's installer, and opshost checks each menu step. That installer is not public, so the steps
# of our own installation stand in for it. sudo asks for a password.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
source "$OPSHOST_SOURCE/tests/products/ark/lab/deployment_bare/site.sh"

SUDO_PASSWORD=of-the-lab-7
for machine in "${MACHINES[@]}"; do
  on_machine "$machine" sh -c "echo admin:$SUDO_PASSWORD | chpasswd -c SHA512; echo 'admin ALL=(ALL) ALL' >/etc/sudoers.d/admin"
done
sed -i "s/^    user: admin$/&\n    ansible_become_password: $SUDO_PASSWORD/" site.yml
# shellcheck disable=SC2016  # for the machine's shell
on_machine ark1 sh -ec 'cd "$(mktemp -d)"
  tar -xf "$0/tasks/$1.tgz" --wildcards "*_ark-metadb_*" "*_txc-server_txc_1.sh"
  tar -czf "$0/tasks/$1.tgz" "$1"' "$LAB_BARE_FOLDER" "$LAB_ARK_TASK"
asks() {
  exits 3 "$1"
  holds "it asks: $1" grep -qF "\"$1\" needs an answer" "$TMPDIR/stderr"
}
answer() {
  echo "{ $1 }" >answers.json
  long resume --answers answers.json last
}

install run --installer vendor
asks "unpack the installer"
on_machine ark1 touch "$LAB_BARE_FOLDER/bin/setup.sh"
install plan --installer vendor
holds "a plan has the five steps" test "$(grep -o 'setup.sh. and choose [1-5]' "$TMPDIR/stdout" | sort -u | wc -l)" = 5
install run --installer vendor --steps middleware
exits 5 "the last step alone"
holds "it needs the first" grep -qF '"the step trust was run before" does not hold' "$TMPDIR/stderr"

echo '{ "installer": "vendor" }' >answers.json
install run --answers answers.json
number=0
for step in trust hosts base network middleware; do
  question="$step/menu step $((++number))"
  asks "$question"
  # Without --installer and a terminal this is our own installation, although setup.sh exists.
  OPSHOST_STATE=$PWD/of-the-vendor install run --steps "$step"
  exits 0 "the stand-in for $question"
  ((failures == 0)) || finish
  answer "\"$question\": \"done\""
done
exits 0 "the end"
same "its containers" "$(of_task)" "$(installed)"
holds "Swarm answers with TLS" grep -q '^ark-metadb .* well$' <(facts ark1)
same "files with sudo's password" "" "$(grep -rlF "$SUDO_PASSWORD" state of-the-vendor)"
finish
