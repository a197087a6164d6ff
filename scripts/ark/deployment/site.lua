-- Settings for the deployment of Ark.
-- Change them under `settings.ark.deployment` in /etc/opshost/scripts/site.lua (`opshost help overrides`).
local site = {}

-- Where ark.properties may be below the folder of Ark.
site.properties_files = { "ark.properties", "bin/ark.properties", "conf/ark.properties" }

-- Parameters of ark.properties, with the names that the deployment guide prints. It prints only three keys; a parameter
-- with `like` is found by these Lua patterns, which are compared with the keys in lower case, without "_", "-" and ".".
-- Where that finds a wrong key or none, replace `like` by `key`.
--   mode       only for "physical" or "virtual" machines
--   kind       form of the value: see ark.lib.deployment.parameters
--   optional   true: it may be missing
--   secret     true: its value is not shown
site.parameters = {
  { name = "version", key = "aliware_version", kind = "version" },
  { name = "mode", like = { "^mode$", "^deploymode$", "^runmode$", "^deploytype$" }, kind = "text" },
  { name = "VLAN id", key = "vlan_id", kind = "vlan", mode = "physical" },
  { name = "image registry", key = "registry_dir", kind = "folder" },
  { name = "outside access", like = { "internet", "^online$", "outside", "^publicnetwork" }, kind = "yes_or_no" },
  { name = "client", like = { "client" }, kind = "address" },
  { name = "NTP server", like = { "ntp" }, kind = "host" },
  { name = "gateway", like = { "gateway", "^gw$" }, kind = "address", mode = "physical" },
  { name = "subnet", like = { "subnet" }, kind = "subnet" },
  { name = "first address", like = { "startip", "ipstart", "firstip" }, kind = "last_number" },
  { name = "last address", like = { "endip", "ipend", "lastip" }, kind = "last_number" },
  { name = "region", like = { "region" }, kind = "text" },
  { name = "labels", like = { "label", "^tags$" }, kind = "labels", optional = true },
  { name = "Docker folder", like = { "^docker.*dir", "^docker.*path", "^docker.*root" }, kind = "folder" },
  { name = "metadata in a container", like = { "^use.*metadb", "metadb.*container", "container.*metadb" },
    kind = "yes_or_no" },
  { name = "metadata address", like = { "metadb.*ip$", "metadb.*host$" }, kind = "host", optional = true },
  { name = "metadata port", like = { "metadb.*port$" }, kind = "port", optional = true },
  { name = "metadata user", like = { "metadb.*user" }, kind = "text", optional = true },
  { name = "metadata password", like = { "metadb.*pass", "metadb.*pwd" }, kind = "text", optional = true,
    secret = true },
  { name = "hosts", like = { "^hosts?$", "^hostips?$", "^hostlist$", "^machineips?$", "^physical.*ips?$", "^ips$",
    "^iplist$" }, kind = "addresses", mode = "physical" },
  { name = "user", like = { "^user$", "^username$", "^hostuser", "^machineuser", "^sshuser" }, kind = "text" },
  { name = "password", like = { "^passw", "^pwd$", "^host.*pass", "^machine.*pass", "^ssh.*pass" }, kind = "text",
    secret = true },
}

-- Lua patterns for further names of keys that have secrets, besides those that opshost knows, compared in the same way.
-- `like` finds such keys only for a parameter with `secret`.
-- @type secret_keys.# string
site.secret_keys = {}

-- Groups of the inventory. Without the first one all hosts that are in none of them, and those for ARMS, get the
-- platform.
--   hosts       the hosts that get the platform
--   arms        hosts with large disks, for ARMS alone
--   database    the customer's MySQL for the metadata; its login is in the variables mysql_user and mysql_password
--   drds_test   machines for the test of DRDS
--   edas_test   machines for the test of EDAS
site.groups = { hosts = "ark_hosts", arms = "ark_arms", database = "ark_metadb", drds_test = "ark_drds_test",
  edas_test = "ark_edas_test" }

-- Sizes of disks in bytes.
--   raw      4 x 600 GB
--   usable   what they have as a RAID10
--   arms     the largest disk of a host for ARMS
site.sizes = { raw = 2.38e12, usable = 1.19e12, arms = 1.99e12 }

-- The machines that the guide recommends, with memory and disk in GiB; and its versions.
site.hardware = {
  physical = { cores = 56, memory = 192 }, arms = { cores = 56, memory = 384 },
  virtual = { cores = 8, memory = 32, disk = 300 }, kernel = "3.10", docker = "1.11.1", openvswitch = "2.3.2",
}

-- Most addresses of a VLAN that are looked at.
site.most_addresses = 1024

-- The file that has the kernel load the module for the containers' network at boot.
site.modules_at_boot = "/etc/modules-load.d/ark.conf"

-- Timeouts, and how far a clock may be off.
--   host       all questions to one host
--   unpack     to list or unpack a package of images
--   registry   until the registry has what was unpacked
--   image      to fetch or load one image
--   swarm      until Swarm has all hosts
--   schemas    until the customer's database has its tables
--   acceptance until a new site is well
site.times = { host = "3m", clock = "1s", unpack = "1h", registry = "10s", image = "30m", swarm = "2m",
  schemas = "1m", acceptance = "5m" }

-- Installation --------------------------------------------------------------------------------------------------------

-- Folder of the tasks below the folder of Ark on the client host. Panama's archives are there (task_7.tgz, with one run
-- script for each container), and the run scripts of an installed site (task_7/HOST/NAME.sh).
site.tasks = "tasks"
-- The vendor's installer, below the same folder.
site.installer = "bin/setup.sh"

