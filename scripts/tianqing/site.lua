-- Settings of a Tianqing V10 site: paths, units, ports, limits and times.
-- Change them under `settings.tianqing` in /etc/opshost/scripts/site.lua (`opshost help overrides`).
local site = {}

-- Groups and variables of the inventory:
--   group app          application servers: the nodes of the cluster. The first one has packages and installer
--   group db           database servers
--   group bigdata      big-data servers
--   group access_point machines of an access point, which has a cluster of its own
--   tianqing_address   the address by which the cluster knows a machine; default is that of the host
-- The cluster is a host of its own, in none of these groups: its address is that of the API server, and k8s_context,
-- k8s_kubeconfig and k8s_uid say how to reach it (`opshost help k8s.connect`). Procedures call it --target.
site.groups = { app = "app", db = "db", bigdata = "bigdata", access_point = "access_point" }

-- The version that tianqing.upgrade installs. The name of the package has to contain it.
site.target_version = "10.7.0.2800"
-- Whether tianqing.upgrade tries the installer's login on all machines, by the route of the inventory.
site.try_login = true

-- Numbers of machines that the vendor's guide is for.
site.sizes = { 3, 4, 6, 9, 12 }

-- Folders on the machines. Below `packages` is one for each version; `plan_client` is below that of a version, and
-- below `packages` itself with what the last installation made.
site.data = "/qaxdata"
site.packages = "/qaxdata/cli"
site.plan_client = "tq_paas/skylar/skylar_linuxserver_client/plan_client"
site.mongo_data = "/qaxdata/s/services/mongo/data"
site.cdn_folder = "/qaxdata/s/services/data/darwin-cdn-data"
site.stop_scripts = "/qaxdata/s/services/data/install_end/system-svc-tools"
site.kubelet_config = "/var/lib/kubelet/config.yaml"

-- The vendor's commands, for runs and rollbacks. They run as root. Words in capitals are placeholders.
site.commands = {
  -- Guide 3, in tq_saas of the running version. Plans run it too, so it must change nothing.
  platform_check = { "./darwin-client", "install", "--data.source=local", "--execute.type=k8s",
    "--template.file=TEMPLATE", "--actions=paas_check" },
  -- Guide 4.2: a shell script in `plan_client` of the new package, and its arguments. OLD and NEW are the folders of
  -- the versions. PASSWORD travels on standard input, and is not in the script's command line.
  install = { "update.sh", "-s", "OLD", "-n", "NEW", "-t", "TEMPLATE", "-u", "USER", "-P", "PASSWORD", "-p", "PORT",
    "-d", "BACKUP" },
  -- Guide 6.1. ETCDCTL is the setting `etcdctl`.
  etcd_get = { "ETCDCTL", "get", "KEY" },
  -- Guide 6.1.
  etcd_put = { "ETCDCTL", "put", "KEY", "VALUE" },
  -- Reverts guide 6.1.
  etcd_delete = { "ETCDCTL", "del", "KEY" },
  -- Guide 7.1.
  remove_container = { "docker", "rm", "-f", "CONTAINER" },
  -- Guide 7.1.
  restart_docker = { "systemctl", "restart", "docker" },
  -- Guide 7.2, in `plan_client` of the new package. It must write template.yaml.
  decrypt_template = { "./darwin-client", "decrypt", "--file=template.yaml.enc" },
  -- Guide 7.2, in `plan_client` of the new package. TEMPLATE is the old one.
  convert_template = { "./plan_client", "update", "template", "--src=TEMPLATE", "--new=template.yaml",
    "--pass_install_registry" },
  -- Guide 7.2.
  load_images = { "docker", "load", "-i", "FILE" },
  -- Guide 7.2, in tq_saas of the new package.
  add_port = { "sh", "fixsvc.sh" },
  -- Guide 7.2, in tq_saas of the new package.
  install_access_point = { "./darwin-client", "install", "--data.source=local", "--execute.type=k8s",
    "--template.file=TEMPLATE" },
  -- Guide 8.5, in `stop_scripts`.
  stop_all = { "bash", "all_stop.sh" },
  -- Guide 8.5. The step then waits for the unit.
  unit_stop = { "systemctl", "stop", "--no-block", "--", "UNIT" },
  -- Guide 8.5.
  unit_start = { "systemctl", "start", "--", "UNIT" },
}

