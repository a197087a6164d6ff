-- The functions that a mocked run answers itself: secrets, credentials and bookkeeping, by qualified name.
local native = ...

local context = native.internal("test/seam/context")
local describe = native.internal("test/seam/describe")
local link = native.internal("test/child/link")

local built_in = {}

for name in ([[
local.delete_leftover ssh.look_up ssh.forget_tracked ssh.expect_leftover k8s.identify k8s.renew_with k8s.use_token
k8s.note_docker
k8s.use_certificate k8s.known local.divert_download local.withdraw_download
]]):gmatch("%S+") do
  built_in[name] = function() end
end
built_in["ssh.missed_leftovers"] = function() return {} end
built_in["local.download_target"] = function() return "absent" end
built_in["zk.lock_owner"] = function() return "opshost test" end
built_in["Database:client_options"] = function() return "[client]\n" end
-- A lock is never lost. A timer here would let the virtual clock jump to it.
built_in["zk.lock_news"] = function() native.wait_latch(native.latch(), "news of a lock") end

for _, kind in ipairs { "env", "file", "input", "command" } do
  built_in["ops.secret." .. kind] = function(source)
    local origin = kind .. " " .. (type(source) == "table" and table.concat(source, " ") or tostring(source))
    local text = kind == "env" and os.getenv(source) or link.setup.secrets[origin]
    return native.source_secret(text or ("secret-" .. native.sha256(origin):sub(1, 8)), origin)
  end
end

-- A crash test compares the changes of several runs, and a replay those of its recording.
context.on_load("ctx/generated_secret", function(generated)
  local secret_of, drawn = generated.secret_of, {}
  generated.random_bytes = function(count, path)
    local bytes = {}
    for i = 1, count do
      drawn[path] = (drawn[path] or 0) + 1
      bytes[i] = string.char(tonumber(native.sha256(drawn[path] .. " " .. path):sub(1, 2), 16))
    end
    return table.concat(bytes)
  end
  generated.secret_of = function(value, path)
    return secret_of(link.setup.secrets["generated " .. path] or value, path)
  end
end)

built_in["k8s.open"] = function(server)
  return link.handle("k8s", { ["$handle"] = "Cluster", name = "cluster " .. server.cluster, timeout = server.timeout })
end
for _, class in ipairs { "Object", "Cluster", "Workload", "Pod", "Node" } do
  built_in["k8s." .. class:lower()] = function(cluster, name)
    return link.handle("k8s", { ["$handle"] = class, name = name, timeout = describe.handles[cluster].timeout })
  end
end

context.on_load("docker/logins", function(logins) logins.find = function() end end)

-- Every context exists, without credentials.
context.on_load("k8s/connection/kubeconfig", function(kubeconfig)
  kubeconfig.load = function() return { files = {}, contexts = {}, clusters = {}, users = {} } end
  kubeconfig.read_named = function() return "" end
  kubeconfig.choose = function(_, wanted)
    local known = link.setup.contexts[wanted or ""] or { name = wanted or "current", server = "https://test.invalid" }
    return { name = known.name, file = "/kubeconfig", namespace = known.namespace,
      cluster = { name = known.name, file = "/kubeconfig", value = { server = known.server } },
      user = { name = "test", file = "/kubeconfig", value = {} } }
  end
end)

return built_in
