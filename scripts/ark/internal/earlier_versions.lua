-- What recordings, stubs and unfinished runs of earlier versions lack. See docs/internals/recordings.md.

---@type library.EarlierVersions
local earlier = {}

earlier.added_reads = {
  { file = "ark/lib/maintenance/business_host.lua", mark = "sql", sender = "callee", "^SELECT instance_id, .*, port$" },
  { file = "ark/lib/recovery/instance_process.lua", mark = "last_argument", sender = "file", "^%-lf$" },
  { file = "ark/lib/containers/probe_url.lua", mark = "script_name", '^{ exec 3<>"/dev/tcp/127%.0%.0%.1/$1" || exec' },
  { file = "ark/lib/recovery/relay_log.lua", mark = "sql", sender = "callee", "^SHOW SLAVE STATUS$",
    "^SELECT STATE AS state FROM .* <> 'Daemon'$" },
  { file = "ark/lib/deployment/script_differences.lua", mark = "script_name", "^ids=$%(docker ps .*\necho listed\n" },
  { file = "ark/lib/health.lua", mark = "script_name", '^exec 3<>"/dev/tcp/$1/$2" || exit; echo connected; printf' },
  { file = "ark/lib/pair_evidence.lua", mark = "sql", sender = "callee", "^SHOW MASTER STATUS$" },
  { file = "ark/lib/reachability.lua", mark = "script_name", "^for target; do\n  %(\n    case $target in %*:%*%)" },
  { file = "ark/lib/recovery/broker_store.lua", mark = "script_name", "^set %-o pipefail\nsaid=$%({ docker cp " },
  { file = "ark/lib/run_scripts.lua", mark = "script_name", "^case ${1%%/%*} in %*/tasks%) name=" },
}

earlier.added_checks = { ["ark.lib.checks.closing"] = "find_faults" }

return earlier
