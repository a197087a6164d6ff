#!/usr/bin/env bash
# Run scripts change after their containers were created. The installation names the containers, and its advice leads to a site
# that matches the scripts.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
source "$OPSHOST_SOURCE/tests/products/ark/lab/deployment_bare/site.sh"

txc=$(container txc-server_txc_1)
# edit_task SED: leaves one run script in the archive, and edits it.
edit_task() {
  # shellcheck disable=SC2016  # for the machine's shell
  on_machine ark1 sh -ec 'cd /var/tmp; tar -xzf "$0"; sed -i "$2" "$1"; tar -czf "$0" "$1"' \
    "$LAB_BARE_FOLDER/tasks/$LAB_ARK_TASK.tgz" "$LAB_ARK_TASK/$txc.sh" "$1"
}
said() { holds "it says: $1" grep -qF -- "$1" "$TMPDIR/stderr"; }
ONE_HOST=(--accept "1,2,16,9,23")
sed -i '/ark[23]:/d' site.yml
set_property host_ips "$LAB_ARK1"

# --- corrected during a run -------------------------------------------------------------------------------------------

edit_task 's/--restart=always/& -e TYPO=1 --entrypoint=\/mistyped/'
install run --yes "${ONE_HOST[@]}"
exits 2 "a container does not start"
edit_task 's/ -e TYPO=1 --entrypoint=.mistyped//'
long resume --yes last
exits 5 "a resume with the corrected archive"
said "$txc on ark1: "
said "variable TYPO"
on_machine ark1 docker rm "$txc" >/dev/null
on_machine ark1 docker rm -f swarm-agent >/dev/null
long resume --yes last
exits 5 "a resume without a container that it has started"
said "swarm-agent on ark1 was removed during this run, and a resume does not create it again"
long abandon last --reason "a container is gone"
exits 0 "abandoned"
install run --yes "${ONE_HOST[@]}"
exits 0 "a new run"

# --- corrected afterwards ---------------------------------------------------------------------------------------------

edit_task 's/10.96.14.61/10.96.14.161/; s/SERVICE_PORTS=8091/SERVICE_PORTS=8092/'
install run --yes "${ONE_HOST[@]}"
refused "another address and port" <<END
containers differ from their run scripts:
  $txc on ark1: address, variable RequestedIP, variable SERVICE_PORTS
Save their files that are in no volume, then stop and remove these containers; or restore their scripts. Then start a new run; \`opshost abandon\` an unfinished one first [procedure.refused]
END
on_machine ark1 docker rm -f "$txc" >/dev/null

# --- more hosts -------------------------------------------------------------------------------------------------------

cp "$LAB_BARE_INVENTORY" site.yml
set_property host_ips "$LAB_ARK1,$LAB_ARK2,$LAB_ARK3"
install run --yes
exits 5 "Swarm's ZooKeeper would become two ensembles"
same "changes" "" "$(changes_of last)"
same "the containers" "swarm-zookeeper on ark1: variable zk_ips
swarm-agent on ark1: Cmd
swarm-manager on ark1: Cmd" "$(sed -n 's/^  \(.* on ark.: \)/\1/p' "$TMPDIR/stderr")"
on_machine ark1 docker rm -f swarm-zookeeper swarm-agent swarm-manager >/dev/null
install run --yes
exits 0 "all corrections"
same "the address" 10.96.14.161 "$(on_machine ark1 docker inspect -f '{{range .NetworkSettings.Networks}}{{.IPAddress}}{{end}}' "$txc")"
same "ensembles with a quorum" 1 "$(facts ark1 | grep -c 'has a quorum')"
finish
