-- What recordings, stubs and unfinished runs of earlier versions lack. See docs/internals/recordings.md.

---@type library.EarlierVersions
local earlier = {}

earlier.added_reads = {
  { file = "shared/lib/server/log.lua", mark = "first_line", "^kind=$1 name=$2 finder=$3; " },
  { file = "shared/lib/server/start_failure.lua", mark = "first_line", "^kind=$1 name=$2 state=absent " },
  { file = "shared/lib/zookeeper_links.lua", mark = "first_line", sender = "file", "^export LC_ALL=C; index=0\n" },
  { file = "shared/service/unit.lua", mark = "first_line", "^name=$1; shift\n[^\n]*\n  group=$%(systemctl show %-p " },
}

return earlier
