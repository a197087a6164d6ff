#!/usr/bin/env bash
# Whether a site can be upgraded: allowed, refused for each reason, and asked where no machine tells. Nothing is changed.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
source "$OPSHOST_SOURCE/tests/products/tianqing/lab/site.sh"

vendor="the vendor upgrades such sites remotely: ask by e-mail, with the first and the current version, the number of machines, and the date"
# answers NAME ANSWER: the usual ones, but for this.
answers() {
  jq -n --arg name "${1:-clients}" --arg answer "${2:-none}" \
    '{"first version": "10.6.0.2600", clients: "none", Xinghai: "yes", route: "direct"} + {($name): $answer}' >answers.json
}

procedure run route
exits 3 "without answers"
holds "it asks for the first version" grep -qF 'The oldest package that was installed is of 10.6.0.2600.' "$TMPDIR/stderr"
procedure plan route
exits 0 "a plan, which assumes the answers"

answers
procedure run route
exits 0 "with the usual answers"
prints "tianqing can be upgraded from 10.6.0.2600 to 10.7.0.2800"

answers clients some
procedure run route
refusal "old clients" "clients up to version 10.3.0.2050 need a hotfix before the servers are upgraded; ask the vendor for it (KB62463), and install it on all of them [procedure.refused]"
answers Xinghai no
procedure run route
refusal "an old Xinghai" "Xinghai before XH6.8.0 without ttl_only_drop_parts and materialize_ttl_after_modify: have the vendor change its ClickHouse first [procedure.refused]"
answers route "not direct"
procedure run route
refusal "no direct way" "the vendor's upgrade paths do not lead from 10.6.0.2600 to 10.7.0.2800 at once; follow them, or ask the vendor [procedure.refused]"
answers

procedure run route --first 10.2.0.1000
refusal "the first version is too old" "the first version of the site is 10.2.0.1000, which cannot be upgraded to 10.7.0.2800 by this procedure; $vendor [procedure.refused]"
procedure run route --current 10.6.0.2601
refusal "a current version that is not listed" "the current version of the site is 10.6.0.2601, which cannot be upgraded to 10.7.0.2800 by this procedure; $vendor [procedure.refused]"
procedure run route --current 10.6
refusal "no version" '--current takes a version with four numbers, such as 10.6.0.2600; seen: "10.6" [procedure.refused]'
procedure run route --current 10.7.0.2800
exits 0 "the new version is there"
prints "tianqing has version 10.7.0.2800 already"

{ cat "$LAB_TIANQING_INVENTORY" && echo "        data2: { address: $LAB_DATA1 }"; } >five.yml
LAB_TIANQING_INVENTORY=five.yml procedure run route
refusal "a site of five machines" "the site has 5 machines, and this procedure is for sites of 3, 4, 6, 9, 12; $vendor [procedure.refused]"

# An upgrade that ended half-way: its log is there, and some images are new.
on app1 "mkdir -p /qaxdata/cli/10.7.0.2800/tq_saas && touch /qaxdata/cli/10.7.0.2800/tq_saas/install_saas.log"
procedure run route
exits 3 "the log of a failed upgrade"
holds "it asks for the version" grep -qF 'perhaps because an upgrade did not finish (installed from /qaxdata/cli: 10.6.0.2600, 10.7.0.2800; in names of images: 10.6.0.2600 (6 workloads))' "$TMPDIR/stderr"
answers "current version" 10.6.0.2600
procedure run route
exits 0 "with an answer"
finish
