#!/usr/bin/env bash
# `make bench JOB=NAME` builds what that job needs, and refuses a job that does not exist before it builds anything.
# opshost: not portable
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"

targets() { "$OPSHOST_SOURCE/tests/bench/run" --targets "$@" 2>&1 | paste -sd ' '; }

same "one job" "opshost ssh_bench" "$(targets ssh)"
same "a job without a program of its own" "opshost ark_bench" "$(targets console ark)"
sources=("$OPSHOST_SOURCE"/tests/bench/*_bench.cpp)
same "all jobs" "$((${#sources[@]} + 1))" "$(targets | wc -w)"
refusal=$(targets shh) && refusal="it was accepted"
same "a misspelt job" "tests/bench/run: there is no job 'shh'; take one of: process completion console download growth history inventory large_journal offline ansible subtree switchover failover haproxy backup fleet journal_copy scripting status shell triage transports ark" "${refusal%% data *}"

finish
