-- Which C++ functions a test mocks and a recording holds. A function that is not named here is mocked, so a new
-- binding cannot reach a server from a test.

-- Taken before a plan replaces it by one that tells the future type of an unknown value.
local type = type

local functions = {}

---@param names string
---@return table<string, true>
local function set_of(names)
  local set = {}
  for name in names:gmatch("%S+") do set[name] = true end
  return set
end

--- They only compute, although their module has servers.
local PURE = set_of [[
mysql.parse mysql.parse_changes mysql.to_epoch mysql.from_epoch mysql.to_seconds mysql.normalize_replica_status
zk.server_names k8s.manifest k8s.open_secret k8s.to_base64 k8s.bypasses_proxy k8s.quantity
]]

--- Credentials, and opshost's own bookkeeping. A test has built-in answers for them.
local UNRECORDED = set_of [[
local.log_in local.read_credentials local.delete_leftover ssh.look_up ssh.setting_files ssh.ask_tracked
ssh.forget_tracked ssh.expect_leftover ssh.missed_leftovers docker.ask_tracked Database:client_options zk.lock_owner
zk.lock_news Container:id Container:name Image:id Image:name Network:id Network:name local.download_target
local.divert_download local.withdraw_download ssh.make_local_directory
]]

--- What a test file may call itself, and what a mocked run may read of its own files, such as a template.
functions.FILE_READS = set_of "local.read_file local.lines local.stat local.exists local.list local.checksum"

---@param info table a function of native.declarations
---@return boolean
function functions.is_pure(info)
  if info.waits then return false end
  return PURE[info.qualified] or info.touches == "nothing" and info.module ~= "ops.secret" and info.module ~= "k8s"
end

---@param info table
---@return boolean
function functions.is_recorded(info)
  return not functions.is_pure(info) and info.touches ~= "nothing" and not UNRECORDED[info.qualified]
end

--- The type without its "?".
---@param declared table
---@return table
function functions.required(declared) return declared.kind == "optional" and declared.element or declared end

--- The options of a call, which are its last record, and their declaration.
---@param info table
---@param arguments any[] without self
---@return table options
---@return table[] fields
function functions.options(info, arguments)
  for i = #info.params, 1, -1 do
    local declared = functions.required(info.params[i].type)
    if declared.kind == "record" then return type(arguments[i]) == "table" and arguments[i] or {}, declared.fields end
  end
  return {}, {}
end

return functions
