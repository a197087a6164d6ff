#!/usr/bin/env bash
# ensure.manifests waits for its rollout, and so does its rollback.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
source "$OPSHOST_SOURCE/tests/support/ready_steps.sh"
source "$OPSHOST_SOURCE/tests/stdlib/ops/ensure/lab/cluster/cluster.sh"

steps "$(manifests new.yaml)"
keeps_promises is_rolled_out
holds "the plan has the diff" grep -qE '^ *\+ .*image: web:2' page

workload Deployment web:bad >bad.yaml
steps "$(manifests bad.yaml)"
long run p.lua
mentions "[k8s.rollout_failed]"
cp new.yaml bad.yaml
rolls_back "a failed rollout, whose manifest was edited since"
finish
