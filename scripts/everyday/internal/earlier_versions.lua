-- What recordings, stubs and unfinished runs of earlier versions lack. See docs/internals/recordings.md.

---@type library.EarlierVersions
local earlier = {}

earlier.added_reads = {
  { file = "everyday/lib/keys/layout.lua", mark = "script_name", '^set %-%- ${SSH_CONNECTION%-}; echo "uid ',
    "^user=$1 connection=$2 PATH=" },
  { file = "everyday/lib/compose/layout.lua", mark = "script_name", "^format=$2; listed=$%(docker ps " },
  { file = "everyday/lib/haproxy/socket.lua", mark = "script_name", '^echo "show table" | socat %-t 30 ',
    '^pid=$%(echo "show info" | socat %-t 30 ' },
  { file = "everyday/lib/haproxy/socket.lua", mark = "none", "^sed %-n .*/etc/haproxy/haproxy%.cfg " },
  { file = "everyday/lib/tls/versions.lua", mark = "none", sender = "file", "^%-tls1",
    "^configuration=$%(nginx " },
}

--- everyday.helm reads the workloads of a release.
---@param _ test.Call
---@param is_from library.IsFrom
---@return library.DefaultAnswer?
function earlier.default_answer(_, is_from)
  if is_from "everyday/lib/helm/workloads%.lua" then return { error_code = "k8s.forbidden" } end
  return nil
end

return earlier
