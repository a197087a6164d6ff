"""See access_long_test.sh. The servers' own clients judge what has changed."""
import os
import re
import subprocess
import sys
import time

from typed_prompt import PATIENCE, Prompt

ENV = os.environ
OPSHOST = ENV["OPSHOST"]
failures = []


def on(host, script):
    login = ["-i", ENV["LAB_NODES_SSH_KEY"], "-o", "UserKnownHostsFile=" + ENV["LAB_NODES_KNOWN_HOSTS"]]
    return subprocess.check_output(["ssh", "-qF", "none", *login, "root@" + ENV["LAB_" + host.upper()], "sh -e"],
                                   input=script, text=True)


def sql(statement):
    return on("node2", f'mariadb -Ne "{statement}"').strip()


def check(what, text, pattern):
    holds = re.search(pattern, text, re.S)
    print(f"{'ok    ' if holds else 'not ok'}  {what}\n{text[-600:]}", flush=True)
    if not holds:
        failures.append(f"{what}: {pattern}")


def shows(line, pattern):
    check(line, prompt.enter(line), pattern)


def completes(typed, expected):
    check("Tab after " + typed, prompt.complete(typed, expected)[0], re.escape(expected))


def run(*words):
    done = subprocess.run([OPSHOST, *words], input="", capture_output=True, text=True, start_new_session=True)
    return f"{done.stderr}{done.stdout}exit {done.returncode}"


def wait_for(query, text):
    deadline = time.monotonic() + PATIENCE
    while text not in sql(query):
        assert time.monotonic() < deadline, text


def begin(statement):
    prompt.send(statement + ";\r")
    wait_for("SHOW FULL PROCESSLIST", statement)


def reads():
    shows(":sql node2 SELECT CURRENT_USER()", "root's socket login is used.*root@localhost")
    shows('node2.mysql:one("SELECT 6 * 7 AS n").n', r"(^|\n)42\n")
    shows(":sql other SELECT 1", "mysql.unreachable")
    shows(":sql plain SELECT 1", "mysql.(access|refused)")
    shows(":logs node2 mariadb -n 1", "the journal, so it is read as root")
    shows(":logs node2 /root/typed.log", "read as root.*only for root")
    shows("dk1.docker:containers()", "read as root.*8099->80/tcp")
    shows(":logs dk1 typed-box", "box is up")
    shows(":sh node2 id -un", "node2: admin")
    shows(":save reads.lua", "Written")
    check("the saved script", run("run", "reads.lua"), "root@localhost.*typed-box.*exit 0")
    os.makedirs(ENV["HOME"] + "/.ssh", exist_ok=True)
    with open(ENV["HOME"] + "/.ssh/config", "w") as config:
        config.write(os.path.expandvars("IdentityFile $LAB_NODES_SSH_KEY\nUserKnownHostsFile $LAB_NODES_KNOWN_HOSTS"))
    inventory, name = ENV.pop("OPSHOST_INVENTORY"), os.path.expandvars("$LAB_NODES_SSH_USER@$LAB_NODE2")
    check("SQL without an inventory", run("sql", "--sudo", name, "SELECT USER()"), "root@localhost")
    check("triage without one", run("triage", "--scripts", ".", name, "--sudo", "--only", "mysql.locks"), "exit 0")
    ENV["OPSHOST_INVENTORY"] = inventory
    shows(":triage plain --sudo --only mysql.connections", "no problem")
    shows(":sql plain SELECT CURRENT_USER()", "root@localhost")


def server_on_another_port():
    options = "/etc/mysql/mariadb.conf.d/99-typed.cnf"
    on("node1", f"printf '[mysqld]\\nport=3310\\n' >{options}; systemctl restart mariadb")
    try:
        check("a server on another port is named", run("sql", "node1", "SELECT 1"), "has the port 3310, not 3306")
    finally:
        on("node1", f"rm {options}; systemctl restart mariadb")


