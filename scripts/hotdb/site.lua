-- Settings of a HotDB site: paths, ports, services, times, and which settings belong to the site.
-- Change them under `settings.hotdb` in /etc/opshost/scripts/site.lua (`opshost help overrides`).
local site = {}

-- Folder of all programs, and the owner of their files.
site.root = "/usr/local/hotdb"
site.owner = { user = "hotdb", group = "hotdb" }

-- Groups and variables of the inventory:
--   group hotdb_nodes      compute nodes
--   group hotdb_platform   the host of the management platform
--   group hotdb_storage    hosts with the clients' data, a backup program and a listener
--   hotdb_address          address that the other nodes use for this one; default is that of the host
--   hotdb_manager_user, hotdb_manager_password   account for the manager port of a compute node
--   hotdb_config_user, hotdb_config_password     account for upgrades of the config database; default is the one that
--                                                the program itself uses
-- Passwords are references, such as env:NAME.
site.groups = { nodes = "hotdb_nodes", platform = "hotdb_platform", storage = "hotdb_storage" }

-- Programs of the product.
--   folder    below `site.root`; also the top folder of the package, whose file name begins with it
--   control   the script that takes "start" and "stop"
--   process   a word of the process's command line; default: its jar, a path in its folder, or its working folder
--   ports     where its configuration file sets each port; the defaults are in `site.ports`
--   start     how long a start may take: a name in `site.times`; `stop` likewise
-- The reason why a program did not start is only in the files of its folder `logs`.
-- @type programs.*.ports.* string[]
-- @type programs.*.start key of times
-- @type programs.*.stop key of times
site.programs = {
  node = {
    title = "compute node", folder = "hotdb-server", control = "bin/hotdb_server", process = "HotdbStartup",
    ports = {
      service = { "conf/server.xml", "serverPort" }, manager = { "conf/server.xml", "managerPort" },
      cluster = { "conf/server.xml", "clusterPort" },
    },
    start = "node_start", stop = "node_stop",
  },
  platform = {
    title = "management platform", folder = "hotdb-management", control = "bin/hotdb_management",
    ports = {
      platform = { "conf/application.properties", "server.port" },
      platform_backup = { "conf/application.properties", "server.backup.port" },
    },
    start = "platform_start", stop = "platform_stop",
  },
  backup_program = {
    title = "backup program", folder = "hotdb-backup", control = "bin/hotdb_backup",
    ports = {}, start = "node_stop", stop = "node_stop",
  },
  listener = {
    title = "listener", folder = "hotdb-listener", control = "bin/hotdb_listener",
    ports = { listener = { "conf/config.properties", "port" } }, start = "node_stop", stop = "node_stop",
  },
}

-- The vendor's commands, for runs and rollbacks. SCRIPT is the file name of the program's `control`. A start or stop
-- runs in that script's folder, as the program's user, and a start gets the variables and limits of the old process.
-- A command that begins with systemctl, service or sudo runs as root and gets none of them, so it must set the user:
-- node_start = { "systemctl", "start", "hotdb-server" }, node_stop = { "systemctl", "stop", "hotdb-server" }.
-- @type commands.dump.# string
-- @type commands.dump_options.# string
site.commands = {
  -- Handbook 2.2.1.
  node_stop = { "sh", "SCRIPT", "stop" },
  -- Handbook 2.2.5.
  node_start = { "sh", "SCRIPT", "start" },
  -- Handbook 1.1.
  platform_stop = { "sh", "SCRIPT", "stop" },
  -- Handbook 1.5.
  platform_start = { "sh", "SCRIPT", "start" },
  -- Handbook 3.
  backup_program_stop = { "sh", "SCRIPT", "stop" },
  -- Handbook 3. "-h HOST -p PORT" of the platform is appended, unless the command runs as root.
  backup_program_start = { "sh", "SCRIPT", "start" },
  -- Handbook 4.
  listener_stop = { "sh", "SCRIPT", "stop" },
  -- Handbook 4.
  listener_start = { "sh", "SCRIPT", "start" },
  -- Handbook 1.1 and 2.2.2: further options of mysqldump, such as "--skip-extended-insert". Options that would spoil
  -- the restore are refused.
  dump_options = {},
  -- Handbook 1.1.2: your own command in place of the built-in mysqldump, such as { "mysqldump", "--databases",
  -- "DATABASE" }. It runs as root, and must print the dump. HOST and PORT are those of the server in use.
  dump = {},
  -- Handbook 2.1.2, in the folder utils of the new package. JAVA is `java_8.JAVA_BIN`.
  fingerprint = { "JAVA", "-jar", "hotdb_license.jar", "-f" },
  -- Handbook 2.4.2, on the manager port.
  reload = "reload @@config",
  -- Not in the handbook: opens the service port if keepalived has not done so in the switch of 2.4.5.
  online = "online",
  -- Not in the handbook: the queries on the manager port. A replacement must return the same columns.
  show = {
    version = "show @@version", server = "show @@server", cluster = "show @@cluster", usbkey = "show @@usbkey",
    session = "show @@session", datasource = "show @@datasource", database = "show @@database",
    config_master_status = "show @@config_master_status",
  },
}

