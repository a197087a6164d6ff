#!/usr/bin/env bash
# The static file where much is missing: no /dev, no HOME, a file system that is read-only, Linux 3.10. What cannot work
# says why.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
source "$OPSHOST_SOURCE/tests/support/procedure.sh"

if ((EUID != 0)); then
  echo "SKIPPED: only root can change into another root"
  exit 77
fi
# The mounts end with the test.
[[ -n ${IN_NAMESPACE:-} ]] || IN_NAMESPACE=1 exec unshare --mount --propagation private bash "$0"
# The wrappers below pass none of the environment on.
unset HOME OPSHOST_STATE
static=$OPSHOST chroot=$(command -v chroot)
mkdir root
cp "$static" root/opshost
procedure 'ctx:step("note", { run = function() machine.write_file("/note", "x") end })'
mv p.lua root/

# wrapper COMMAND...: what $OPSHOST is from now on.
wrapper() {
  { echo '#!/bin/sh' && printf 'exec env -i' && printf ' %q' "$@" && echo ' "$@"'; } >wrapper
  chmod +x wrapper
  OPSHOST=$PWD/wrapper
}
old=$OPSHOST_SOURCE/tests/support/on_old_kernel

wrapper "$chroot" root /opshost
run run /p.lua
exits 0 "a procedure where nothing else is"
holds "it did its work" test -e root/note
holds "and has its journal" test -s root/var/lib/opshost/runs/*/journal.jsonl

wrapper "$old" "$chroot" root /opshost
run run /p.lua
exits 1 "Linux 3.10 without /dev"
says <<'END'
opshost: the Lua VM gets no random bytes: this Linux has no getrandom (it came with 3.17), and /dev/urandom cannot be read; provide that device here
END
mkdir root/dev
mount --bind /dev root/dev
run run /p.lua
exits 0 "Linux 3.10 with it"
run eval 'local ok, why = require("ops").try(function() require("http").get("https://localhost:1/") end, { "http.*" }) return why.code'
exits 0 "a name, and TLS"
prints http.unreachable
umount root/dev

mount --bind root root
mount -o remount,bind,ro root
wrapper "$chroot" root /opshost
run plan /p.lua
exits 10 "a plan on a file system that is read-only"
run run /p.lua
exits 1 "a run there"
hide_ids
says <<'END'
opshost: the journal's folder /var/lib/opshost/runs/RUN cannot be used (Read-only file system); free disk space, take ownership of the folder, or set another one with OPSHOST_STATE [journal.not_writable]
What to do: free disk space, or set another folder with OPSHOST_STATE.
END

# Somebody without rights and without a home.
chmod 755 "$PWD" "$(dirname "$PWD")"
wrapper setpriv --reuid 65534 --regid 65534 --clear-groups "$PWD/root/opshost"
run eval '1 + 1'
exits 0 "without HOME"
run run root/p.lua
exits 1 "a procedure without HOME"
says <<'END'
opshost: there is no directory for the journal: neither HOME nor XDG_STATE_HOME is set; set OPSHOST_STATE to a private folder [journal.not_writable]
What to do: free disk space, or set another folder with OPSHOST_STATE.
END
finish
