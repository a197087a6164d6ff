-- Faults of systemd units and of Docker.
local machines = require "products.triage.lab.nodes.machines"
local sh = machines.sh

local function unit(name, properties, script, fault)
  fault.host, fault.check = "node1", "services.units"
  function fault.make() machines.start("node1", name, properties, script) end
  function fault.repair() machines.stop("node1", name) end
  return fault
end

local containers = {}

--- A fault of the container `name` on dk1. `fault.after` is a shell line that follows its start.
local function container(name, options, script, fault)
  fault.host, fault.check, fault.uses = "dk1", fault.check or "docker.containers", { name }
  containers[#containers + 1] = name
  function fault.make()
    sh("dk1", ("docker run -d --name %s --network none %s lab/busybox:1 %s %s"):format(name, options, script,
      fault.after or ""))
  end
  function fault.repair() sh("dk1", "docker rm -f " .. name) end
  return fault
end

local faults = {
  unit("feeds", { "Restart=always" }, 'import socket\nsocket.create_server(("192.0.2.49", 8080))', {
    name = "a service binds an address that its host no longer has",
    source = "Miniflux: miniflux.service: Start request repeated too quickly.",
    says = "^triage%-feeds.service .*Cannot assign requested address" }),
  unit("router", {}, 'import socket\nsocket.create_server(("", 22))', { name = "the port of a service is taken",
    source = "romana/vpc-router: Address in use error on quick restart",
    says = "^triage%-router.service failed .*Address already in use" }),
  unit("mailer", { "Restart=always", "StartLimitIntervalSec=0" }, "echo 'relay is not set'; sleep 1; exit 3", {
    name = "a service crashes a moment after each start", quick = true,
    says = "^triage%-mailer.service has restarted %d+ times.*\nrelay is not set" }),
  unit("native", {}, "echo loading; kill -SEGV $$", { name = "a service dies of a segmentation fault",
    says = "^triage%-native.service failed .*killed by SIGSEGV" }),
  unit("engine", { "Type=notify", "TimeoutStartSec=infinity" }, "echo 'waiting for the lock'; exec sleep 600", {
    name = "a service never finishes its start", source = "docker/for-linux: dockerd hangs on start forever",
    says = "^triage%-engine.service has been starting for .*waiting for the lock" }),
  unit("cache", { "Restart=always", "MemoryMax=16M", "MemorySwapMax=0" }, [[import os, time
if not os.path.exists("/run/triage-cache.once"):
    open("/run/triage-cache.once", "w")
    kept = b"x" * (100 << 20)
os.remove("/run/triage-cache.once")
time.sleep(600)]], { name = "a service was killed for memory once, and runs again", also = { "^node1 host.oom" },
    says = "^triage%-cache.service has restarted 1 time, last .* %(killed [bf]" }),
  { name = "an enabled service that handles SIGTERM was stopped", host = "node1", check = "services.units",
    says = "^triage%-api.service is enabled, but stopped",
    make = function()
      sh("node1", [[printf '%s\n' [Service] Restart=on-failure [Install] WantedBy=multi-user.target [Service] \
        "ExecStart=sh -c 'trap : TERM; touch /run/triage-api; sleep 600 & wait; exit 0'" \
        >/etc/systemd/system/triage-api.service; systemctl enable --now triage-api
        until [ -e /run/triage-api ]; do sleep 0.1; done; systemctl stop triage-api]])
    end,
    repair = function()
      sh("node1", "systemctl disable triage-api; rm /etc/systemd/system/triage-api.service /run/triage-api")
    end },
  { name = "the name server is down", host = "node1", check = "services.dns", uses = { "node1 lookup" },
    says = "^DNS fails: no name server answers %(127.0.0.9%)\n.*Temporary failure in name resolution",
    make = function()
      sh("node1", "cp /etc/resolv.conf /run/resolv.old; echo nameserver 127.0.0.9 >/etc/resolv.conf")
      machines.start("node1", "lookup", {}, [[import socket, time
try: socket.getaddrinfo("db.lab.test", 3306)
except OSError as error: print(error, flush=True)
time.sleep(600)]])
    end,
    -- The lab's machines have no name server that answers, so the log has to go too.
    repair = function()
      machines.stop("node1", "lookup")
      sh("node1", "cat /run/resolv.old >/etc/resolv.conf; journalctl --rotate; journalctl --vacuum-size=1")
    end },
  { name = "a name is missing from /etc/hosts", host = "node1", check = "services.dns", uses = { "node1 lookup" },
    says = "^cache.lab.test does not resolve",
    make = function()
      sh("node1", "grep -v cache.lab.test /etc/hosts >/run/hosts.new; cat /run/hosts.new >/etc/hosts")
      machines.start("node1", "client", {}, [[import time
print('could not translate host name "cache.lab.test": Temporary failure in name resolution', flush=True)
time.sleep(600)]])
    end,
    -- The failed lookup stays in the log.
    repair = function()
      machines.stop("node1", "client")
      sh("node1", "echo 127.0.0.1 cache.lab.test >>/etc/hosts")
    end },
  { name = "an enabled service was stopped and forgotten", host = "node2", check = "services.units",
    uses = { "node2 keepalived" }, says = "^keepalived.service is enabled, but stopped",
    make = function() sh("node2", "systemctl stop keepalived") end,
    repair = function() sh("node2", "systemctl start keepalived") end },
  { name = "MariaDB does not start after a typo in its configuration", host = "node2", check = "services.units",
    uses = { "node2 mariadb" }, says = "^mariadb.service failed .*unknown variable 'max_conections=500'",
    make = function()
      sh("node2", [[printf '[mariadbd]\nmax_conections=500\n' >/etc/mysql/conf.d/typo.cnf
        ! systemctl restart mariadb]])
    end,
    repair = function() sh("node2", "rm /etc/mysql/conf.d/typo.cnf; systemctl restart mariadb") end },

  container("worker", "--restart always", "sh -c 'echo QUEUE is not set; exit 1'", {
    name = "a container lacks a variable, and restarts", quick = true,
    says = "^container worker has restarted %d+ time.*\nQUEUE is not set" }),
  container("proxy", "--restart always --publish 8099:80", "true", { name = "a server detaches itself, and ends with 0",
    says = "^container proxy has restarted" }),
  container("import", "--memory 16m --memory-swap 16m", "sh -c 'sleep 1; x=x; while :; do x=$x$x; done'", {
    name = "a container exceeds its memory limit",
    says = "^container import was killed for lack of memory .*its memory limit is 16 MiB" }),
  container("uwsgi", "--memory 16m --memory-swap 16m", "sh -c '(x=x; while :; do x=$x$x; done); exec sleep 600'", {
    name = "a forked worker in a container is killed for memory", check = "host.oom",
    source = "Moby: Dockerd memory leak surrounding OOM killed containers",
    says = "killed 1 process of container %x+ for lack of memory", also = { "^dk1 docker.containers" } }),
  container("api", "--health-cmd 'echo no database; exit 1' --health-interval 2s --health-retries 1", "sleep 600", {
    name = "the health check of a container fails", says = "^container api is unhealthy.*\nno database" }),
  container("cache", "", "sleep 600", { name = "a container was left paused", after = "; docker pause cache",
    says = "^container cache is paused" }),
  container("shop", "", "/opt/shop/server", { name = "the image lacks the program of a container", after = "|| :",
    says = "^container shop could not start\n.*no such file" }),
  container("batch", "", "sh -c 'echo panic: bad row; exit 2'", { name = "a container crashes, and stays down",
    says = "^container batch exited with code 2.*\npanic: bad row" }),
  container("minio", "", "sh -c '(sleep 1; for n in $(seq 220); do (sleep 0.1 &); done) & exec sleep 600'", {
    name = "PID 1 of a container does not reap its orphans", check = "host.tasks",
    source = "MinIO: Docker - Many healthcheck processes in the container as Zombies on Swarm",
    says = "^sleep %(pid %d+%) does not reap its children: 2%d%d zombies" }),
  container("search", "--pids-limit 30", "sh -c '(sleep 1; while (sleep 600 &); do :; done) & exec sleep 600'", {
    name = "leaked processes fill the pid limit of a container", check = "host.tasks",
    source = "DataHub: quickstart: opensearch leaks a zombie curl per healthcheck and dies with EAGAIN after ~12 hours",
    says = "^container %x+ has %d+ of 30 tasks\nthe kernel has refused" }),
}

containers[#containers + 1] = "engine"
for _, fault in ipairs {
  { name = "the Docker engine hangs", source = "Moby: Docker ps hang", says = "^the Docker engine does not answer",
    also = { "^dk1 host.tasks" },
    make = function() sh("dk1", "systemctl kill --kill-who=main -s STOP docker") end,
    repair = function() sh("dk1", "systemctl kill --kill-who=main -s CONT docker") end },
  { name = "the Docker engine is stopped, and its socket is not", says = "^the Docker engine does not run",
    also = { "^dk1 services.units" },
    make = function() sh("dk1", "systemctl stop docker.service") end,
    repair = function()
      local state = sh("dk1", "systemctl is-active docker || :; systemctl reset-failed docker; systemctl start docker")
      assert(state == "inactive\n", "triage has started the engine")
    end },
} do
  fault.host, fault.check, fault.uses = "dk1", "docker.containers", containers
  faults[#faults + 1] = fault
end

return faults