-- Commands on the hosts. Words in capitals are placeholders. See also `base_containers`, `network_command` and
-- `network_test`, and `commands` of ark.site.
site.commands = {
  -- Guide 3.2.
  set_kernel_parameter = { "sysctl", "-w", "KEY=VALUE" },
  -- Guide 3.2.
  stop_firewall = { "systemctl", "stop", "UNIT" },
  -- Guide 3.2.
  disable_firewall = { "systemctl", "disable", "UNIT" },
  -- Guide 3.2.
  selinux_permissive = { "setenforce", "0" },
  -- Guide 6: what the operator is asked to run. INSTALLER is the setting `installer`.
  install = { "sh", "INSTALLER" },
  -- Guide 6, in opshost's own installation.
  pull_image = { "docker", "pull", "IMAGE" },
  -- Guide 6, in opshost's own installation.
  load_image = { "docker", "load", "-i", "FILE" },
}

-- Services that set the clock, the first that a host has: their unit and the file that names their servers.
site.time_services = {
  { unit = "chronyd", file = "/etc/chrony.conf" },
  { unit = "chrony", file = "/etc/chrony/chrony.conf" },
  { unit = "ntpd", file = "/etc/ntp.conf" },
  { unit = "ntp", file = "/etc/ntp.conf" },
}

-- The file that tells containers about their host: its run scripts mount it.
site.host_info = { path = "/etc/hostinfo", text = "ip=ADDRESS\nhostname=HOST\n" }

-- Settings of Docker on all hosts. Swarm reaches the engines at `port`, with certificates in `certificates`; the client
-- host signs them, and keeps their authority in `authority`.
site.engine = {
  settings = "/etc/docker/daemon.json",
  unit_settings = "/etc/systemd/system/docker.service.d/ark.conf",
  port = 2376,
  certificates = "/etc/docker/tls",
  authority = "/etc/docker/ark-authority",
  group = "docker",
}

-- The containers of the base, in the order in which they start. The guide does not print how its installer starts them:
-- compare the options with those of your package.
--   image   text that only the name of this image has in the packages, or a complete name with its registry
--   on      "client": only on the client host; "managers": on as many hosts as there are Swarm managers
--   mode    only on "physical" or "virtual" machines
--   saved   file beside the packages in which `docker save` has put the image: there is no registry yet to fetch it
--           from
--   run     options of `docker run`, the image and its arguments. Replaced are IMAGE, HOST, ADDRESS (of the host),
--           REGISTRY (folder of the image registry), and MANAGERS and ZOOKEEPERS: the addresses of the hosts with Swarm
--           managers, ZOOKEEPERS with their ports
site.base_containers = {
  { name = "registry", image = "registry:2", saved = "registry.tar", on = "client",
    run = "--net=host -e REGISTRY_HTTP_ADDR=:80 -v REGISTRY:/var/lib/registry IMAGE" },
  { name = "ovs", image = "openvswitch", mode = "physical", run = "--net=host IMAGE" },
  { name = "vlan", image = "networkplugin", mode = "physical", run = "--net=host IMAGE" },
  { name = "swarm-zookeeper", image = "zookeeper", on = "managers",
    run = "--net=host -v /var/docker/volumes/swarm-zookeeper:/alidata/zookeeper -e zookeeper.port=2181 "
      .. "-e zk_ips=MANAGERS -e RequestedIP=ADDRESS IMAGE" },
  { name = "swarm-agent", image = "base/swarm", run = "--net=host IMAGE join --advertise=ADDRESS:2376 "
    .. "zk://ZOOKEEPERS/swarm" },
  { name = "swarm-manager", image = "base/swarm", on = "managers",
    run = "--net=host -v /etc/docker/tls:/etc/docker/tls:ro IMAGE manage -H :4000 --replication "
      .. "--advertise=ADDRESS:4000 --tlsverify --tlscacert=/etc/docker/tls/ca.pem --tlscert=/etc/docker/tls/client.pem "
      .. "--tlskey=/etc/docker/tls/client-key.pem zk://ZOOKEEPERS/swarm" },
}

-- The command that makes the containers' network on a host. Replaced are NETWORK (its name), SUBNET, GATEWAY, VLAN (its
-- number) and INTERFACE (the host's network card).
site.network_command = "docker network create -d macvlan --subnet=SUBNET --gateway=GATEWAY "
  .. "-o parent=INTERFACE.VLAN NETWORK"
site.network_name = "vlanVLAN"
-- The test of that network where no container runs yet: it ends with exit code 0 if the gateway answers. Replaced are
-- NETWORK, GATEWAY, ADDRESS (a free one), and IMAGE, that of the first container of the base.
site.network_test = "docker run --rm --net=NETWORK --ip=ADDRESS --entrypoint=ping IMAGE -n -c 3 -W 2 GATEWAY"

-- The parts of the middleware, one after the other: the next one begins when all probes of one succeed. The last one
-- has all that is in no other.
--   class, components   its containers
--   before, since       only for these versions of Aliware
site.middleware_parts = {
  { name = "metadata databases", class = "database" },
  { name = "HAProxy", components = { "haproxy" }, before = "3.1" },
  { name = "DNCS and DNS", components = { "middleware-dncs", "dns", "registrator" }, since = "3.1" },
  { name = "coordination", components = { "zk", "middleware-mq-deploy-namesrv" } },
  { name = "middleware" },
}

-- The account with which the sides of a control database replicate. The installation gives it a random password.
site.replication_account = "ark_replication"

return site
