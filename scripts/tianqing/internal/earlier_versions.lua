-- What recordings, stubs and unfinished runs of earlier versions lack. See docs/internals/recordings.md.

---@type library.EarlierVersions
local earlier = {}

earlier.added_reads = {
  { file = "tianqing/lib/checks/later_package.lua", mark = "first_line", '^%[ ! %-d "$1" %] || find %-H .*%-node%*' },
  { file = "tianqing/lib/checks/login.lua", mark = "first_line", '^PATH=[^\n]*\nss %-ltn | grep %-q ":$1 " || echo ' },
  { file = "tianqing/lib/package_steps.lua", mark = "first_line", "^command %-v tar >/dev/null || exit 0\ncase $1 " },
}

---@param call test.Call
---@param is_from library.IsFrom
---@return library.DefaultAnswer?
function earlier.default_answer(call, is_from)
  -- The health check reports such a read as not checked.
  if is_from "tianqing/" and call.part:find("health check$") then return { error_code = "test.no_answer" } end
  -- Older recordings have the reads of the old sabre only for an old first version.
  local path = call.call == "Object:read" and tostring(call.args[1]) or ""
  if path:find("/namespaces/default-sabre-server/", 1, true) then return { error_code = "k8s.not_found" } end
  return nil
end

return earlier
