-- `k8s`: ports of pods and programs in them, against a server that answers as told: what is lost, refused or replaced.
local fake = require "bindings.k8s.fake_cluster"
local http = require "http"
local k8s = require "k8s"
local machine = require "local"
local mysql = require "mysql"
local t = require "testing"
local test = t.test
local zk = require "zk"

local POD = "/api/v1/namespaces/default/pods/a"
local PORTS, EXEC = "GET " .. POD .. "/portforward", "GET " .. POD .. "/exec"
-- The first message of each channel has the number of the port.
local DATA, PROBLEM = "\0P\0", "\1P\0"

local function pod(uid)
  return { json = { kind = "Pod", metadata = { name = "a", namespace = "default", uid = uid } } }
end

--- fn(pod, asked, cluster) with a pod "a" behind these answers.
local function with_pod(answers, fn)
  answers["GET " .. POD] = answers["GET " .. POD] or pod "first"
  fake.with_server(fake.about(answers), function(server, asked)
    local cluster = k8s.connect { server = server, ca_file = fake.certificates() .. "/ca.pem", namespace = "default" }
    fn(cluster:pod "a", asked, cluster)
  end)
end

local function response(body, more) return ("\0HTTP/1.1 200 OK\r\n%s\r\n%s"):format(more, body) end
local function whole(body) return response(body, ("Content-Length: %d\r\n"):format(#body)) end

local function ending()
  local document = pod "first"
  document.json.metadata.deletionTimestamp = "2026-01-01T00:00:00Z"
  return document
end

-- Ports ---------------------------------------------------------------------------------------------------------------

test("a port of a pod: requests share its connection, which ends as the server ends it", function()
  with_pod({ [PORTS .. "?ports=8080"] = { socket = { DATA, PROBLEM, 1, whole "one", 2, whole "two" } } },
    function(one, asked)
      t.equal(http.get("http://127.0.0.1:8080/a", { via = one }).body, "one")
      t.equal(http.get("http://127.0.0.1:8080/b", { via = one }).body, "two")
      local sent = {}
      for _, request in ipairs(asked()) do sent[#sent + 1] = (request.message or ""):match "^%z(GET %S+)" end
      t.equal(sent, { "GET /a", "GET /b" })
    end)
end)

test("an answer without a length is whole only if the connection ended in order", function()
  local answer = { DATA, PROBLEM, 1, response("half", "") }
  with_pod({ [PORTS] = { { socket = answer }, { socket = answer, breaks = true } } }, function(one)
    t.equal(http.get("http://localhost/", { via = one }).body, "half")
    t.raises("http.connection_lost", nil, function() http.get("http://localhost/", { via = one }) end)
  end)
end)

test("a port where nobody listens: nothing was sent, whatever we wrote", function()
  local problem = "\1error forwarding port 81 to pod 4f, uid : exit status 1: socat: connect: Connection refused"
  with_pod({ [PORTS] = { socket = { DATA, PROBLEM, problem } } }, function(one)
    local failure = t.raises("http.unreachable", "connection refused: nothing listens there",
      function() http.post("http://127.0.0.1:81/", { via = one, body = "x" }) end)
    t.equal({ failure.maybe_applied, failure.retryable }, { false, true })
    failure = t.raises("mysql.unreachable", "connection refused: nothing listens there",
      function() mysql.connect({ port = 81, user = "a", via = one }):one("SELECT 1") end)
    t.equal(failure.target, "mysql a@127.0.0.1:81 via pod a in default")
  end)
end)

test("a pod that is ended in the middle of its answer, which then looks whole", function()
  with_pod({ [PORTS] = { socket = { DATA, PROBLEM, 1, response("half", "") } },
    ["GET " .. POD] = { pod "first", pod "first", ending() } }, function(one)
      t.raises("http.connection_lost", nil, function() http.get("http://localhost/", { via = one }) end)
    end)
end)

test("ZooKeeper in a pod", function()
  with_pod({ [PORTS .. "?ports=2181"] = { socket = { DATA, PROBLEM, 1, "\0imok" } } }, function(one)
    t.equal(zk.ask("127.0.0.1:2181", "ruok", { via = one }), "imok")
  end)
end)

test("a node that loses the pod in the middle is told as it is", function()
  with_pod({ [PORTS] = { socket = { DATA, PROBLEM, 1, "\1lost connection to pod" } } }, function(one)
    local failure = t.raises("http.connection_lost", nil,
      function() http.post("http://127.0.0.1/", { via = one, body = "x" }) end)
    t.equal({ failure.message, failure.maybe_applied }, { "the connection was lost: connection reset by peer", true })
  end)
end)

test("another pod of that name, a pod that is gone, a server that refuses", function()
  with_pod({ [PORTS] = { socket = { DATA, PROBLEM, 1 } }, ["GET " .. POD] = { pod "first", pod "second" } },
    function(one)
      t.raises("k8s.not_running", "pod a in default was replaced by another one of that name",
        function() http.get("http://127.0.0.1/", { via = one }) end)
    end)
  with_pod({}, function(one)
    t.raises("k8s.not_found", POD .. "/portforward not found",
      function() http.get("http://127.0.0.1/", { via = one }) end)
    t.raises("usage.argument", "a pod only forwards to its own ports: write 127.0.0.1 instead of example.org",
      function() http.get("http://example.org/", { via = one }) end)
  end)
end)

test("a token that has ended is renewed for a port, too", function()
  local token_file = machine.temp() .. "/token"
  machine.write_file(token_file, "first")
  fake.with_server(fake.about { ["GET " .. POD] = pod "first",
    [PORTS] = { token = "second", socket = { DATA, PROBLEM, 1, whole "ok" } } }, function(server)
    local file = fake.kubeconfig(server, { tokenFile = token_file })
    local one = k8s.connect({ kubeconfig = file, context = "test" }):pod "a"
    machine.write_file(token_file, "second")
    t.equal(http.get("http://127.0.0.1/", { via = one }).body, "ok")
  end)
end)

test("a port of this machine for other programs", function()
  with_pod({ [PORTS] = { { socket = { DATA, PROBLEM, 1 } }, { socket = { DATA, PROBLEM, 1, whole "ok" } } } },
    function(one)
      local forward = one:forward { port = 80 }
      t.equal(http.get(("http://127.0.0.1:%d/"):format(forward:port())).body, "ok")
      t.truthy(tostring(forward):find("^<forward %d+ to localhost:80 by pod a in default>$"), tostring(forward))
      forward:close()
      t.raises("closed", nil, function() forward:port() end)
    end)
end)

-- Programs ------------------------------------------------------------------------------------------------------------

local function failed(message)
  return ('\3{"status":"Failure","reason":"InternalError","message":"%s"}'):format(message)
end

test("a program that never began was not sent; one that the node lost may have run", function()
  for message, code in pairs {
    ["failed to exec in container: failed to start exec: OCI runtime exec failed: no such file"] = "k8s.cannot_start",
    ["container is in CONTAINER_EXITED state"] = "k8s.cannot_start",
    ["failed to exec in container: failed while waiting for exec: ttrpc: closed"] = "k8s.connection_lost",
    ["failed to exec in container: failed to start exec: context deadline exceeded"] = "k8s.connection_lost",
  } do
    with_pod({ [EXEC] = { socket = { failed(message) } } }, function(one)
      local failure = t.raises(code, nil, function() one:run { "true" } end)
      t.equal({ message, failure.maybe_applied }, { message, code == "k8s.connection_lost" })
    end)
  end
end)

test("on a node with Docker, a success without the end mark is none; without a shell the program still runs", function()
  local on_docker, success = pod "first", '\3{"status":"Success"}'
  on_docker.json.status = { containerStatuses = { { name = "a", containerID = "docker://17" } } }
  with_pod({ ["GET " .. POD] = on_docker, [EXEC] = { socket = { "\1half", success } } }, function(one)
    t.equal(t.raises("k8s.connection_lost", function() one:run { "dump" } end).maybe_applied, true)
  end)
  local refusal = { "\1OCI runtime exec failed: no env",
    '\3{"status":"Failure","details":{"causes":[{"reason":"ExitCode","message":"126"}]}}' }
  with_pod({ ["GET " .. POD] = on_docker, [EXEC] = { { socket = refusal }, { socket = { "\1all", success } } } },
    function(one) t.equal(one:run({ "dump" }).stdout, "all") end)
end)

test("a node that refuses a container has started nothing; any other failure of a server leaves that open", function()
  local stopped = "rpc error: code = Unknown desc = container not running (9f60)"
  with_pod({ [EXEC] = { status = 500, text = stopped } }, function(one)
    t.equal(t.raises("k8s.cannot_start", "true: " .. stopped, function() one:run { "true" } end).maybe_applied, false)
  end)
  with_pod({ [EXEC] = { status = 502, text = "Bad Gateway" } }, function(one)
    t.equal(t.raises("k8s.server", nil, function() one:run { "true" } end).maybe_applied, true)
  end)
end)

test("an engine's refusal is no exit code of the program, also where every code is accepted", function()
  local status = '\3{"status":"Failure","details":{"causes":[{"reason":"ExitCode","message":"126"}]}}'
  local missing = 'OCI runtime exec failed: exec: "mkae": executable file not found in $PATH: unknown'
  with_pod({ [EXEC] = { { socket = { "\1cannot exec in a stopped state: unknown\r\n", status } },
    { socket = { "\1" .. missing, status } }, { socket = { "\1" .. missing, status } },
    { socket = { "\1" .. missing, "\2its own words\n", status } } } }, function(one)
    local function refusal(program, words)
      return t.raises("k8s.cannot_start", program .. ": " .. words,
        function() one:run({ program }, { accept = "any" }) end)
    end
    -- A program that ran `docker exec` itself would end in the same way.
    t.equal(refusal("true", "cannot exec in a stopped state: unknown").maybe_applied, true)
    t.equal(refusal("migrate", missing).maybe_applied, true)
    t.equal(refusal("mkae", missing).maybe_applied, false)
    t.equal(one:run({ "true" }, { accept = "any" }).exit_code, 126)
  end)
end)

test("no exit code, no success", function()
  for _, socket in ipairs { { "\1out\n" }, { "\3no status" } } do
    with_pod({ [EXEC] = { socket = socket } }, function(one)
      local failure = t.raises("k8s.connection_lost", nil, function() one:run { "true" } end)
      t.truthy(failure.message:find("before its exit code was known; it may still run", 1, true), failure.message)
      t.equal(failure.maybe_applied, true)
    end)
  end
end)

-- Changes -------------------------------------------------------------------------------------------------------------

test("a change is for the object that was looked at, and no other one of its name", function()
  local cause = { reason = "FieldValueInvalid", message = "field is immutable", field = "metadata.uid" }
  local refusal = { kind = "Status", reason = "Invalid", message = "no", details = { causes = { cause } } }
  with_pod({ ["PATCH " .. POD] = { status = 422, json = refusal } }, function(one, asked)
    t.raises("k8s.conflict", "pod a in default was deleted, and another one has its name; get that one, and repeat the "
      .. "change if it still applies", function() one:set { metadata = { labels = { a = "b" } } } end)
    local sent = asked()
    t.equal(require("data").from_json(sent[#sent].body), { metadata = { labels = { a = "b" }, uid = "first" } })
  end)
end)
