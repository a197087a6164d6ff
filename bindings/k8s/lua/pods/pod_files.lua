-- Files in a pod, by programs of its container.
local native = ...

local module = native.internal("k8s/records")
local program = native.internal("k8s/pods/program")

local raw_pcall, raw_error = native.pcall, error

module.record("FileOptions", "Options for a file in a pod", {
  { "container", "string", "default: the only one, or the one that the pod names as its default" },
  { "timeout", "duration", "timeout", default = "60s" },
})
module.error("k8s.file", "a file in a pod cannot be read or written",
  "check the path and its permissions; the message has the container's error")

local LARGEST = 64 * 2 ^ 20

--- Runs it; what the program complains about is the error.
local function run(self, name, command, options, more)
  local all = { container = options.container, timeout = options.timeout, accept = { 0 } }
  for field, value in pairs(more) do all[field] = value end
  local ok, result = raw_pcall(program.run, self, name, command, all)
  if ok then return result end
  if native.is_stop(result) or not native.is_error(result) or result.code ~= "k8s.exit" then raw_error(result, 0) end
  local said = result.detail.stderr:gsub("%s+$", "")
  raw_error(native.new_error("k8s.file", said ~= "" and said or result.message, { target = result.target }), 0)
end

module.method("Pod", { "read_file",
  params = { { "path", "string", "the file" }, { "options", "FileOptions?", "the container" } },
  returns = "string",
  returns_doc = "its bytes, at most 64MiB",
  waits = true,
  raises = module.raises("k8s.file", "k8s.cannot_start", "k8s.not_running"),
  doc = "Read a whole file; needs `cat` in the container",
  run = function(self, path, options)
    local result = run(self, "ask", { "cat", path }, options, { max_output = LARGEST })
    if result.stdout_dropped == 0 then return result.stdout end
    raw_error(native.new_error("k8s.file", path .. " is larger than 64MiB; read a part of it with Pod:read"), 0)
  end,
})

-- A lost connection ends the input early, so the new file takes the place of the old one only if it is whole. A copy of
-- the old one keeps owner and mode.
local WRITE = [[
set -e
new=$1.opshost-new
trap 'rm -f "$new"' EXIT
if [ -e "$1" ]; then cp -p "$1" "$new"; fi
cat >"$new"
if [ "$(wc -c <"$new")" -ne "$2" ]; then echo "$1: the connection was lost before all of it was there" >&2; exit 1; fi
mv -f "$new" "$1"
trap - EXIT
]]

module.method("Pod", { "write_file",
  params = { { "path", "string", "the file" }, { "content", "string|secret", "the new content" },
    { "options", "FileOptions?", "the container" } },
  effect = "change",
  repeatable = true,
  waits = true,
  raises = module.raises("k8s.file", "k8s.cannot_start", "k8s.not_running", "k8s.no_context", "k8s.no_namespace",
    "k8s.other_cluster"),
  doc = "Replace a file's content: readers see the old or the new content. A link becomes a file. Needs `sh`, `cat` "
    .. "and `head` in the container",
  run = function(self, path, content, options)
    native.check_exposure("write", self, path, content, options)
    local secret = native.reveal(content)
    local is_private = secret
      or type(content) == "string" and native.internal("secrets/classifier").has_private_key(content)
    local script = (is_private and "umask 077\n" or "") .. WRITE
    run(self, "run", { "sh", "-c", script, "sh", path, tostring(#(secret or content)) }, options,
      { stdin = content ~= "" and content or nil, repeatable = true })
  end,
})

return {}
