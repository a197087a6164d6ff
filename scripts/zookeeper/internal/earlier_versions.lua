-- What recordings, stubs and unfinished runs of earlier versions lack. See docs/internals/recordings.md.

---@type library.EarlierVersions
local earlier = {}

earlier.added_reads = {
  { file = "zookeeper/lib/checks/access.lua", mark = "first_line", "^anchor=$1 port=$2 unit=$3 default=$4 " },
  { file = "zookeeper/lib/checks/closing.lua", mark = "first_line", '^df %-Pk %-%- "$@" | awk .* print "free", $4 ' },
  { file = "zookeeper/lib/tree/identities.lua", mark = "first_line", "^openssl x509 .* RFC2253,%-esc_msb %-in " },
  { file = "zookeeper/lib/checks/start_causes.lua", mark = "first_line", '^log=$1; shift; find %-L "$@" ' },
  { file = "zookeeper/lib/backups.lua", mark = "first_line", '^tail %-c 18 %-%- "$1"$',
    '^ls %-d "$1"/lib/zookeeper%-%[0%-9%]%*%.jar "$1"/zookeeper' },
  { file = "zookeeper/lib/process.lua", mark = "first_line", '^grep %-Ehs ":$2 %[0%-9A%-F:%]%+ 0A " ' },
  { file = "zookeeper/lib/survey/disk.lua", mark = "first_line", '^room%(%) {\n  %[ %-d "$2" %] || return 0\n' },
}

--- The procedures read the count of digest mismatches.
---@param call test.Call
---@return library.DefaultAnswer?
function earlier.default_answer(call)
  if call.call == "zk.ask" and call.args[2] == "mntr" then return { error_code = "zk.word_refused" } end
  return nil
end

return earlier
