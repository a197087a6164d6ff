-- The calls that need no stub, and their replies.
local native = ...

local codec = native.internal("test/seam/codec")

--- By qualified name, the results that say nothing about a server: handles that connect on first use, sessions, and
--- locks that nobody else wants.
---@type table<string, fun(call: test.Call, site: test.Site): any>
local results = {}
local defaults = { results = results }

---@param class string
---@param name string
---@return table
local function handle(class, name) return { ["$handle"] = class, name = name } end

---@param site test.Site
---@param options table
---@return string
local function via(site, options)
  return options.via and " via " .. (site.logins[options.via.name] or options.via.name) or ""
end

results["ssh.connect"] = function(call, site)
  local options = call.args[1]
  local port = options.port ~= 22 and options.port
  local name = options.name or port and "port " .. port or options.host
  local subject = "host " .. options.host .. (name == options.host and "" or " (" .. name .. ")")
  site.logins[subject] = (options.user and options.user .. "@" or "") .. options.host .. (port and ":" .. port or "")
  return handle("Host", subject)
end

results["mysql.connect"] = function(call, site)
  local options = call.args[1] or {}
  local place = options.socket or (options.host or "localhost") .. ":" .. (options.port or 3306)
  return handle("Database", ("mysql %s@%s%s"):format(options.user or "root", place, via(site, options)))
end

results["docker.connect"] = function(call, site)
  local endpoint = type(call.args[1]) == "string" and call.args[1] or "unix:///var/run/docker.sock"
  local options, host = call.args[2] or {}, endpoint:match("^%a+://([^/:]+)")
  local machine = host and "host " .. host or options.via and options.via.name or "this machine"
  return handle("Engine", machine .. " > engine " .. endpoint .. via(site, options))
end

results["zk.connect"] = function(call, site)
  local options = call.args[1]
  require("zk")
  local servers = table.concat(native.hidden("zk").server_names(options.hosts), ",")
  return handle("Client", "ensemble " .. servers .. (options.chroot or "") .. via(site, options))
end

results["Host:job"] = function(call) return handle("Job", "job " .. call.args[1] .. " on " .. call.on) end
results["Container:name"] = function(call) return call.on:match("%S+$") end
-- The checks before a container is replaced find nothing.
for _, name in ipairs { "Container:read_settings", "Container:read_changes", "Container:read_dependents",
  "Container:read_stopped_dependents", "Engine:read_clock" } do
  results[name] = function() return {} end
end
results["Database:open_session"] = function(call) return handle("Session", call.on) end
results["Database:begin"] = function(call, site)
  site.statements[call.on] = codec.list {}
  return handle("Transaction", call.on)
end
results["Transaction:statements"] = function(call, site) return site.statements[call.on] end
results["zk.spare_client"] = function(call) return handle("Client", call.args[1].name) end
results["zk.lock_enter"] = function(call) return handle("LockPlace", call.args[2]) end
results["zk.lock_node"] = function(call) return call.args[1].name .. "/lock-0000000001" end
results["zk.lock_token"] = function() return "1" end

for name in ([[
Database:refuse_plain Transaction:commit Transaction:rollback mysql.close_cursor zk.lock_prepare zk.lock_wait
zk.lock_leave
]]):gmatch("%S+") do
  results[name] = function() end
end

---@param code string
---@return test.Reply
local function unanswered(code)
  return { error = { code = code, message = "the test has no answer for this probe" } }
end

--- Tests need not answer the comparisons of a resume or a rollback.
defaults.NOT_CHECKED = unanswered "test.no_answer"

--- The reply that makes a binding continue without one of its safety checks; nil: the call is no such check.
--- Only a recording answers these calls, because a stub for the script's own reads could match them by accident.
---@param call test.Call
---@return test.Reply?
function defaults.of_check(call)
  if call.call == "Database:query" and call.is_mysql_check then return unanswered "mysql.unsupported" end
  -- bindings/k8s/lua/changes/old_servers.lua
  if call.call == "Object:show" and call.args[1] == "/version" then return unanswered "k8s.forbidden" end
  -- bindings/k8s/lua/changes/ownership.lua
  if call.call == "Object:get" and tostring(call.args[1]):find("%?pretty=false$") then
    return unanswered "k8s.not_found"
  end
  return nil
end

local CHANGES_LISTS = { set = true, patch = true, edit = true }

--- True for a read that `k8s` makes by itself: the lists before a change, the events of one object, the taints of a
--- node before `uncordon`, and the Jobs of ensure.manifests.
---@param call test.Call
---@return boolean
local function is_k8s_probe(call)
  local path = call.call == "Object:show" and tostring(call.args[1]) or ""
  return path:find("/events%?fieldSelector=involvedObject%.uid") ~= nil
    or path ~= "" and CHANGES_LISTS[(call.outer or call).call:match("%w+$")] == true
    or path:find("^/api/v1/nodes/") ~= nil and (call.outer or call).call == "Node:uncordon"
    or call.outer ~= nil and call.outer.call == "Cluster:find_object" and call.outer.args[1] == "jobs.batch"
end

--- The reply to a call that opshost makes by itself, if nothing else has answered it; nil: the call needs an answer.
---@param call test.Call
---@return test.Reply?
function defaults.of_read(call)
  if call.for_diff then return { result = { mode = "0644" } } end
  if call.is_comparison or call.is_notification then return defaults.NOT_CHECKED end
  if is_k8s_probe(call) then return unanswered "k8s.not_found" end
  return call.for_grace and { result = {} } or nil
end

return defaults
