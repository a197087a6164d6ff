"""Ensembles as public guides, roles and images build them. The arguments name the layouts."""
import io
import os
import subprocess
import sys
import tarfile
from collections import Counter
from pathlib import Path

from ensemble import ADDRESS, ARCHIVE, NAMES, NEW, on
from fault_test.campaign import passes
from installation import CONFIG, Installation, put

HERE = Path(__file__).parent
INIT = "/etc/init.d/zookeeper"
NETTY = "serverCnxnFactory=org.apache.zookeeper.server.NettyServerCnxnFactory"
SASL = "authProvider.1=org.apache.zookeeper.server.auth.SASLAuthenticationProvider"
DEFAULT_WHITELIST = f"sed -i /^4lw/d {CONFIG}"


def debian(trial):
    """The init script of the package. The directory conf and the file myid are links."""
    Installation.new_hosts()
    site = Installation(trial)
    for name in NAMES:
        put(name, INIT, Path(os.environ["LAB_ZOO_PACKAGE"] + INIT).read_bytes(), "755")
        put(name, "/etc/zookeeper/conf_example/environment", Path("/etc/zookeeper/conf/environment").read_bytes())
        put(name, "/etc/default/zookeeper", 'JAVA_OPTS="-Xmx64m -XX:TieredStopAtLevel=1 -XX:+UseSerialGC"\n')
    site.each(f"{DEFAULT_WHITELIST} && cd /etc/zookeeper && mv conf/zoo.cfg /var/lib/zookeeper/myid conf_example && rmdir conf && "
              "ln -s /etc/alternatives/zookeeper-conf conf && ln -s /etc/zookeeper/conf/myid /var/lib/zookeeper")
    site.boot().works()


class Containers(Installation):
    def __init__(self, trial):
        self.new_hosts()
        super().__init__(trial, 'container = "zk", config = "/conf/zoo.cfg"', config="/conf/zoo.cfg")
        for name in NAMES:
            subprocess.run([os.environ["OPSHOST_SOURCE"] + "/tests/lab/lib/small-host-docker.sh", name], check=True)
            put(name, "/usr/local/bin/entrypoint", (HERE / "entrypoint").read_bytes(), "755")

    @staticmethod
    def create(name, options):
        lines = " ".join(f"server.{one[-1]}={'0.0.0.0' if one == name else ADDRESS[one]}:2888:3888;2181" for one in NAMES)
        on(name, f"docker create --name zk -v /usr:/usr:ro -v /etc/lab:/etc/lab:ro -e ZOO_MY_ID={name[-1]} "
           f"-e ZOO_SERVERS='{lines}' {options} lab/host:1 /usr/local/bin/entrypoint")

    def start(self, name):
        on(name, "docker start zk")

    def stop(self, name):
        on(name, "docker stop zk")

    def address(self, name):
        return on(name, "docker inspect -f '{{.NetworkSettings.IPAddress}}' zk").strip() or "127.0.0.1"


def official_image(trial):
    """Anonymous volumes, a generated zoo.cfg, and a client port that is published, not published, or mapped."""
    site = Containers(trial)
    for name, published in zip(NAMES, ("-p 2181:2181", "", "-p 12181:2181")):
        site.create(name, f"--restart always -v /data -v /datalog -p 2888:2888 -p 3888:3888 {published}")
    site.boot().works(edits=False)
    site.refuses("/conf/zoo.cfg of the container zk is not in a volume or a bind mount", "restart", "--set", "maxClientCnxns=77")
    site.refuses("whose version comes from its image", "upgrade", "--version", NEW, "--archive", ARCHIVE[NEW])
    on("zoo1", "docker pause zk")
    on("zoo2", "docker kill --signal STOP zk")
    trial.wait("zoo3 notices", lambda: "not currently serving" in site.ask("zoo3", "srvr"))
    site.expect(0, "", "recover")
    site.check_data()