-- Entries of a node's old folder that are copied into the new one, with their links.
site.ndb_sql = "ndbsql*"
-- Files of the site that an upgrade copies into the new folder, with their owner and mode; links stay links. Paths are
-- relative to the program's folder, and may have * and ?: { "conf/*.jks", "lib/driver.jar", "logs" }. The plan lists
-- the files that are left behind.
-- @type keep.# string
site.keep = {}

-- Ports, unless the program's own configuration file sets others.
site.ports = {
  service = 3323,
  manager = 3325,
  cluster = 3326,
  platform = 3324,
  platform_backup = 3322,
  listener = 3330,
}

-- Programs that a backup task runs on a storage host, by the names that `ps` shows.
-- @type backup_commands.* boolean
site.backup_commands = {
  mysqldump = true, mysqlpump = true, mydumper = true, xtrabackup = true, innobackupex = true, mariabackup = true,
  ["mariadb-backup"] = true, ["mariadb-dump"] = true,
}

-- systemd unit that moves the virtual address between the nodes of a pair.
site.keepalived = "keepalived"
site.keepalived_conf = "/etc/keepalived/keepalived.conf"

-- What keepalived.conf has to say on each host of a pair, by the role of its node. `connect` and `notify` are the last
-- words of the commands. Everything else is equal on both hosts, but for the names of network interfaces.
-- @type keepalived_forms.*.notify.* string
site.keepalived_forms = {
  master = {
    priority = 100, nopreempt = true, connect = "connect_master",
    notify = { primary = "master_notify_master", backup = "master_notify_backup", fault = "master_notify_backup" },
  },
  backup = {
    priority = 95, nopreempt = false, connect = "connect_backup",
    notify = { primary = "backup_notify_master", backup = "backup_notify_backup", fault = "backup_notify_backup" },
  },
}
-- The check scripts of both hosts, by the last word of their command.
-- @type keepalived_scripts.*.* number
site.keepalived_scripts = {
  process = { interval = 5, fall = 2, rise = 1, weight = -10 },
  connect = { interval = 5, fall = 3, rise = 1, timeout = 5, weight = -10 },
}

-- Java for versions from 2.5.6 on: the values of these variables in the start scripts.
-- @type java_8.* string
site.java_8 = { JAVA_BIN = "/usr/local/jdk8/jdk8u252-b09/bin/java", JAVA_VERSION = "1.8.0_252" }

-- Variables of the start scripts that belong to the program's version.
local VERSION_VARIABLES = {
  "HOTDB_CLASSPATH", "DRIVER_DIR", "DRIVER_PACKAGE", "PID_DIR", "PID_FILE", "HOTDB_LOGS", "HOTDB_CONSOLE_LOG",
}
-- Variables of the start scripts of backup program and listener that a site tunes. Their Java depends on no version.
local TUNED_VARIABLES = { "JAVA_OPTS", "JAVA_BIN", "JAVA_VERSION" }

