#pragma once
// The topics about a second machine.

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

}  // namespace opshost::docs
