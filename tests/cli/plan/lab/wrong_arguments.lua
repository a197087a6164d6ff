-- opshost run wrong_arguments.lua [NAME...]: lists the changes below; or calls these with wrong values in place
-- of each argument and option, and prints those that are rejected. What is accepted works on things that do not exist.
local docker, http, machine, mysql = require "docker", require "http", require "local", require "mysql"
local ops, ssh, zk = require "ops", require "ssh", require "zk"

local host = ssh.connect { host = "127.9.0.1", port = tonumber(os.getenv "LAB_SSH_PORT"), config = "none",
  key = os.getenv "LAB_SSH_KEY", known_hosts = os.getenv "LAB_SSH_KNOWN_HOSTS", user = os.getenv "LAB_SSH_KEY_USER" }
local engine = docker.connect("unix://" .. os.getenv "LAB_DOCKER_SOCKET")
local db = mysql.connect { socket = os.getenv "LAB_MYSQL_PRIMARY_SOCKET", user = "root" }
local keeper = zk.connect { hosts = os.getenv "LAB_ZK_CONNECT" }
local box, image, network = engine:container("wrong-arguments"), engine:image("lab/busybox:1"), engine:network("none")

local PATH, URL = "/missing/a/b", "http://127.0.0.1:9/"
local COMMAND = { { "true" }, { env = { A = "a" }, cwd = "/", as_user = "root" } }
local FILE = { PATH, "text", { mode = "0600", owner = "root" } }
local REQUEST = { URL, { headers = { A = "a" }, body = "", proxy = "none" } }
local function unchanged(text) return text end
local SESSION = {
  execute = function(_, sql, values) db:session(function(session) session:execute(sql, values) end) end,
}

