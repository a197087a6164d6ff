#!/usr/bin/env bash
# Has written incident_COMMIT.tar.gz: an incident with a shell session, which has each event of the record `shell`.
#   unshare --map-root-user --mount --uts make_incident.sh BINARY ARCHIVE
set -euo pipefail
here=$(dirname "$(realpath "$0")") binary=$(realpath "$1") archive=$(realpath "$2")
# shellcheck source=tests/project/stored/sandbox.sh
source "$here/sandbox.sh"
hostname admin1
cp "$binary" /mnt/bin/opshost

mkdir -p /mnt/case/work
cd /mnt/case/work
echo 'web1 ansible_connection=local' >hosts.ini
echo 'workers = 4' >shop.ini
echo "PS1='inner> '" >/mnt/.profile
env -i PATH=/mnt/bin:/usr/bin:/bin HOME=/mnt SHELL=/bin/bash OPSHOST_STATE="$OPSHOST_STATE" \
  PYTHONPATH="$here/../../support" python3 -B - <<'PYTHON'
from typed_prompt import Prompt

prompt = Prompt(["opshost", "repl", "-i", "hosts.ini", "--incident", "outage"])
for line in (":sh web1", "cat shop.ini", "touch mended", " echo private", "exit"):
    prompt.enter(line)
prompt.press("\x04", until="\n")
prompt.close()
PYTHON

mv /mnt/case /mnt/shell_session
find /mnt/shell_session -name reserve -delete
tar -C /mnt --sort=name -czf "$archive" shell_session
