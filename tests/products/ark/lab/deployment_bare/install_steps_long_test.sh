#!/usr/bin/env bash
# The steps of an installation, each alone, up to the test of the network: what is wrong is said before anything is
# installed, and no step runs before its turn.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
source "$OPSHOST_SOURCE/tests/products/ark/lab/deployment_bare/site.sh"

# --- what is wrong is said first --------------------------------------------------------------------------------------

picture_of_files >before.txt
on_machine ark3 hostname ark2
install run
refused "two hosts with the same name" <<'END'
the hosts are not ready; nothing was changed. Repair this, or accept it with --accept and its numbers:
  7 host names, all different on ark2: ark3 is called ark2, too
  7 host names, all different on ark3: ark2 is called ark2, too [procedure.refused]
END
on_machine ark3 hostname ark3
same "the machines" "$(cat before.txt)" "$(picture_of_files)"

install run --steps docker
refused "a step that there is not" <<'END'
there is no step docker; seen: "trust, hosts, base, network, middleware" [procedure.refused]
END
install run --accept all
refused "a requirement that there is not" <<'END'
--accept takes numbers of requirements, from 1 to 28; seen: "all" [procedure.refused]
END

sed -i '/ark3:/d' site.yml
install run
refused "a host that the inventory lacks" <<'END'
inventory and ark.properties have different hosts; seen: "10.95.0.13 is not in the inventory" [procedure.refused]
END
cp "$LAB_BARE_INVENTORY" site.yml

customer_sql 'SET GLOBAL read_only = 1'
install run
refused "the customer's database takes no changes" <<'END'
the customer's database (ark at 10.95.0.1:3306) is not ready: it is read-only. Correct the server or ark.properties, or accept it with --accept 13 [procedure.refused]
END
customer_sql 'SET GLOBAL read_only = 0'
set_property metadb_password mistyped
install run
exits 5 "a wrong password for it"
holds "the server's answer is told" grep -q "is not ready: .*Access denied for user 'ark'@'10.95.0.11'" "$TMPDIR/stderr"
set_property metadb_password "$LAB_BARE_DATABASE_PASSWORD"

# --- each in its turn -------------------------------------------------------------------------------------------------

# too_early STEP MISSING SEEN: SEEN is what each host lacks.
too_early() {
  install run --steps "$1"
  refusal "$1 before $2" "$(not_held "the step $2 was run before" "ark1: $3; ark2: $3; ark3: $3")"
  same "changes" "" "$(changes_of last)"
}

too_early hosts trust "Host key verification failed."
install run --steps trust
exits 0 "trust"
prints "The installation does not check the requirements 4, 10, 11, 12, 14, 15, 17, 18, 19, 20, 21, 22; ark.deployment.check --ask does."

too_early base hosts "/etc/hosts lacks names of the site"
install run --steps hosts
exits 0 "hosts"

too_early middleware base "Docker is stopped"
# Where Docker was installed it often runs, with other settings, and for root alone.
on_machine ark2 sh -ec 'systemctl start docker
  tar -c -T /dev/null | docker import - empty
  docker create empty /never-started
  docker run -d --net=host -v /usr:/usr:ro -v /lib:/lib:ro -v /lib64:/lib64:ro empty /usr/bin/sleep infinity' >/dev/null
install plan
exits 10 "a plan of the rest"
holds "it comes to its end" grep -q ': 0 unknowns' <(tail -n 1 "$TMPDIR/stdout")
long plan --save plan.json "${INSTALL[@]}" --steps base
exits 10 "a plan of the base"
install run --steps base
exits 3 "a restart of Docker would end a container"
tells <<'END'
the question "base/settings/restart Docker" needs an answer: Docker has to be restarted for its new settings, which ends running containers: 1 on ark2. It keeps its data in /data/docker then, and no longer knows these containers: 2 in /var/lib/docker on ark2. Restart it?
The run RUN on ark1 is waiting for an answer [answer.needed].
There is no terminal. Valid answers: "yes", "no". Answer with:
  opshost resume RUN --answer 'base/settings/restart Docker=yes'
`opshost run` takes --answer, too, or a JSON file with --answers
END
same "changes" "" "$(changes_of last)"
long run --yes --as-planned plan.json "${INSTALL[@]}" --steps base
exits 0 "base"

forgot_registry() { [[ $(on_machine ark2 docker info -f '{{json .RegistryConfig}}') != *registry.ark.lab* ]]; }
on_machine ark2 sed -i 's/"registry.ark.lab"//' /etc/docker/daemon.json
on_machine ark2 systemctl kill --kill-who=main --signal=HUP docker
wait_until forgot_registry
install plan --steps base
exits 10 "a plan in which Docker is restarted, and keeps its containers"
holds "it has the restart" grep -q 'restart.*docker' "$TMPDIR/stdout"
same "containers that it makes" "" "$(grep 'Engine:create' "$TMPDIR/stdout" || true)"

# --- the network ------------------------------------------------------------------------------------------------------

# As behind a switch port that does not let the VLAN pass: the hosts reach the gateway, and containers do not.
blocked=(INPUT --source 10.96.14.0/24 --in-interface lab95 --jump DROP)
iptables --insert "${blocked[@]}"
install run --steps network
iptables --delete "${blocked[@]}"
exits 2 "containers do not reach their gateway"
advice="gets no answer from its gateway 10.96.14.1: the switch port has to let VLAN 214 pass (trunk mode), and the network card has to be in tagged mode"
tells <<END
the network of the containers does not work on 3 of 3 hosts:
  ark1: a container at 10.96.14.200 $advice
  ark2: a container at 10.96.14.199 $advice
  ark3: a container at 10.96.14.198 $advice [procedure.failed]
Hosts:
The run RUN is not finished. To continue: opshost resume RUN
END
long resume last
exits 0 "they do"
same "containers that the test has left" "" "$(containers '{{.Name}}' | grep -Ev '^/(registry|ovs|vlan|swarm-.*)$' || true)"
finish