def groups():
    for group in ["web", '"@web"', "{node1, node2}", '{"node1", "node2"}']:
        shows(f"keepalived.cluster({group}):status()", r"STATES.*node1 +true +\S+ (primary|backup)")
        shows(f"mysql.topology({group}).members[2].reachable", "(^|\n)true")
        shows(f"ssh.hosts({group}):read{{'id', '-un'}}", r"node1, node2 \(2\):\s+admin")
    for group in ["boxes", '"@boxes"', "{dk1}", '{"dk1"}']:
        shows(f"docker.cluster({group}):containers()", "typed-box")
    for group in ["web", "{node1, node2}"]:
        shows(f"zk.ensemble({group}).servers", ENV["LAB_NODE2"] + ":2181")


def changes():
    for line in [":sql node2 DELETE FROM typed.orders", 'node2.mysql:execute("DELETE FROM typed.orders")',
                 'node2.mysql:transaction(function(t) t:execute("DELETE FROM typed.orders") end)',
                 'dk1.docker:container("typed-box"):stop()', 'docker.cluster(boxes):container("typed-box"):run{"id"}',
                 "node2.keepalived:stop()"]:
        shows(line, r"run as root.*\[y/N\]")
        shows("n", "not confirmed")
    # The changes below would wait for the locks of a refused commit.
    shows('node2.mysql:transaction(function(t) t:execute("DELETE FROM typed.orders") end)', "a transaction on")
    shows("y", "commit")
    shows("n", "not confirmed")
    shows('mysql.dump(node2.mysql, "/tmp/typed.sql", {databases = {"typed"}})', "would run as root")
    shows(":sh! node2 rm /root/typed.log", "Permission denied")
    check("no terminal", run("sql", "--yes", "node2", "DELETE FROM typed.orders"), "Add --sudo.*exit [^0]")
    check("the container runs", on("dk1", "docker ps"), "typed-box")
    check("keepalived runs", on("node2", "systemctl is-active keepalived"), "^active")
    shows(":sql node2 INSERT INTO typed.orders VALUES (2, 0)", r"run as root.*\[y/N\]")
    shows("y", "1 row affected")
    shows(":sql node2 -u root INSERT INTO typed.orders VALUES (3, 0)", "1 row affected")
    shows(":sql node2 DELETE FROM typed.orders", r"\[y/N\]")
    shows("n", "not confirmed")
    check("--sudo", run("sql", "--sudo", "node2", "INSERT INTO typed.orders VALUES (4, 0)"), "exit 0")
    check("only the allowed changes", sql("SELECT GROUP_CONCAT(id) FROM typed.orders"), "^1,2,3,4$")


def production():
    with open("hosts.ini") as plain, open("production.ini", "w") as marked:
        marked.write(plain.read() + "opshost_production=true\n")
    other = Prompt([OPSHOST, "repl", "-i", "production.ini"])
    try:
        check("a read gives no warning about the become variables", other.enter(":sh node2 id -un"), r"^node2: admin")
        check("one question has both reasons", other.enter(":sql node2 DELETE FROM typed.orders WHERE id = 9"),
              r"in production.*run as root.*\[y/N\]")
        check("no second question", other.enter("y"), "0 rows affected")
    finally:
        other.close()


def names_and_help():
    completes(":sql node1 SELECT * FROM mysql.global_p", "riv")
    completes(":logs node2 keepal", "ived")
    completes(":logs dk1 -n 5 typed-", "box")
    completes(":logs node2 /etc/keepalived/keepalived.c", "onf")
    completes(":sh! -u root node2 systemctl restart keepal", "ived")
    completes('dk1.docker:container("typed-', "box")
    completes('node2.mysql:query("SELECT * FROM typed.or', "ders")
    completes('node2:read_file("/etc/os-r', "elease")
    shows('dk1.docker:container("typed-box"):exec{"id"}', "Use :read or :run")
    shows("?", "Type Lua")
    shows("help :save", r"^:save \[--changes\] FILE.{50,800}$")
    for line in ["help prompt", '("a\\n"):rep(500)']:
        shows(line, "lines left")
        shows("q", "lines not shown")