-- What an upgrade adds to the data disk of each application server, and how full the disk may be then. Above that the
-- kubelet deletes the images that the installer has loaded. On the first one the package comes on top: its file, and
-- what is unpacked from it. tianqing.check counts with this size of the file, tianqing.upgrade with its own.
site.upgrade_size = "70GiB"
site.package_size = "20GiB"
site.most_used_percent = 80

-- How the installer's check of the platform ends a line about a component: a pattern with the component's name and one
-- of the words. The vendor's guide shows this output only in pictures. A person reads all that fits no pattern.
-- @type platform_check.good.* boolean
-- @type platform_check.bad.* boolean
-- @type platform_check.only_for_edr.* boolean
site.platform_check = {
  lines = { "^%s*([%w_-]+)%s*[:=]%s*(%a+)%s*$", "^%s*([%w_-]+)%s+check%s+(%a+)%s*$" },
  good = { ok = true, success = true, succeeded = true, pass = true, passed = true },
  bad = { fail = true, failed = true, error = true },
  -- Components that may fail where the EDR module is not used.
  only_for_edr = { es = true, flink = true, sabre = true },
}

-- Where the product's service page is, from the first application server. Its certificate is not checked.
site.web = "https://127.0.0.1/"

-- Deployments by what the procedures call them: { name, namespace }.
site.deployments = {
  cdn = { "darwin-cdn", "default" },
  edge = { "edge2", "default" },
  -- Before version 10.5.0.3000 sabre was in a namespace of its own, and its ports clash with those of the new one.
  old_sabre = { "sabre-server", "default-sabre-server" },
}
site.old_sabre_service = "sabre-server-service"
-- Workloads that the new version leaves out, or leaves at their old image: ["deployment/NAME in NAMESPACE"] = true. An
-- upgrade waits for all others.
-- @type left_behind.* boolean
site.left_behind = {}
-- Workloads that tianqing.start and the health check do not wait for, in the same form. Those that were down before
-- the stop need no entry.
-- @type may_be_down.* boolean
site.may_be_down = {}

-- The product's client of its etcd on the first application server, with the options that it needs there.
site.etcdctl = { "etcdctl" }
-- Procedures touch only keys that begin so: the same etcd may hold the cluster.
site.etcd_prefix = "da."
site.rate_limit = {
  enable = "da.skylar.rate_limit.enable",
  most = "da.skylar.rate_limit.max_request_per_unit",
  -- Behind the name of a project.
  most_of_project = ".rate_limit.max_request_per_unit",
}

-- systemd units in the order of their stop. The kubelet goes first: its next call would wake Docker through the socket.
-- A number at the end of a name is the port that the unit listens on: a start waits for it, if it was open before.
-- @type units.* string[]
site.units = {
  app = { "kubelet", "docker.socket", "docker" },
  db = { "mongodb27017", "redis16379", "redis16380", "postgres25432" },
  bigdata = {},
}
-- Ports of what the BM platform starts and stops on the servers of databases and big data: ZooKeeper, Elasticsearch,
-- Kafka, ClickHouse, Flink. Only those count that were open before a stop.
site.bm_ports = { 2181, 8081, 8123, 9000, 9092, 9200, 9300 }

-- Access points before version 10.3.0.3201: the pattern of their folder in the paths that their containers use, and
-- words in the names of their images.
site.access_point = { folder = "^(/.+/s/services)%f[/%z]", images = { "skylar", "darwin", "tianqing" } }

-- Timeouts.
site.times = {
  -- Clocks may differ by that.
  clocks = "2s",
  platform_check = "10m",
  -- One part of a package, of 2 GiB. Unpacking all of it.
  upload = "1h",
  unpack = "1h",
  -- The installer takes about an hour, and is never ended. After this time a run warns, and a resume stops waiting.
  install = "3h",
  -- Between two looks at what the installer has done.
  look = "1m",
  rollout = "30m",
  -- Databases write out their memory before they end. What takes longer is not killed: the procedure stops there.
  stop = "5m",
  -- A script that stops all services of a machine.
  stop_script = "30m",
  start = "10m",
  -- After a start of the whole cluster: until it has noticed which nodes and pods are gone.
  settle = "2m",
}
-- A package is uploaded in parts of this size.
site.part_size = "2GiB"

return site
