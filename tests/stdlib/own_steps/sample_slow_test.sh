#!/usr/bin/env bash
# A fixed sample of matrix.py: each procedure, each command and answer, and each fault that takes no real time.
# CI runs only the first list.
incidents=(
  patch/run/web1/silence_add/kill/rollback
  patch/run/web1/apt-get_dist-upgrade/down/skip-host
  migrate/run/web1/shop_migrate-schema/term/resume
  release/run/web2/systemctl_restart_shop/unhealthy/rollback
  rotate/run/web2/login_store/fails/resume-skip-rest
  compact/run/web1/agent_compact/cut-slow/resume
  failover/run/web2/db_announce/fails/rollback
  release/run/web2/shop_reload/fails+rewritten-file/rollback-restore
)
[[ -n ${OPSHOST_TEST_SAMPLE:-} ]] || incidents+=(
  patch/run/web1/apt-get_dist-upgrade/fails/cleanup
  compact/run/web1/agent_compact/fails/resume-restart
  patch/run/web1/apt-get_dist-upgrade/term-twice-slow/abandon
  migrate/run/web1/shop_migrate-data/silent-slow/rollback
  migrate/run/web2/shop_migrate-data/kill-slow/cleanup
  release/run/web1/db_migrate/timeout/resume-skip
  release/run/web2/release_link_new/timeout/cleanup
  release/run/web2/db_migrate/down/rollback-skip-host
  release/rollback/web2/db_drop/kill/resume
  rotate/run/web1/account_grant/kill-before/resume
  rotate/rollback/web1/login_reload-old/fails/rollback-restart
  compact/run/web2/systemctl_stop_agent/cut-before/resume
  compact/rollback/web1/agent_expand/fails/rollback-skip
  failover/run/web2/db_open/silent-slow/resume
  release/run/web2/shop_reload/fails+corrected-path/rollback
  release/run/web2/shop_reload/fails+deleted-release/rollback
)
exec python3 -B "$OPSHOST_SOURCE/tests/stdlib/own_steps/matrix.py" "$OPSHOST" "${incidents[@]}"
