#!/usr/bin/env bash
# Tab at the prompt knows the containers of an engine, and does not wait for an engine that is stuck.
# opshost: one version
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
source "$OPSHOST_SOURCE/tests/support/screen.sh"
export OPSHOST_STATE=$PWD/state DOCKER_HOST=unix://$LAB_DOCKER_SOCKET

docker run -d --name shop-web "$LAB_DOCKER_IMAGE" sleep 1000 >/dev/null
docker run -d --name shop-web-2 "$LAB_DOCKER_IMAGE" sleep 1000 >/dev/null
open_screen 80 24 repl
enters 'engine = docker.connect()'
prompts
types 'engine:container("sh'
completes 'engine:container("shop-web'
completes 'shop-web    shop-web-2'
types '-2"):sto'
keys Tab
sees 'engine:container("shop-web-2"):stop'
types '{gr'
keys Tab
sees 'engine:container("shop-web-2"):stop{grace'
keys C-u C-l
shows "an empty screen" <<<'>'

"$LAB_COMMAND" freeze dockerd
types 'engine:container("sh'
tabs
types '"'
shows "Tab gives up on a frozen engine, and uses its last names" <<<'> engine:container("shop-web"'
keys BSpace Tab C-c
enters '"the prompt is " .. "back"'
sees "the prompt is back"
"$LAB_COMMAND" thaw dockerd
enters 'engine:container("shop-web"):status().status'
sees running
finish
