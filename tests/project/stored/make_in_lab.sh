#!/usr/bin/env bash
# Has written the archives that need servers, with opshost 852ebf27 and the libraries of the commits below.
#   tests/support/in_lab GROUP... -- unshare --mount --uts make_in_lab.sh PART BINARY ARCHIVE
# The parts and their groups: mysql (ha), zookeeper (zoo), fleet (k8s-node ssh).
set -euo pipefail
OPSHOST_SOURCE=$(realpath "$(dirname "$0")/../../..") archive=$(realpath "$3")
mount -t tmpfs tmpfs /mnt
hostname admin1
mkdir -p /mnt/{case/work,made,tmp}
cp "$2" /mnt/opshost
export OPSHOST_SOURCE OPSHOST=/mnt/opshost OPSHOST_STATE=/mnt/case/state TMPDIR=/mnt/tmp HOME=/mnt
cd /mnt/case/work

# library_of COMMIT LIBRARY: puts it in /mnt/COMMIT.
library_of() {
  mkdir "/mnt/$1"
  git -C "$OPSHOST_SOURCE" archive "$1:scripts" "$2" shared | tar -x -C "/mnt/$1"
}

make_mysql() {
  # shellcheck source=tests/products/mysql_ha/lab/backups/support.sh
  source "$OPSHOST_SOURCE/tests/products/mysql_ha/lab/backups/support.sh"
  for commit in 5ade8a1e 31f611a7; do
    library_of $commit mysql_ha
    new_cluster
    allow_dumps
    # The help and the routines of sys would be most of the dump.
    for host in db1 db2; do locally $host 'DELETE FROM mysql.help_topic; DELETE FROM mysql.proc'; done
    long run --scripts /mnt/$commit mysql_ha.backup --method dump
    exits 0 "the backup of $commit"
    add db1 c
    wrong=$(commit db1 'UPDATE app.item SET text = UPPER(text)')
    long run --scripts /mnt/$commit mysql_ha.archive_logs
    exits 0 "the logs of $commit"
    mkdir /mnt/made/repository_$commit
    cp -a repository /mnt/made/repository_$commit
  done
  library_of ac52fbd0 mysql_ha
  rm -rf state
  long run --scripts /mnt/ac52fbd0 mysql_ha.recover --target db3 --into /var/lib --take-back "$wrong"
  exits 0 "the take-back"
  mkdir /mnt/made/take_back
  cp -a state /mnt/made/take_back
}

make_zookeeper() {
  source "$OPSHOST_SOURCE/tests/support/cli.sh"
  PYTHONPATH=$OPSHOST_SOURCE/tests/support:$OPSHOST_SOURCE/tests/products/zookeeper/lab /usr/bin/python3 -B - <<'PYTHON'
import ensemble
for name in ensemble.NAMES:
    ensemble.on(name, "zookeeper-install", open(ensemble.ARCHIVE[ensemble.VERSION], "rb"))
ensemble.on_all("service zookeeper start")
session = ensemble.KazooClient(",".join(ensemble.ADDRESS.values()), connection_retry={"max_tries": -1, "backoff": 1})
session.start(120)
session.create("/app", b"top")
session.create("/app/workers", b"8\n")
session.create("/app/empty", None)
session.stop()
PYTHON
  library_of 6139964d zookeeper
  library_of f5eaa7cb zookeeper
  mkdir /mnt/made/zookeeper
  wait_until "$OPSHOST" run --inventory "$LAB_ZOO_INVENTORY" zookeeper.status
  long run --inventory "$LAB_ZOO_INVENTORY" --scripts /mnt/6139964d zookeeper.backup --to /mnt/made/zookeeper/backup
  exits 0 "the backup"
  long run --inventory "$LAB_ZOO_INVENTORY" --scripts /mnt/f5eaa7cb zookeeper.export --path /app \
    --to /mnt/made/zookeeper/app.export
  exits 0 "the export"

  rm -rf "$OPSHOST_STATE"
  cat >motd.lua <<'LUA'
local ensure, procedure, ssh = require "ops.ensure", require "ops.procedure", require "ssh"
return procedure.define { summary = "Change the motd", api = 2, uses = { ssh = "change" },
  params = { host = procedure.param.host {} },
  run = function(ctx, p)
    ensure.on(ctx, ssh.connect { host = p.host }):file("/etc/zookeeper/motd", "maintenance\n")
    ctx:fail("it stops here")
  end }
LUA
  long run --inventory "$LAB_ZOO_INVENTORY" motd.lua --host zoo1
  exits 2 "a run over ssh"
  ssh -F none -i "$LAB_ZOO_SSH_KEY" -o UserKnownHostsFile="$LAB_ZOO_KNOWN_HOSTS" "root@$LAB_ZOO1" \
    'tar -c .opshost/runs' | tar -x -C ..
  cp -a /mnt/case /mnt/made/over_ssh
}

make_fleet() {
  source "$OPSHOST_SOURCE/tests/support/cli.sh"
  # shellcheck source=tests/cli/fleet/lab/world.sh
  source "$OPSHOST_SOURCE/tests/cli/fleet/lab/world.sh"
  git -C "$OPSHOST_SOURCE" show 852ebf27:tests/cli/fleet/lab/procedures/mark.lua >mark.lua
  inventory 2
  fresh
  long run "${mark[@]}" "${on[@]}" --shards 2
  exits 0 "a fleet"
  mkdir /mnt/made/fleet
  cp -a state /mnt/made/fleet
}

"make_$1"
find /mnt/made -name reserve -delete
tar -C /mnt/made --sort=name -czf "$archive" .
finish