def mounted_configuration(trial):
    """Containers in the host's network, with bind mounts and a volume that Compose has bound to a directory."""
    site = Containers(trial)
    site.each("mkdir -p /srv/zk/conf /srv/zk/data /srv/zk/logs && docker volume create -o type=none -o o=bind -o device=/srv/zk/logs logs")
    options = "--network host -v /srv/zk/conf:/conf -v /srv/zk/data:/data -v logs:/datalog"
    for name in NAMES:
        site.create(name, options + (" --rm" if name == "zoo3" else ""))
    site.boot().refuses("zoo3: the container zk was created with --rm", "restart")
    site.replaces(["zoo1"], lambda: site.as_planned("restart", "--target", "zoo1", "--set", "maxClientCnxns=77"))
    trial.check("maxClientCnxns=77" in on("zoo1", "docker exec zk cat /conf/zoo.cfg"), "the container lacks the setting")
    site.rebuild("zoo2")
    trial.check(on("zoo2", "ls /srv/zk/logs/opshost-old-1/version-2"), "the logs of the volume were not moved aside")
    site.check_data()


def dynamic(trial):
    """The server lines are in a file that the servers rewrite, and have the client port."""
    Installation.new_hosts("reconfigEnabled=true", "standaloneEnabled=false", f"dynamicConfigFile={CONFIG}.dynamic")
    site = Installation(trial)
    site.each(f"sed -n 's/^server.*/&:participant;0.0.0.0:2181/p' {CONFIG} >{CONFIG}.dynamic && "
              f"sed -i '/^server\\./d; /^clientPort=/d' {CONFIG} && chown -R zookeeper /etc/zookeeper/conf")
    site.boot().works()


def with_sasl(site):
    for name in NAMES:
        put(name, "/etc/jaas.conf", 'Server { org.apache.zookeeper.server.auth.DigestLoginModule required user_app="lab"; };\n'
            'Client { org.apache.zookeeper.server.auth.DigestLoginModule required username="app" password="lab"; };\n')
    site.each("sed -i '1a -Djava.security.auth.login.config=/etc/jaas.conf' /etc/lab/zookeeper.jvm")
    site.login = "/etc/jaas.conf"
    return site


def sasl_required(trial):
    Installation.new_hosts(SASL, "sessionRequireClientSASLAuth=true")
    with_sasl(Installation(trial)).boot().works()


def as_confluent(trial, *lines, kind=Installation):
    Installation.new_hosts(NETTY, SASL, *lines)
    config = "/etc/kafka/zookeeper.properties"
    site = kind(trial, f'service = "confluent-zookeeper", config = "{config}"', service="confluent-zookeeper", config=config)
    site.each(f"{DEFAULT_WHITELIST} && mkdir /etc/kafka && mv {CONFIG} {config} && mv {INIT} /etc/init.d/confluent-zookeeper && "
              f"sed -i 's,^config=.*,config={config},' /etc/init.d/confluent-zookeeper")
    # Debian's jar does not refer to this part of Netty, which TLS needs.
    site.each("ln -s /usr/share/java/netty-codec.jar /opt/zookeeper/lib")
    return with_sasl(site)


def confluent(trial):
    as_confluent(trial).boot().works()