-- Files with settings that an upgrade carries over, by program.
--   format        "xml", "properties" or "shell"
--   site_keys     settings of the site: its value always stays. true: all, as if they were tuned_keys
--   tuned_keys    settings that a site tunes: its value stays if it is not the old default, else the new default counts
--   version_keys  settings of the program's version: the site's value is never carried over
--   named         XML: the path of elements whose attribute `name` is the key
--   root          XML: attributes of the root element that are settings
-- @type settings.*.#.format "xml"|"properties"|"shell"
-- @type settings.*.#.site_keys string[]|boolean
site.settings = {
  node = {
    {
      file = "conf/server.xml", format = "xml", named = "system/property",
      site_keys = {
        "url", "username", "password", "bakUrl", "bakUsername", "bakPassword", "configMGR", "bak1Url", "bak1Username",
        "bak1Password", "haMode", "serverId", "clusterName", "clusterSize", "clusterNetwork", "clusterHost",
        "clusterPort", "haState", "haNodeHost", "VIP", "serverPort", "managerPort",
        "idcId", "idcNodeHost", "drUrl", "drUsername", "drPassword", "drBakUrl", "drBakUsername", "drBakPassword",
      },
      tuned_keys = { "processors" },
    },
    { file = "bin/hotdb_server", format = "shell", tuned_keys = { "JAVA_OPTS" }, version_keys = VERSION_VARIABLES },
    {
      file = "conf/log4j2.xml", format = "xml", site_keys = true,
      root = { "status", "monitorInterval", "name", "packages", "dest", "shutdownHook", "shutdownTimeout", "strict",
        "verbose" },
    },
  },
  platform = {
    {
      file = "conf/application.properties", format = "properties",
      site_keys = {
        "server.port", "server.backup.port", "spring.datasource.url", "spring.datasource.username",
        "spring.datasource.password",
      },
      version_keys = { "spring.datasource.driver-class-name" },
    },
    { file = "bin/hotdb_management", format = "shell", tuned_keys = { "JAVA_OPTS" }, version_keys = VERSION_VARIABLES },
  },
  backup_program = {
    { file = "bin/hotdb_backup", format = "shell", tuned_keys = TUNED_VARIABLES, version_keys = VERSION_VARIABLES },
  },
  listener = {
    { file = "conf/config.properties", format = "properties", site_keys = { "host", "port" } },
    { file = "bin/hotdb_listener", format = "shell", tuned_keys = TUNED_VARIABLES, version_keys = VERSION_VARIABLES },
  },
}
-- Lua patterns for further names of settings whose values are shown as "***", besides those that opshost knows as
-- secrets. They are compared with names in lower case.
-- @type secret_names.# string
site.secret_names = {}

-- Replication filters that are intended, as hotdb.facts prints them: "Replicate_Ignore_Table = hotdb_config.log". With
-- any other filter that affects the config database, its servers are not in sync.
-- @type replication_filters.# string
site.replication_filters = {}

-- Where packages and dumps of the config databases are kept on the hosts. The login has to be able to write there.
site.work_folder = "/var/tmp/hotdb-upgrade"

-- The folder with mysqldump and mysql on the hosts, such as "/usr/local/mysql/bin", if the login's PATH lacks it.
site.mysql_bin = ""

-- The licence that a node of version 2.5.6 or later has until the vendor's own is installed.
site.trial_licence = { nodes = 16, databases = 2, days = 90 }

-- Timeouts.
site.times = {
  -- One answer of a manager port. "reload @@config" checks all tables first.
  manager = "10s",
  reload = "2m",
  -- One answer of the platform's page.
  page = "10s",
  -- Until both config databases have the same.
  config_db_level = "5m",
  -- How long one may be behind the other before nothing is started.
  lag = "10s",
  -- A node may wait 300 s for its storage.
  node_start = "10m",
  node_stop = "2m",
  -- The platform changes its own database while it starts.
  platform_start = "30m",
  platform_stop = "2m",
  -- Until the other node of a pair has the virtual address and serves.
  switch = "60s",
  -- How long it may have the address without serving, before it is sent "online".
  online = "10s",
  -- Until it serves after "online": a node may wait 300 s for its storage.
  storage = "6m",
  -- Until the members of a cluster know each other and have a primary.
  election = "90s",
  -- Until the sessions of a node end that gets no new ones; then a person decides.
  drained = "10s",
  -- Until the nodes are connected with a restarted listener again.
  listener_connected = "2m",
}

return site
