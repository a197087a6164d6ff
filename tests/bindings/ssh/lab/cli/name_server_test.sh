#!/usr/bin/env bash
# A lookup at a silent name server ends when the system's resolver options say so.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
export OPSHOST_STATE=$PWD/state RES_OPTIONS='timeout:1 attempts:1'

run eval "return require('ssh').connect { host = 'silent.$LAB_DNS_DOMAIN', connect_timeout = '50s' }:read { 'true' }"
exits 4 "a silent name server"
holds "the lookup fails before connect_timeout" \
  grep -qF "no name server answered the query for \"silent.$LAB_DNS_DOMAIN\"" "$TMPDIR/stderr"
finish
