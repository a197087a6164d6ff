#!/usr/bin/env bash
# A container, MySQL and ZooKeeper answer like their recordings, and the container like its model.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
source "$OPSHOST_SOURCE/tests/cli/test/contract.sh"

export DOCKER_HOST=unix://$LAB_DOCKER_SOCKET
trap 'docker rm -f contract >/dev/null' EXIT
docker run -d --name contract lab/busybox:1 sh -c 'echo started; exec sleep 9999' >/dev/null
docker exec contract mkdir /there
place "require('docker').connect('$DOCKER_HOST'):container 'contract'" /there "
  db = function() return require('mysql').connect { socket = '$LAB_MYSQL_PRIMARY_SOCKET', user = 'root' } end,
  zk = function() return require('zk').connect { hosts = '$LAB_ZK_CONNECT' } end"
for name in files commands ready_steps; do contract "$name" "container contract"; done
contract services
tracked "container contract"
finish