class WithTls(Installation):
    """The certificate is its own authority, and serves the clients too."""
    PEM = "/etc/zookeeper.pem"

    def ask(self, name, word):
        return on(name, f"printf {word} | timeout 30 openssl s_client -quiet -cert {self.PEM} -connect 127.0.0.1:2182 2>/dev/null || :")

    def client(self, name, verb):
        command = "create /kept before sasl:app:cdrwa" if verb == "create" else "get /kept"
        options = ["client.secure=true", "clientCnxnSocket=org.apache.zookeeper.ClientCnxnSocketNetty", "ssl.hostnameVerification=false",
                   f"ssl.keyStore.location={self.PEM}", f"ssl.trustStore.location={self.PEM}"]
        return on(name, f"java -XX:TieredStopAtLevel=1 -Xmx64m -Djava.security.auth.login.config={self.login} "
                  f"{' '.join('-Dzookeeper.' + option for option in options)} -cp /usr/share/java/zookeeper.jar:"
                  "/usr/share/java/commons-cli.jar:/usr/share/java/netty-codec.jar:/usr/share/java/netty-resolver.jar "
                  f"org.apache.zookeeper.ZooKeeperMain -server 127.0.0.1:2182 {command}").split()[-1]

    def set_variables(self, *lines):
        self.inventory = self.trial.folder / "hosts.ini"
        self.inventory.write_text("\n".join([Path(os.environ["LAB_ZOO_INVENTORY"]).read_text(), "[all:vars]", *lines, ""]))


def with_tls(trial):
    """Returns an installation that also has a TLS port, and the file of its certificate. Clients need a SASL login."""
    site = as_confluent(trial, "secureClientPort=2182", f"ssl.keyStore.location={WithTls.PEM}", "ssl.hostnameVerification=false",
                        f"ssl.trustStore.location={WithTls.PEM}", "sessionRequireClientSASLAuth=true", kind=WithTls)
    pem = trial.folder / "zookeeper.pem"
    pem.write_bytes(subprocess.run(
        ["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:prime256v1", "-nodes", "-subj", "/CN=zookeeper",
         "-addext", "subjectAltName=" + ",".join("IP:" + ADDRESS[name] for name in NAMES), "-keyout", "-"],
        check=True, capture_output=True).stdout)
    for name in NAMES:
        put(name, WithTls.PEM, pem.read_bytes())
    return site, pem


def tls_only(trial):
    """There is no port without TLS. Clients need a certificate."""
    site, pem = with_tls(trial)
    password = trial.folder / "password"
    password.touch(0o600)
    password.write_text("lab")
    site.each(f"sed -i /^clientPort=/d {site.config}")
    on("zoo3", f"echo secureClientPortAddress=127.0.0.1 >>{site.config}")
    site.boot()

    site.expect(2, "zk_ca_file", "status")
    site.set_variables(f"zk_ca_file={pem}")
    text = site.expect(2, "requires a client certificate", "status").text
    trial.check("quorum" not in text and "zookeeper.re" not in text, "status reports a lost quorum")
    site.refuses("it requires TLS on port 2182", "restart")
    text = site.opshost("zk", ",".join(f"{ADDRESS[name]}:2182" for name in NAMES[:2])).text
    trial.check("requires TLS" in text and "quorum: unknown" in text, "opshost zk does not name TLS")
    site.set_variables(f"zk_cert_file={pem}", "zk_tls_verify=False")
    site.expect(0, "", "status")

    site.set_variables(f"zk_cert_file={pem}", f"zk_ca_file={pem}", "zk_sasl_user=app", f"zk_sasl_password=file:{password}")
    site.works()
    site.expect(0, "", "export", "--path", "/kept", "--to", "tree.jsonl")
    trial.check("/kept" in (trial.folder / "tree.jsonl").read_text(), "the export lacks the node that needs the login")


def tls_beside_plain(trial):
    """The members have both ports, and the inventory asks for TLS."""
    site, pem = with_tls(trial)
    site.boot()
    site.set_variables(f"zk_cert_file={pem}", f"zk_ca_file={pem}", "zk_server_name=other.example")
    site.refuses("it requires TLS on port 2182", "restart")
    site.set_variables(f"zk_cert_file={pem}", f"zk_ca_file={pem}", "zk_server_name=other.example", "zk_tls=False")
    site.expect(0, "3 of 3 voters are in sync", "status")

    site.set_variables(f"zk_cert_file={pem}", f"zk_ca_file={pem}", "zookeeper_port=2181")
    site.refuses("secureClientPort cannot be changed", "restart", "--set", "secureClientPort=2183")
    site.replaces(["zoo2"], lambda: site.as_planned("restart", "--target", "zoo2"))
    on("zoo3", f"sed -i /^secureClientPort=/d {site.config}")
    site.refuses("zoo3: the inventory asks for TLS, but", "restart")


