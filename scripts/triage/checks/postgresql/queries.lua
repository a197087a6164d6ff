-- What triage reads from PostgreSQL 10 or newer, in one session. Each row is a line: its kind, then JSON.
-- The queries read only the server's memory and the archiver's directory, so no lock on a table delays them.
return [[
SET statement_timeout = '3s';
SELECT 'server ' || row_to_json(t) FROM (
  SELECT pg_is_in_recovery() AS is_standby,
    CASE WHEN pg_is_in_recovery() THEN pg_is_wal_replay_paused() END AS is_paused,
    current_setting('data_directory') AS directory,
    current_setting('max_connections')::int - current_setting('superuser_reserved_connections')::int
      - coalesce(current_setting('reserved_connections', true), '0')::int AS most_clients,
    substring(current_setting('primary_conninfo', true) FROM '(?:^| )host=''?([A-Za-z0-9_.-]+)') AS primary_host,
    substring(current_setting('primary_conninfo', true) FROM '(?:^| )port=''?([0-9]+)') AS primary_port,
    coalesce(current_setting('primary_conninfo', true), '') <> '' AS has_primary,
    (SELECT status FROM pg_stat_wal_receiver) AS receiver,
    extract(epoch FROM now() - pg_last_xact_replay_timestamp())::bigint AS replayed_ago) t;
SELECT 'archive ' || row_to_json(t) FROM (
  SELECT left(oldest, -6) AS file, waiting, last_failed_time > coalesce(last_archived_time, '-infinity') AS has_failed,
    extract(epoch FROM now() - greatest((pg_stat_file('pg_wal/archive_status/' || oldest, true)).modification,
      last_archived_time, pg_postmaster_start_time()))::bigint AS stalled,
    current_setting('server_version_num')::int >= 140000
      AND NOT EXISTS (SELECT FROM pg_stat_activity WHERE backend_type = 'archiver') AS has_exited
  FROM pg_stat_archiver, (SELECT min(name) AS oldest, count(*) AS waiting FROM pg_ls_dir('pg_wal/archive_status') name
    WHERE name LIKE '%.ready') ready
  WHERE waiting > 0
    AND current_setting('archive_mode') IN ('always', CASE WHEN NOT pg_is_in_recovery() THEN 'on' END)) t;
SELECT 'clients ' || row_to_json(t) FROM (
  SELECT usename AS role, a.datname AS database, coalesce(host(client_addr), 'local') AS address, state,
    count(*) AS count, max(r.rolconnlimit) AS role_limit, max(d.datconnlimit) AS database_limit
  FROM pg_stat_activity a LEFT JOIN pg_roles r ON r.oid = a.usesysid LEFT JOIN pg_database d ON d.oid = a.datid
  WHERE backend_type = 'client backend' AND pid <> pg_backend_pid()
  GROUP BY 1, 2, 3, 4 ORDER BY 5 DESC LIMIT 1000) t;
WITH waiting AS (
  SELECT pid, pg_blocking_pids(pid) AS blockers FROM (SELECT pid FROM pg_stat_activity
    WHERE wait_event_type = 'Lock' AND wait_event <> 'advisory' OR wait_event = 'SyncRep'
    ORDER BY query_start LIMIT 500) oldest)
SELECT 'session ' || row_to_json(t) FROM (
  SELECT a.pid, usename AS role, coalesce(host(client_addr), 'local') AS address, backend_type, state, wait_event,
    extract(epoch FROM now() - state_change)::bigint AS age, left(query, 200) AS query, w.blockers,
    extract(epoch FROM now() - xact_start)::bigint AS transaction_age
  FROM pg_stat_activity a LEFT JOIN waiting w ON w.pid = a.pid
  WHERE w.pid IS NOT NULL OR a.pid IN (SELECT unnest(blockers) FROM waiting) ORDER BY a.pid) t;
SELECT 'slot ' || row_to_json(t) FROM (
  SELECT slot_name AS name, active AS is_active, pg_wal_lsn_diff(CASE WHEN pg_is_in_recovery()
    THEN pg_last_wal_replay_lsn() ELSE pg_current_wal_lsn() END, restart_lsn)::bigint AS retained,
    row_to_json(s) ->> 'wal_status' AS wal_status
  FROM pg_replication_slots s ORDER BY 3 DESC LIMIT 1000) t;
SELECT 'subscription ' || row_to_json(t) FROM (
  SELECT s.subname AS name FROM pg_subscription s WHERE s.subenabled
    AND NOT EXISTS (SELECT FROM pg_stat_subscription w WHERE w.subid = s.oid AND w.pid IS NOT NULL) LIMIT 100) t;
SELECT 'end';
]]