--- name -> the object (or module), and arguments that are accepted. Without arguments it has none that could be wrong.
local CALLS = {
  ["local.run"] = { machine, unpack(COMMAND) }, ["Host:run"] = { host, unpack(COMMAND) },
  ["Container:run"] = { box, unpack(COMMAND) }, ["Host:start_job"] = { host, "job", unpack(COMMAND) },
  ["local.write_file"] = { machine, unpack(FILE) }, ["Host:write_file"] = { host, unpack(FILE) },
  ["Container:write_file"] = { box, unpack(FILE) },
  ["local.append_file"] = { machine, PATH, "text", { mode = "0600" } },
  ["Host:append_file"] = { host, PATH, "text", { mode = "0600" } },
  ["local.rename"] = { machine, PATH, PATH .. "2" }, ["Host:rename"] = { host, PATH, PATH .. "2" },
  ["Engine:delete_volume"] = { engine, "missing" },
  ["local.mkdir"] = { machine, PATH, { mode = "0700" } }, ["Host:mkdir"] = { host, PATH, { mode = "0700" } },
  ["Container:mkdir"] = { box, PATH, { mode = "0700" } },
  ["local.chmod"] = { machine, PATH, "0600" }, ["Host:chmod"] = { host, PATH, "0600" },
  ["Container:chmod"] = { box, PATH, "0600" },
  ["local.delete"] = { machine, PATH }, ["Host:delete"] = { host, PATH }, ["Container:delete_path"] = { box, PATH },
  ["local.edit"] = { machine, PATH, unchanged }, ["Host:edit"] = { host, PATH, unchanged },
  ["Container:edit"] = { box, PATH, unchanged },
  ["Host:put"] = { host, "/missing", PATH, { mode = "0600" } },
  ["Host:temp"] = { host, { prefix = "a", parent = PATH } },
  ["http.post"] = { http, unpack(REQUEST) }, ["http.put"] = { http, unpack(REQUEST) },
  ["http.patch"] = { http, unpack(REQUEST) }, ["http.delete"] = { http, unpack(REQUEST) },
  ["Engine:create"] = { engine, { image = "missing", restart = "no", config = { User = "a" } } },
  ["Engine:load_image"] = { engine, "/missing" },
  -- No variant reaches a registry: the engine refuses a name with capitals, and opshost a user without a password.
  ["Engine:pull"] = { engine, "Missing", { user = "a" } },
  ["Container:update"] = { box, { restart = "no" } }, ["Container:kill"] = { box, { signal = "CONT" } },
  ["Container:recreate"] = { box, { image = "missing" } }, ["Container:rename"] = { box, "a/b" },
  ["Image:tag"] = { image, "A:A:A" },
  ["Network:connect"] = { network, "missing" }, ["Network:disconnect"] = { network, "missing" },
  ["Database:execute"] = { db, "DO ?", { 1 } }, ["Database:insert_many"] = { db, "missing.t", { { a = 1 } } },
  ["Database:script"] = { db, "DO 1" }, ["Database:set_global"] = { db, "missing", 1 },
  ["Database:start_replica"] = { db, { channel = "missing" } },
  ["Database:stop_replica"] = { db, { channel = "missing" } },
  ["Database:apply_relay_log"] = { db, { channel = "missing" } },
  ["Session:execute"] = { SESSION, "DO ?", { 1 } },
  ["mysql.dump"] = { mysql, db, PATH, { databases = { "missing" } } },
  ["mysql.restore"] = { mysql, db, PATH, { database = "missing", sha256 = ("0"):rep(64) } },
  ["Client:set"] = { keeper, PATH, "data" }, ["Client:create"] = { keeper, PATH, "data", { acl = "open" } },
  ["Client:set_acl"] = { keeper, PATH, { { scheme = "world", id = "anyone", permissions = "r" } } },
  ["Client:ensure_path"] = { keeper, "/made" }, ["Client:delete"] = { keeper, PATH },
  ["Client:transaction"] = { keeper, { { op = "create", path = PATH } } },
}
local WITHOUT_ARGUMENTS = { "Container:start", "Container:pause", "Container:unpause", "Job:delete" }
-- Their arguments are flags, durations and functions, which the declaration checks for a plan and a run alike.
local CHECKED_BY_TYPES = { "Container:stop", "Container:restart", "Container:delete", "Image:delete", "Job:stop",
  "Database:set_read_only", "Database:transaction", "Database:reset_replica",
  -- It only passes the fields of its typed record to Database:execute.
  "Database:replicate_from",
  -- A plan and a run make the same queries, and mysqlbinlog gets only their results.
  "mysql.dump_transactions", "mysql.copy_binary_logs", "mysql.replay" }

local WRONG = { "", "a\0b", "a\nb", "relative/..", "/missing/a/.", "/missing/a/", "9x", 1.5, true, {}, { {} },
  { [""] = "a" }, unchanged, ops.secret.hide("9x") }

--- Calls each(copy, position) with every copy of the value in which one part is wrong.
local function vary(value, position, each)
  for i, wrong in ipairs(WRONG) do each(wrong, position .. "=" .. i) end
  if type(value) ~= "table" then return end
  local keys = {}
  for key in pairs(value) do keys[#keys + 1] = key end
  table.sort(keys)
  for _, key in ipairs(keys) do
    vary(value[key], position .. "." .. key, function(part, where)
      local copy = {}
      for other, element in pairs(value) do copy[other] = element end
      copy[key] = part
      each(copy, where)
    end)
  end
end

local function try(name, call)
  local object, method = call[1], name:match("[%w_]+$")
  for i = 2, #call do
    vary(call[i], tostring(i - 1), function(wrong, where)
      local arguments = { unpack(call) }
      arguments[i] = wrong
      local ok, failure = pcall(object[method], unpack(arguments, name:find(":") and 1 or 2, #call))
      if not ok and failure.code:find("^usage%.") then
        print(("rejected %s %s: %q"):format(name, where, failure.message))
      end
    end)
  end
end

for _, name in ipairs(ops.args) do
  if CALLS[name] then try(name, CALLS[name]) end
end
if #ops.args == 0 then
  for name in pairs(CALLS) do print(name) end
  print(table.concat(WITHOUT_ARGUMENTS, "\n") .. "\n" .. table.concat(CHECKED_BY_TYPES, "\n"))
end