def archive_with_configuration(trial):
    """zoo.cfg is inside the release. The new archive has a directory conf too."""
    Installation.new_hosts()
    config = "/opt/zookeeper/conf/zoo.cfg"
    site = Installation(trial, f'config = "{config}"', config=config)
    site.each(f"mv /etc/zookeeper/conf /opt/zookeeper/ && echo own >/opt/zookeeper/conf/java.env && sed -i 's,^config=.*,config={config},' {INIT}")
    archive = trial.folder / "new.tar"
    archive.write_bytes(Path(ARCHIVE[NEW]).read_bytes())
    with tarfile.open(archive, "a") as release:
        release.addfile(tarfile.TarInfo(f"apache-zookeeper-{NEW}-bin/conf/zoo_sample.cfg"), io.BytesIO())
    site.boot().works()
    upgrade = ["upgrade", "--version", NEW, "--archive", str(archive), "--set", "maxClientCnxns=88"]

    def check(release, value):
        for name in site.serving():
            trial.check(on(name, "readlink /opt/zookeeper; cat /opt/zookeeper/conf/java.env").split() == [release, "own"]
                        and f"maxClientCnxns={value}" in site.ask(name, "conf"), f"{name} does not run {release} with its settings")
    site.replaces(NAMES, lambda: site.as_planned(*upgrade))
    check("/opt/zookeeper-" + NEW, 88)
    trial.check(trial.opshost(["resume", "last", "--rollback", "--yes"]).code == 0, "the rollback has failed")
    check("/opt/zookeeper-installed", 77)
    site.check_data()


class Commanded(Installation):
    def __init__(self, trial, start, stop, settings="", **more):
        super().__init__(trial, f"commands = {{ start = [[{start}]], stop = [[{stop}]] }}, {settings}", **more)
        self.start, self.stop = lambda name: on(name, start), lambda name: on(name, stop)


def kafka_quick_start(trial):
    """One server, started by hand with a relative path. Its data is in /tmp."""
    Installation.new_hosts()
    start = "cd /opt/kafka && (nohup $(cat /etc/lab/zookeeper.jvm) config/zookeeper.properties >/tmp/out 2>&1 </dev/null &)"
    site = Commanded(trial, start, "kill $(pgrep -f '^java .*Main config/')", 'config = "/opt/kafka/config/zookeeper.properties"',
                     names=["zoo1"], config="config/zookeeper.properties")
    on("zoo1", f"rm -r {INIT} /etc/zookeeper")
    put("zoo1", "/opt/kafka/config/zookeeper.properties", "dataDir=/tmp/zookeeper\nclientPort=2181\nmaxClientCnxns=0\n")
    site.boot().expect(0, "standalone", "status")
    site.expect(2, "/tmp/zookeeper is temporary", "doctor")
    site.backup()
    site.cold_start()
    site.check_data()


def cluster_manager(trial):
    Installation.new_hosts()
    site = Commanded(trial, "manager start", "manager stop")
    for name in NAMES:
        put(name, "/usr/local/bin/manager", (HERE / "manager").read_bytes(), "755")
    site.each(f"mkdir /opt/manager && mv {INIT} /opt/manager/control && setsid --fork manager agent >/dev/null 2>&1 </dev/null")
    site.boot()
    Installation(trial).refuses("the machine has no service zookeeper. Name what runs it in", "restart")
    site.works()
    for name in "zoo1", "zoo2":
        on(name, "kill -STOP " + site.pids()[name][0])
    trial.wait("zoo3 notices", lambda: "not currently serving" in site.ask("zoo3", "srvr"))
    site.expect(0, "", "recover")
    site.check_data()