def shell_mode():
    prompt.press(":sh node2 -u root\r", until="# $")
    check("a stream", prompt.press("tail -f typed.log | grep only\r", until="for root"), "for root")
    prompt.press("\x03", until="# $")
    check("tail has ended", on("node2", "pgrep -c tail || :"), "^0")
    shows("exit 3", "the shell on node2 ended with exit code 3")
    shows(":sh @web -u root", "sh:root@@web> ")
    completes("cat /etc/keepalived/keepalived.c", "onf")
    shows(":sh @web", "sh:@web> ")
    on("node1", "mkdir /tmp/only-here")
    shows("cd /tmp/only-here", "failed on node2.*sh:@web> ")
    on("node1", "rmdir /tmp/only-here")
    shows("id -un", r"node1, node2 \(2\):\s+admin")
    shows("exit", "> ")


def sql_mode():
    shows(":sql node2 -u root", "sql:node2> ")
    shows("USE typed; SET @kept = 77; BEGIN; INSERT INTO orders VALUES (5, 0);", "1 row affected")
    completes("SELECT * FROM or", "ders")
    completes("SELECT * FROM orders o WHERE o.am", "ount")
    completes("UPDATE orders SET am", "ount")
    completes("select @@max_connecti", "ons")
    for statement in ["SELECT SLEEP(50)", "SELECT * FROM seq_1_to_9000000000",
                      "SELECT SUM(seq) + 1 FROM seq_1_to_9000000000 WHERE seq % 7 = 1",
                      "UPDATE orders SET amount = 1 + SLEEP(50)"]:
        begin(statement)
        check("Ctrl-C of " + statement, prompt.press("\x03"), "cancelled.*transaction is still open")
        check("it has ended", str(statement in sql("SHOW FULL PROCESSLIST")), "False")
    shows("SELECT (SELECT id FROM orders WHERE id <= o.id) FROM orders o;", "more than 1 row")
    shows("COMMIT; SELECT @kept;", "77")
    check("the transaction", sql("SELECT COUNT(*), SUM(amount) FROM typed.orders"), "^5\t0$")
    # Both names are one server, so one session waits for the lock of the other.
    shows(":sql node2,plain -u root", "plain> ")
    shows("BEGIN;", "OK")
    prompt.send("UPDATE typed.orders SET amount = 2;\r")
    wait_for("SHOW STATUS LIKE 'Innodb_row_lock_current_waits'", "\t1")
    check("Ctrl-C after one server has finished", prompt.press("\x03"), "^(?=.*cancelled).*has succeeded")
    begin("SELECT SLEEP(9)")
    on("node2", "systemctl kill -s STOP mariadb")
    check("Ctrl-C with a frozen server", prompt.press("\x03"), "may still run.*SQL mode has ended")


with open("hosts.ini", "w") as file:
    file.write(os.path.expandvars("""other ansible_host=$LAB_NODE2 mysql_port=3307
plain ansible_host=$LAB_NODE2 ansible_become=false
[web]
node1 ansible_host=$LAB_NODE1
node2 ansible_host=$LAB_NODE2
[boxes]
dk1 ansible_host=$LAB_DK1
[all:vars]
ansible_user=$LAB_NODES_SSH_USER
ansible_become=true
key=$LAB_NODES_SSH_KEY
known_hosts=$LAB_NODES_KNOWN_HOSTS
"""))
with open("site.lua", "w") as file:
    file.write('return { settings = { triage = { timeout = "40s" } } }')
ENV.update(OPSHOST_INVENTORY=os.path.abspath("hosts.ini"), OPSHOST_STATE=os.path.abspath("state"))
on("node2", "echo only for root >/root/typed.log")
on("dk1", "docker run -d --name typed-box -p 8099:80 lab/busybox:1 sh -c 'echo box is up; exec sleep 900'")
sql("CREATE DATABASE typed; CREATE TABLE typed.orders (id INT PRIMARY KEY, amount INT) SELECT 1 AS id, 0 AS amount")
prompt = Prompt([OPSHOST, "repl", "--scripts", "."])
try:
    for part in [server_on_another_port, reads, groups, changes, production, names_and_help, shell_mode, sql_mode]:
        part()
finally:
    on("node2", "systemctl kill -s CONT mariadb; rm /root/typed.log")
    prompt.close()
    on("dk1", "docker rm -f typed-box")
    sql("DROP DATABASE typed")
sys.exit("\n".join(failures) or None)
