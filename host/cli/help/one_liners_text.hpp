#pragma once
// The topic "one-liners". `help WORDS` shows a task if it has all these words, so tasks use the words that people ask
// with.

namespace opshost::docs {

inline constexpr const char* kOneLiners =
    R"(Frequent tasks as one shell line each; `opshost eval` prints the result.

Which hosts are up, and which are down or not reachable:

    opshost eval 'require("ssh").hosts{"web1", "web2"}:read{"uptime"}'

Disk usage and free disk space of many hosts, to find a full disk; equal answers are shown once:

    opshost eval 'require("ssh").hosts{"web1", "web2"}:read{"df", "-h", "/"}'

Run a command on many hosts at the same time:

    opshost eval 'require("ssh").hosts{"web1", "web2"}:run{"systemctl", "reload", "nginx"}'

Run a command as root, with sudo:

    opshost eval 'require("ssh").connect{host = "web1"}:run({"systemctl", "reload", "nginx"}, {as_user = "root"})'

Reach a host behind a jump host (bastion); ProxyJump of ~/.ssh/config works, too:

    opshost eval 'local ssh = require "ssh" return ssh.connect{host = "db1", via = ssh.connect{host = "gw"}}:read{"uptime"}'

Change a line in a configuration file of a host:

    opshost eval 'require("ssh").connect{host = "web1"}:edit("/etc/app.conf", function(text) return (text:gsub("limit = 100", "limit = 500")) end)'

Read a file of a host, such as its configuration:

    opshost eval 'require("ssh").connect{host = "web1"}:read_file("/etc/app.conf")'

Create a symbolic link (symlink), or point it to another target:

    opshost eval 'require("ssh").connect{host = "web1"}:run{"ln", "-sfn", "/opt/app-2.5", "/opt/app"}'

Read the target of a symbolic link (symlink). Without `{follow = false}`, `stat` describes the file that the link points to:

    opshost eval 'require("ssh").connect{host = "web1"}:stat("/opt/app", {follow = false}).target'

Restart a service of this machine, or of an ssh host in place of `local`:

    opshost eval 'require("ops.service").restart(require("local"), "nginx")'

List the containers, and find a broken one:

    opshost eval 'require("docker").connect():containers()'

Why a container has stopped, died or crashed: its exit code, and whether memory ran out:

    opshost eval 'require("docker").connect():container("web"):status()'

Restart a container, and wait until it runs:

    opshost eval 'local web = require("docker").connect():container("web") web:restart() return web:wait_running()'

Run an SQL query that reads; its rows come as a table on a terminal, and as JSON with `eval --json`. `execute` runs a statement that changes something:

    opshost eval 'require("mysql").connect{host = "db1"}:query("SHOW PROCESSLIST")'

Why replication is broken or stopped, to repair it: the threads of a replica, and their last errors:

    opshost eval 'require("mysql").connect{host = "db2"}:replica_status()'

Start replication again, once the cause is repaired:

    opshost eval 'require("mysql").connect{host = "db2"}:start_replica()'

The replication lag of a replica, in seconds:

    opshost eval 'require("mysql").connect{host = "db2"}:replica_status().lag'

The primary and its replicas, before a failover or to switch the primary:

    opshost eval 'local m = require "mysql" return m.topology{a = m.connect{host = "db1"}, b = m.connect{host = "db2"}}'

Who has a virtual address; `switch("b")` in place of `status()` moves it:

    opshost eval 'local ssh = require "ssh" return require("keepalived").cluster{a = ssh.connect{host = "db1"}, b = ssh.connect{host = "db2"}}:status()'

Read a ZooKeeper node; `children` lists those below it:

    opshost eval 'require("zk").connect{hosts = "zk1:2181"}:get("/app")'

Upload a file; `get` downloads one:

    opshost eval 'require("ssh").connect{host = "web1"}:put("app.conf", "/etc/app.conf")'

The memory of a container in bytes, as in docker stats. With cgroups version 1 the file is /sys/fs/cgroup/memory/memory.usage_in_bytes.

    opshost eval 'require("docker").connect():container("web"):read{"cat", "/sys/fs/cgroup/memory.current"}.stdout'

Check whether a port is open:

    opshost eval 'require("local").port_answers("web1", 8080)'

Wait until a port is open:

    opshost eval 'require("ops").wait_until(function() return require("local").port_answers("web1", 8080) end)'

Who has a port: the program that listens on port 80. Only root sees the programs of other users. An ssh host runs the command as root with the option `as_user = "root"`:

    opshost eval 'require("local").read{"ss", "-Hltnp", "sport = :80"}.stdout'

The latest lines of a container's log:

    opshost eval 'for line in require("docker").connect():container("web"):logs{tail = 20} do print(line.text) end'

What happened last night or yesterday: the history of runs; `opshost show RUN` has the steps of one:

    opshost runs --since 1d

Write a report of a run, as one HTML file:

    opshost report last

Resume a run that failed or was interrupted, to continue it:

    opshost resume last

Undo a run by a rollback:

    opshost resume last --rollback
)";

}  // namespace opshost::docs
