-- Replies that need no stub, because they say nothing about a server: handles that connect on first use, sessions, and
-- locks that nobody else wants. By qualified name.
local native = ...

local codec = native.internal("test/seam/codec")

---@type table<string, fun(call: test.Call, site: test.Site): any>
local defaults = {}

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

defaults["ssh.connect"] = function(call, site)
  local options = call.args[1]
  local port = options.port ~= 22 and options.port
  local name = options.name or port and "port " .. port or options.host
  local subject = "host " .. options.host .. (name == options.host and "" or " (" .. name .. ")")
  site.logins[subject] = (options.user and options.user .. "@" or "") .. options.host .. (port and ":" .. port or "")
  return handle("Host", subject)
end

defaults["mysql.connect"] = function(call, site)
  local options = call.args[1] or {}
  local place = options.socket or (options.host or "localhost") .. ":" .. (options.port or 3306)
  return handle("Database", ("mysql %s@%s%s"):format(options.user or "root", place, via(site, options)))
end

defaults["docker.connect"] = function(call, site)
  local endpoint = type(call.args[1]) == "string" and call.args[1] or "unix:///var/run/docker.sock"
  local options, host = call.args[2] or {}, endpoint:match("^%a+://([^/:]+)")
  local machine = host and "host " .. host or options.via and options.via.name or "this machine"
  return handle("Engine", machine .. " > engine " .. endpoint .. via(site, options))
end

defaults["zk.connect"] = function(call, site)
  local options = call.args[1]
  require("zk")
  local servers = table.concat(native.hidden("zk").server_names(options.hosts), ",")
  return handle("Client", "ensemble " .. servers .. (options.chroot or "") .. via(site, options))
end

defaults["Host:job"] = function(call) return handle("Job", "job " .. call.args[1] .. " on " .. call.on) end
defaults["Container:name"] = function(call) return call.on:match("%S+$") end
-- The checks before a container is replaced, which older recordings and stubs do not know.
for _, name in ipairs { "Container:read_settings", "Container:read_changes", "Container:read_dependents",
  "Container:read_stopped_dependents", "Engine:read_clock" } do
  defaults[name] = function() return {} end
end
defaults["Database:open_session"] = function(call) return handle("Session", call.on) end
defaults["Database:begin"] = function(call, site)
  site.statements[call.on] = codec.list {}
  return handle("Transaction", call.on)
end
defaults["Transaction:statements"] = function(call, site) return site.statements[call.on] end
defaults["zk.spare_client"] = function(call) return handle("Client", call.args[1].name) end
defaults["zk.lock_enter"] = function(call) return handle("LockPlace", call.args[2]) end
defaults["zk.lock_node"] = function(call) return call.args[1].name .. "/lock-0000000001" end
defaults["zk.lock_token"] = function() return "1" end

for name in ([[
Database:refuse_plain Transaction:commit Transaction:rollback mysql.close_cursor zk.lock_prepare zk.lock_wait
zk.lock_leave
]]):gmatch("%S+") do
  defaults[name] = function() end
end

return defaults
