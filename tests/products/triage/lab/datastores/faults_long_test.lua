-- PostgreSQL and Redis from Debian's packages on node2, each with a second server that replicates from the first.
local machine, ssh, t = require "local", require "ssh", require "testing"
local catalogue, machines = require "products.triage.catalogue", require "products.triage.lab.nodes.machines"

local function sh(script) return machines.sh("node2", "cd /\n" .. script) end
local function sql(statement, port)
  return sh(("runuser -u postgres -- psql -Atq -p %d -c \"%s\""):format(port or 5432, statement))
end
local function session(name, script) machines.start("node2", name, { "User=postgres" }, script) end
local function await(statement) sh(([[until runuser -u postgres -- psql -Atc "%s" | grep -q t; do sleep 0.1; done]])
  :format(statement)) end

local login = { host = os.getenv "LAB_NODE2", user = "root", key = os.getenv "LAB_NODES_SSH_KEY",
  known_hosts = os.getenv "LAB_NODES_KNOWN_HOSTS" }
ssh.connect(login):put(os.getenv "LAB_DATASTORE_PACKAGES", "/root/packages", { recursive = true, timeout = "5m" })
ssh.connect(login):run({ "sh", "-ec", [[
  cd /; DEBIAN_FRONTEND=noninteractive dpkg --force-unsafe-io --skip-same-version -i /root/packages/*/*.deb
  rm -r /root/packages
  [ -d /var/lib/postgresql/15/main ] || pg_createcluster 15 main -- --no-sync
  pg_conftool 15 main set max_connections 23; pg_conftool 15 main set fsync off
  pg_conftool 15 main set archive_mode on; pg_conftool 15 main set archive_command /bin/true
  systemctl restart postgresql@15-main
  pg_createcluster 15 standby -p 5433 -- --no-sync; rm -r /var/lib/postgresql/15/standby
  runuser -u postgres -- pg_basebackup -N -c fast -R -C -S standby -D /var/lib/postgresql/15/standby
  systemctl start postgresql@15-standby
  echo 'requirepass "lab redis"' >>/etc/redis/redis.conf; systemctl restart redis-server
  systemd-run -q -u triage-replica redis-server --port 6380 --save '' --dir /tmp --replicaof 127.0.0.1 6379 \
    --masterauth 'lab redis']] }, { timeout = "10m" })
sql "CREATE TABLE orders (id int); CREATE ROLE shop LOGIN PASSWORD 'shop' CONNECTION LIMIT 2"

local function site_of(user)
  local inventory = machine.temp() .. "/hosts.ini"
  machine.write_file(inventory, ("node2 address=%s user=%s key=%s known_hosts=%s\n"):format(login.host, user, login.key,
    login.known_hosts))
  return catalogue.site { inventory = inventory, patience = "60s",
    args = { "--only", "postgresql,redis,services.timers" },
    settings = "{ timeout = '30s', postgresql = { lock_wait = '2s', slot_size = '48MiB' } }" }
end
local function redis(words) return sh("redis-cli --no-auth-warning -a 'lab redis' " .. words) end

local function configure(words) sh(("pg_conftool 15 main %s; systemctl reload postgresql@15-main"):format(words)) end

local function archiver_fault(name, program, says)
  return { name = name, check = "postgresql.replication", says = "cannot archive %x+, so its WAL grows\n.*" .. says,
    make = function()
      configure("set archive_command " .. program)
      await(("SELECT current_setting('archive_command') = '%s'"):format(program))
      sql "INSERT INTO orders VALUES (1); SELECT pg_switch_wal()"
    end,
    repair = function() configure "set archive_command /bin/true" end }
end

local FAULTS = {
  { name = "an idle transaction blocks a queue", check = "postgresql.locks",
    says = "is idle in a transaction for .*, and blocks 2 sessions\n.*TRUNCATE orders",
    make = function()
      session("report", "(echo 'BEGIN; TABLE orders;'; sleep 600) | psql")
      await "SELECT count(*) = 1 FROM pg_stat_activity WHERE state = 'idle in transaction'"
      session("truncate", "psql -c 'TRUNCATE orders'")
      await "SELECT count(*) = 1 FROM pg_locks WHERE NOT granted"
      session("reader", "psql -c 'TABLE orders'")
    end,
    repair = function()
      for _, name in ipairs { "reader", "truncate", "report" } do machines.stop("node2", name) end
    end },
  { name = "the connections are used up", check = "postgresql.connections", says = "has 19 of 20 connections\n19 of ",
    make = function() session("pool", "for n in $(seq 19); do sleep 600 | psql & done; wait") end,
    repair = function() machines.stop("node2", "pool") end },
  { name = "not even a superuser can log in", check = "postgresql.status", says = "has used up its connections",
    make = function() session("pool", "for n in $(seq 25); do while :; do sleep 600 | psql; done & done; wait") end,
    repair = function() machines.stop("node2", "pool") end },
  { name = "a role is at its limit", check = "postgresql.connections", says = "2 of 2 connections for the role shop",
    make = function()
      session("pool", "for n in 1 2; do sleep 600 | psql postgres://shop:shop@localhost/postgres & done; wait")
    end,
    repair = function() machines.stop("node2", "pool") end },
  { name = "a forgotten slot", check = "postgresql.slots", says = "the inactive slot forgotten retains %d+ MiB",
    make = function()
      sql "SELECT pg_create_physical_replication_slot('forgotten', true)"
      for _ = 1, 4 do sql "INSERT INTO orders VALUES (1); SELECT pg_switch_wal()" end
    end,
    repair = function() sql "SELECT pg_drop_replication_slot('forgotten')" end },
  { name = "a slot has lost its WAL", check = "postgresql.slots", says = "the slot late has lost its WAL",
    make = function()
      sql "SELECT pg_create_physical_replication_slot('late', true)"
      configure "set max_slot_wal_keep_size 48MB"
      repeat
        sql "INSERT INTO orders VALUES (1); SELECT pg_switch_wal(); CHECKPOINT"
        await "SELECT sent_lsn = pg_current_wal_flush_lsn() FROM pg_stat_replication"
      until sql("SELECT wal_status FROM pg_replication_slots WHERE slot_name = 'late'"):find("lost")
    end,
    repair = function()
      sql "SELECT pg_drop_replication_slot('late')"
      configure "remove max_slot_wal_keep_size"
    end },
  archiver_fault("the archiver's program is missing", "no-such-program", "the archiver has exited"),
  archiver_fault("the archiver's program fails", "/bin/false", "not archived"),
  { name = "reserved connections", check = "postgresql.connections", says = "has 5 of 5 connections",
    make = function()
      -- The setting came with version 16, so a function answers in its place.
      sql [[CREATE FUNCTION current_setting(text, boolean) RETURNS text RETURN
        CASE \$1 WHEN 'reserved_connections' THEN '15' ELSE pg_catalog.current_setting(\$1, \$2) END;
        ALTER ROLE postgres SET search_path = public, pg_catalog]]
      session("pool", "for n in $(seq 5); do sleep 600 | psql & done; wait")
    end,
    repair = function()
      machines.stop("node2", "pool")
      sql "DROP FUNCTION public.current_setting; ALTER ROLE postgres RESET search_path"
    end },
  { name = "a paused standby", check = "postgresql.replication", says = "on port 5433 is a standby whose replay is",
    make = function() sql("SELECT pg_wal_replay_pause()", 5433) end,
    repair = function() sql("SELECT pg_wal_replay_resume()", 5433) end },
  { name = "a standby cannot log in", check = "postgresql.replication", says = "is a standby, and gets no WAL",
    make = function()
      sh "sed -i '1i local replication all reject' /etc/postgresql/15/main/pg_hba.conf"
      sql "SELECT pg_reload_conf(); SELECT pg_terminate_backend(pid) FROM pg_stat_replication"
    end,
    repair = function()
      sh "sed -i 1d /etc/postgresql/15/main/pg_hba.conf"
      sql "SELECT pg_reload_conf()"
    end },
  { name = "a missing synchronous standby", check = "postgresql.replication", says = "no synchronous standby confirms",
    make = function()
      sh "pg_conftool 15 main set synchronous_standby_names gone; systemctl reload postgresql@15-main"
      session("writer", "while :; do psql -c 'INSERT INTO orders VALUES (2)'; done")
    end,
    repair = function()
      machines.stop("node2", "writer")
      sh "pg_conftool 15 main remove synchronous_standby_names; systemctl reload postgresql@15-main"
    end },
  { name = "Redis cannot save", check = "redis.saves", says = "cannot save in /var/lib/redis, and refuses writes",
    make = function()
      sh "chmod 500 /var/lib/redis"
      redis "bgsave"
    end,
    repair = function()
      sh "chmod 750 /var/lib/redis"
      redis "save"
    end },
  { name = "Redis is full", check = "redis.memory", says = "refuses writes for lack of memory.*\n.* is noeviction",
    make = function() redis "config set maxmemory 500kb" end, repair = function() redis "config set maxmemory 0" end },
  { name = "Redis refuses large writes", check = "redis.memory", says = "lack of memory: it uses 6[012] MiB of 64 MiB",
    make = function()
      sh [[systemd-run -q -u triage-large redis-server --port 6381 --save '' --maxmemory 64mb
        until redis-cli -p 6381 ping; do sleep 0.1; done
        for n in $(seq 40); do head -c 2000000 /dev/zero | redis-cli -p 6381 -x set "key$n"; done]]
    end,
    repair = function() sh "systemctl stop triage-large" end },
  { name = "a cluster of Redis lacks slots", check = "redis.status", says = "cluster is down\n.* 1 of 16384 slots",
    make = function()
      sh [[systemd-run -q -u triage-cluster redis-server --port 6382 --save '' --dir /tmp --cluster-enabled yes
        until redis-cli -p 6382 cluster addslots 0; do sleep 0.1; done]]
    end,
    repair = function() sh "systemctl stop triage-cluster; rm /tmp/nodes.conf" end },
  { name = "a replica of Redis has a wrong password", check = "redis.replication",
    says = "on port 6380 is a replica, and its link to 127.0.0.1:6379 is down",
    make = function()
      sh "redis-cli -p 6380 config set masterauth wrong"
      redis "client kill type replica"
    end,
    repair = function() sh "redis-cli -p 6380 config set masterauth 'lab redis'" end },
  { name = "Redis wants two replicas, and has one", check = "redis.replication", says = "finds too few replicas",
    make = function() redis "config set min-replicas-to-write 2" end,
    repair = function() redis "config set min-replicas-to-write 0" end },
  { name = "Redis is frozen", check = "redis.status", says = "on port 6380 does not answer",
    make = function() sh "systemctl kill -s STOP triage-replica" end,
    repair = function() sh "systemctl kill -s CONT triage-replica" end },
  { name = "a stopped timer", check = "services.timers", says = "^backup.timer is enabled, but stopped",
    make = function()
      sh [[printf '%s\n' [Timer] OnCalendar=yearly Unit=redis-server.service [Install] WantedBy=timers.target \
        >/etc/systemd/system/backup.timer; systemctl enable -q --now backup.timer; systemctl stop backup.timer]]
    end,
    repair = function() sh "systemctl disable -q backup.timer; rm /etc/systemd/system/backup.timer" end },
}

local site = site_of "root"
for _, fault in ipairs(catalogue.selected(FAULTS)) do
  fault.host = "node2"
  t.test(fault.name, function()
    site:await {}
    site:prove { fault }
  end)
end

t.test("the next command has the client that the host has", function()
  redis "config set maxmemory 500kb"
  sh "mv /usr/bin/redis-cli /usr/bin/valkey-cli"
  local findings = site:triage().findings
  sh "mv /usr/bin/valkey-cli /usr/bin/redis-cli"
  redis "config set maxmemory 0"
  t.truthy(findings[1].command:find("valkey-cli info memory", 1, true), findings[1].command)
end)

t.test("a full cache is healthy", function()
  redis "config set maxmemory-policy allkeys-lru maxmemory 500kb"
  local result = site:await {}
  redis "config set maxmemory 0 maxmemory-policy noeviction"
  t.equal(result.complete, true)
end)

t.test("a login without access gets a note for each server, and no gap", function()
  local result = site_of(os.getenv "LAB_NODES_SSH_USER"):triage()
  local text = ""
  for _, note in ipairs(result.notes) do text = text .. (note.is_unchecked and note.text .. "\n" or "") end
  t.truthy(text:find("PostgreSQL runs here, and was not checked: only root and postgres", 1, true), text)
  t.truthy(text:find("Redis runs here, and was not checked: NOAUTH", 1, true), text)
  t.equal({ result.healthy, result.complete }, { true, true })
end)

-- Other tests use this machine, and install the same packages.
t.test("no server is left", function()
  sh [[systemctl stop triage-replica redis-server postgresql@15-standby postgresql@15-main
    pg_dropcluster 15 standby; pg_dropcluster 15 main; sed -i /^requirepass/d /etc/redis/redis.conf]]
  t.equal(sh "pg_lsclusters --no-header; ss -Hltn 'sport = 6379 or sport = 6380'", "")
end)
