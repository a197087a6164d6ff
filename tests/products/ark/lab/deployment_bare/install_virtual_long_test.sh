#!/usr/bin/env bash
# A small task of Aliware 3.0 is installed on virtual machines, with the customer's database.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
source "$OPSHOST_SOURCE/tests/products/ark/lab/deployment_bare/site.sh"

set_property mode virtual
set_property aliware_version 3.0.5
# A database pair and one service of the lab's task, in the network of their hosts. The service has a password in a label.
# shellcheck disable=SC2016  # for the machine's shell
on_machine ark1 sh -ec 'cd "$0"
  sed -Ei "/^(host_ips|vlan_id|gateway)=/d" bin/ark.properties
  cd "$(mktemp -d)"
  tar -xf "$0/tasks/$1.tgz" --wildcards "*_ark-metadb_*" "*_txc-server_txc_1.sh"
  sed -i "s/--net=vlan[0-9]*/--net=host/; /--ip=/d; /RequestedIP/d" "$1"/*
  sed -i "s/--net=host/& -l \"login=mysql -uark -pin-a-label\"/" "$1"/*txc*
  tar -czf "$0/tasks/$1.tgz" "$1"' "$LAB_BARE_FOLDER" "$LAB_ARK_TASK"

install run
refused "tables that nobody could check" <<'END'
Aliware 3.0 needs its tables in the customer's database, and the guide does not name them; give the databases that the SQL files of your package create with --schemas [procedure.refused]
END

install plan --schemas ark_meta
exits 10 "a plan"
cp "$TMPDIR/stdout" plan.txt
holds "it has the containers without their settings" grep -qF 'Engine:create(***)' plan.txt

install run --schemas ark_meta
exits 3 "the customer's database has no tables"
holds "a person is asked for them" grep -q 'Load the SQL files of the package .*: ark_meta' "$TMPDIR/stderr"
same "containers of the task before that" "" "$(installed)"
customer_sql 'CREATE DATABASE ark_meta; CREATE TABLE ark_meta.one (id INT)'
# A package that arrives meanwhile is no part of this run.
on_machine ark1 sh -c 'echo half of it >/home/admin/images/late.tar'
long resume last
on_machine ark1 rm /home/admin/images/late.tar
exits 0 "it has them"
((failures == 0)) || finish

same "its containers" "$(of_task)" "$(installed)"
same "their networks" host "$(containers '{{.HostConfig.NetworkMode}}' | uniq)"
same "parts of the containers' network" "" \
  "$(containers '{{.Name}}' | grep -E '^/(ovs|vlan)$'; on_machine ark1 docker network ls -q --filter name=vlan)"
holds "the pair replicates" grep -q '^ark-metadb .* well$' <(facts ark1)
same "files with the password" "" "$(grep -rlF in-a-label plan.txt state)"

install run --schemas ark_meta
exits 0 "once more"
same "changes" "" "$(changes_of last)"
finish