def leader_does_not_serve(trial):
    Installation.new_hosts("leaderServes=no")
    site = Installation(trial)
    site.leader_serves = False
    site.boot()
    outcome = site.opshost("zk", "@zookeeper")
    trial.check(outcome.code == 0 and "quorum: yes" in outcome.text, "opshost zk sees no quorum")
    site.works()


def firewall(trial):
    """zoo1 drops connections to its client port, zoo2 rejects them, and zoo3 listens only on its loopback address."""
    Installation.new_hosts()
    on("zoo1", "iptables -A INPUT ! -i lo -p tcp --dport 2181 -j DROP")
    on("zoo2", "iptables -A INPUT ! -i lo -p tcp --dport 2181 -j REJECT")
    on("zoo3", f"echo clientPortAddress=127.0.0.1 >>{CONFIG}")
    Installation(trial).boot().works()


def two_ensembles(trial):
    Installation.new_hosts()
    first, config = Installation(trial).boot(), "/etc/zookeeper/b.cfg"
    first.each(f"install -d -o zookeeper /var/lib/zookeeper-b && echo @ID@ >/var/lib/zookeeper-b/myid && "
               f"sed 's/2888:3888/2889:3889/; s/=2181/=2182/; s,/var/lib/zookeeper,&-b,' {CONFIG} >{config} && "
               f"sed 's,^config=.*,config={config},; s/zookeeper\\.\\(pid\\|log\\|stops\\)/zookeeper-b.\\1/; s/0885/0886/' {INIT} >{INIT}-b "
               f"&& chmod +x {INIT}-b")
    right = f'config = "{config}", service = "zookeeper-b"'
    second, untouched = Installation(trial, right, service="zookeeper-b", config=config, port=2182).boot(), first.pids()
    for second.settings, text in ((f'config = "{config}"', f"the service zookeeper runs the server with {CONFIG}, not with {config}"),
                                  ('service = "zookeeper-b"', f"the service zookeeper-b runs the server with {config}, not with {CONFIG}"),
                                  ("port = 2182", f"{CONFIG} has the client port 2181, but")):
        second.refuses(text, "rebuild", "--target", "zoo2")
    second.settings = right
    second.stop("zoo1")
    second.expect(2, "2 of 3 voters are in sync", "status")
    second.refuses("1 of 3 voters are in sync without zoo2", "rebuild", "--target", "zoo2")
    second.start("zoo1")
    second.serving()
    second.works()
    trial.check(first.pids() == untouched, "a member of the first ensemble was stopped")


def forgotten_file(trial):
    """The servers run with another file than the one at the default path, and allow only "srvr"."""
    Installation.new_hosts()
    config = "/etc/zookeeper/real.cfg"
    site = Installation(trial, config=config)
    site.each(f"{DEFAULT_WHITELIST} && cp {CONFIG} {config} && sed -i 's,^config=.*,config={config},' {INIT}")
    site.boot().refuses(f"runs with {config}, not with {CONFIG}", "restart", "--set", "maxClientCnxns=200")
    site.expect(2, f"runs with {config}", "doctor")
    site.each(f"sed -i 's,^dataDir=.*,&-unused,' {CONFIG}")
    site.expect(2, f"runs with {config}", "status")
    site.refuses(f"runs with {config}, not with {CONFIG}: it has port 2181, /var/lib/zookeeper and", "rebuild", "--target", "zoo2")

    site.settings = f'config = "{config}"'
    for edit, text in (("s,^dataDir=.*,&-new,", "the server writes its log to /var/lib/zookeeper, but"),
                       ("s/^clientPort=.*/clientPort=2190/", "does not listen on its port 2190")):
        on("zoo1", f"sed -i.before '{edit}' {config}")
        site.refuses(text, "restart")
        on("zoo1", f"mv {config}.before {config}")
    site.works()


sys.exit(0 if all([passes(name, globals()[name], 0, {}, Counter()) for name in sys.argv[1:]]) else 1)
