#!/usr/bin/env bash
# Ark is installed on bare machines. The site is well, a second installation changes nothing, and the site can be
# maintained and recovered as any other.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
source "$OPSHOST_SOURCE/tests/products/ark/lab/deployment_bare/site.sh"

# --- the plan ---------------------------------------------------------------------------------------------------------

picture_of_files >before.txt
long plan --save plan.json "${INSTALL[@]}"
exits 10 "a plan of all steps"
cp "$TMPDIR/stdout" plan.txt
same "containers of the task in it" "$(of_task | wc -l)" \
  "$(awk '/^[^ ]/ { step = $0 } /Engine:create/ && step ~ /\/run task_/' plan.txt | wc -l)"
same "the machines after it" "$(cat before.txt)" "$(picture_of_files)"

# --- installed --------------------------------------------------------------------------------------------------------

long run --as-planned plan.json "${INSTALL[@]}"
exits 0 "all steps, with no change that is not in the plan"
holds "the site is well" site_is_well
same "its containers" "$(of_task)" "$(installed)"
holds "the journal has its changes" test "$(changes_of last | grep -c 'Engine:create')" = "$(containers '{{.Id}}' | wc -l)"
same "hosts whose containers have pinged their gateway" 3 \
  "$(grep -aho 'task_[^ "]* pings its gateway 10.96.14.1' state/runs/*/journal.jsonl | sort -u | wc -l)"
same "files with a variable of a container, or a password" "" \
  "$(grep -rlF -e '10.96.14.31:9876;' -e 'IDENTIFIED BY' -e only-by-key -e "$LAB_BARE_DATABASE_PASSWORD" \
    plan.txt plan.json state)"

picture >before.txt
install run
exits 0 "once more"
same "changes" "" "$(changes_of last)"
same "the machines" "$(cat before.txt)" "$(picture)"

on_machine ark3 docker create --name other --net=vlan214 --ip=10.96.14.61 registry.ark.lab/ark/service:1.0.0 >/dev/null
install run
refused "a container of another task has an address of this one" <<END
other containers conflict with the installation:
  $(container txc-server_txc_1): other on ark3 has its address 10.96.14.61; delete that container, or choose another address in Panama [procedure.refused]
END
on_machine ark3 docker rm other >/dev/null

# --- a site as any other ----------------------------------------------------------------------------------------------

sed -i "/^  vars:/a\\    control_host: ark1\\n    run_scripts: $LAB_BARE_FOLDER/tasks/$LAB_ARK_TASK" site.yml
usual_answers
long run --inventory site.yml --answers answers.json ark.maintenance.stop --target ark2 --writable-side outage
exits 0 "a host is stopped for maintenance"
same "Docker there" inactive "$(on_machine ark2 systemctl is-active docker || true)"
install run
refused "an installation meanwhile" <<'END'
Ark is installed on ark2, and Docker is stopped there; nothing was changed. Bring the host back with ark.maintenance.start or ark.recover [procedure.refused]
END
long run --inventory site.yml --answers answers.json ark.maintenance.start --target ark2
exits 0 "it is brought back"

lost=$(on_machine ark1 docker ps --filter name=txc-server --format '{{.Names}}')
on_machine ark1 docker rm -f "$lost" >/dev/null
long run --inventory site.yml --yes ark.recover
exits 0 "a lost container is recovered from its run script"
same "the containers" "$(of_task)" "$(installed)"
holds "the site is well again" site_is_well

# --- an installation is no recovery -----------------------------------------------------------------------------------

writing=$(container ark-metadb_ark_1) reading=$(container ark-metadb_ark_2)
on_machine ark2 docker exec "$writing" my 3306 -e 'CREATE DATABASE orders'
on_machine ark3 sh -c "docker rm -f $reading && rm -r /var/docker/volumes/$reading" >/dev/null
install run --steps middleware
refused "a database has lost a side" <<END
ark-metadb is in use, and its server $reading is gone; a new container would lack its data. Run ark.recover [procedure.refused]
END

on_machine ark2 docker rm -f "$writing" >/dev/null
install run --steps middleware
refusal "both are gone, and one has left its data" "$(not_held \
  "middleware/metadata databases/ark-metadb/both sides have the same databases" \
  "$writing has information_schema, mysql, orders, performance_schema, sys; $reading has information_schema, mysql, \
performance_schema, sys")"
holds "the run can be resumed" grep -qE 'on ark1 is not finished.* opshost resume [0-9-]+$' "$TMPDIR/stderr"
same "the containers, which are where they were" "$(of_task)" "$(installed)"
finish
