-- What recordings, stubs and unfinished runs of earlier versions lack. See docs/internals/recordings.md.

---@type library.EarlierVersions
local earlier = {}

earlier.added_reads = {
  { file = "hotdb/lib/program/environment.lua", mark = "script_name", '^cat "/proc/$1/environ" && printf ' },
  { file = "hotdb/lib/checks/replicas.lua", mark = "position_check", sender = "file", "^SHOW MASTER STATUS$",
    "^SHOW BINARY LOG STATUS$" },
  { file = "hotdb/lib/program/site_files.lua", mark = "script_name",
    '^cd "$1" || exit\nfind %. %-mindepth 1 %-ignore_' },
  { file = "hotdb/lib/program/start_failure.lua", mark = "script_name",
    '^cd "$1/logs" 2>/dev/null || exit 0\nshift\n' },
}

earlier.added_checks = {
  ["hotdb.lib.checks.health"] = "await_report",
  ["hotdb.lib.program.start_failure"] = "has_ended",
}

---@param name string
---@param module table
---@param revision integer?
function earlier.adapt_module(name, module, revision)
  if name == "hotdb.lib.pair.priority" and (revision or 0) < 3 then module.await_full = function() end end
end

return earlier
