#pragma once
// The topics about other machines.

namespace opshost::docs {

inline constexpr const char* kBundles =
    R"(`opshost bundle FOLDER` packs a site's scripts and opshost itself, as an archive or as a folder. The other machine needs only `sh`:

    opshost bundle --inventory hosts.yml . north.tar.gz
    scp north.tar.gz jump: && ssh jump tar -xf north.tar.gz
    ssh -t jump north/opshost run --inventory hosts.yml deploy.lua

- Only Lua files go in: those of the folder, and the script libraries of this machine. One that seems to have a password stops the command. `--with FILE` takes any file of the site as it is. All other files are left out and listed.
- An inventory is written anew, as JSON, with the variables of `group_vars/` and `host_vars/`. It keeps addresses, ports, users, paths of keys, true and false, and the references `env:NAME`, `file:PATH` and `input`. What a reference leads to stays behind, and so do keys.
- Other variables are left out and listed; a script that reads one fails and says so. `--variables a,b` names those that are no secrets. A value that is recognised as a password never goes in.
- The bundle runs in its folder `site/`, wherever it is called, so scripts find their files by the same relative paths.
- The program has to be the static one; `--program FILE` names it.
)";

inline constexpr const char* kJournalCopy =
    R"(`opshost run --journal-copy MACHINE` keeps a second journal of a procedure on another machine. No change is sent before that machine has its record on disk. If this machine is lost, resume the run there:

    opshost run --journal-copy standby deploy.lua
    ssh -t standby opshost resume last

- This machine needs the program `ssh` and a login without questions. The other one needs opshost: write `MACHINE:/path/of/opshost` if it is not in the PATH. A resume there needs the scripts and the run's folder under the same paths, and `local` is then that machine.
- The copy cannot be resumed while it hears from the run, and for up to a minute after that. Then you are asked whether opshost has ended on the first machine: a change that is on its way could be made twice. `--take-over` answers yes; `--yes` does not. From then on the first machine sends no further change of the run, and cannot resume it.
- If the other machine does not answer, the run stops and sends no further change, not even of a clean-up. Finding that out takes up to 40 s. `opshost resume` goes on when the machine answers.
- `opshost resume --journal-copy none` goes on without the copy, and `--journal-copy OTHER` with a new one. Both delete the old copy. If its machine does not answer, you are asked whether the run stays untouched there; abandon it there later.
- Hosts are locked on one machine only: a copy does not keep a new run there from the same hosts.
)";

inline constexpr const char* kFleets =
    R"(`opshost run --on k8s:CONTEXT --shards N` divides the hosts of a procedure among N pods. This process is their coordinator: it starts a Job, stays connected to each pod, and keeps the journal.

    opshost run patch.lua --inventory hosts.yml --hosts @web \
      --on k8s:ops --namespace opshost --shards 8 --image registry.example/opshost:1

Each shard runs the whole procedure with a part of the hosts, and does not wait for the other shards. It sees only its own hosts: their number, their positions and `parallel` are those of the shard. `opshost plan` with the same options plans each shard, from this machine.

A procedure that says `shardable = true` keeps these rules, also without `--on`:

- It has one `param.hosts`. Another host that it locks is a `param.host`.
- All its steps and clean-ups stand inside a `ctx:each` over those hosts, without `parallel = 1`.
- It does not use `ctx:rolling`, `ctx:last` or `Host:get`, and changes nothing with `local`, which would be the pod.

How a fleet runs:

- The image has the static opshost of this version in its PATH: `FROM scratch` and `COPY opshost /usr/bin/` are enough. `--pod-template FILE` names a Pod in YAML with further settings, such as `{kind: Pod, spec: {hostNetwork: true}}`, resources and pull secrets; the `command` of its first container is the path of opshost.
- You need these rights in the namespace: create, get, list and delete for `jobs`; get and list for `pods`; create and get for `pods/exec`. With a sidecar also delete for `pods`, to replace a pod in which opshost has ended. From Kubernetes 1.22 on it is one Indexed Job, before that a Job for each shard.
- A pod gets the scripts, the inventory's hosts, ssh_config and known_hosts, and the keys, files and secrets that the inventory names for its hosts, and the secrets of parameters such as `--password env:NAME`. A key that only ssh_config names is not among them. `--with FILE` and `--with env:NAME` give it more; it has no agent, and no other key, file or variable. All that goes over the connection into the pod's memory. The cluster stores only the names of the folders. While a pod runs, whoever may exec in the namespace can read these keys and secrets.
- No change is sent before this machine has its record on disk. A shard that loses its pod or its connection is resumed in the same or the next pod, once it is certain that the old process has ended. A pod that is deleted first finishes the hosts it has begun, in its time of grace.
- A host that fails stops its shard as it would stop a run, and the other shards finish the hosts they have begun. With `on_error = "collect"` they go on, until more than `--max-fail N` hosts have failed in all shards together. `--parallel N` is the number of hosts at the same time in each shard; it does not raise a limit of the procedure.
- Nobody can be asked in a pod: give `--yes` and `--answers`, also to a resume. A resume also takes `--in-doubt`, `--reopened` and `--in-try`; these three do not hold for a shard that is cut off later. `--as-planned`, `--journal-copy` and `--on-failure repl` are not for fleets.
- `opshost resume` starts pods for the unfinished shards; `--rollback` and `opshost cleanup` work the same way. `show` and `report` have the records of all shards. The result lists what the shards return; a shard that returns nothing is left out.
)";

}  // namespace opshost::docs
