-- The resource tables of the deployment guide (3.1, 5), as printed. Numbers that a table leaves blank or that
-- contradict each other are marked where they stand; `sizing.lua` tells them.
local M = {}

-- In the order in which the guide combines them. TXC is the earlier name of GTS, and DBPaaS comes with DRDS.
M.products = { "EDAS", "MQ", "DRDS", "GTS", "CSB", "ARMS" }
M.other_names = { TXC = "GTS", DBPAAS = "DRDS" }

-- Classes of machines. `memory` and `disk` in GB; `disk` is what can be used of the disks in `disks`.
M.classes = {
  ["Q46.22"] = { cores = 56, memory = 192, disk = 1200, disks = "4 x 600 GB SAS, RAID10" },
  ["Q48"] = { cores = 56, memory = 384, disks = "3 x 480 GB SSD, 9 x 2 TB SATA; 10 Gbit/s network" },
  ["8c32g"] = { cores = 8, memory = 32, disk = 300, disks = "300 GB free in / or /data" },
  ["16c32g"] = { cores = 16, memory = 32, disk = 300, disks = "300 GB free in / or /data" },
  ["8c16g500G"] = { cores = 8, memory = 16, disk = 500, disks = "500 GB" },
  ["2c4g100G"] = { cores = 2, memory = 4, disk = 100, disks = "100 GB" },
  ["2c4g80G"] = { cores = 2, memory = 4, disk = 80, disks = "80 GB" },
}

-- Editions on physical machines.
M.trial = { class = "Q46.22", machines = 5, without = "ARMS" }
M.standard = { machines = 16 }

-- Tables 3-1 (physical) and 3-3 (virtual): machines for one product.
--   service   machines of its own: {class, count, purpose}
--   control   machines that all products share
--   tests     machines for its test: {class, count}; nil: the customer's own application
--   total     the printed sum, as text
M.single = {
  physical = {
    -- The table leaves `control` of EDAS and CSB blank; 4 agrees with all combinations.
    EDAS = { service = {}, control = 4, tests = { "2c4g80G", 5 }, total = "4/5" },
    CSB = { service = {}, control = 4, tests = { "2c4g80G", 1 }, total = "4/5" },
    ARMS = { service = { { "Q48", 5, "HBase of ARMS" } }, control = 4, total = "4/5" },
    DRDS = { service = { { "Q46.22", 2, "drds-server" } }, control = 5, tests = { "2c4g80G", 1 }, total = "7" },
    MQ = { service = { { "Q46.22", 4, "brokers of MQ" } }, control = 4, tests = { "2c4g80G", 1 }, total = "8" },
    GTS = { service = {}, control = 4 },
  },
  virtual = {
    EDAS = { service = {}, control = 9, tests = { "2c4g80G", 5 } },
    CSB = { service = {}, control = 3, tests = { "2c4g80G", 1 } },
    ARMS = { service = { { "8c32g", 4, "HBase of ARMS" } }, control = 3 },
    DRDS = {
      service = { { "16c32g", 6, "drds-server" }, { "8c32g", 2, "data replication" } }, control = 14,
      tests = { "2c4g80G", 1 },
    },
    MQ = { service = { { "8c32g", 4, "brokers of MQ" } }, control = 11, tests = { "2c4g80G", 1 } },
    GTS = { service = { { "8c32g", 1, "txc-server" } }, control = 0 },
  },
}
-- This product is only deployed with others.
M.never_alone = "GTS"

-- Tables 3-2 (physical) and 3-4 (virtual): machines for combinations of products, and what runs on them.
local MQ, REPLICATION = "MQ: 2 brokers with a replica each", "2 for data replication"
M.combined = {
  physical = {
    { "EDAS+MQ", 8, { MQ } },
    { "EDAS+DRDS", 7, { "DRDS: 12 drds-server, " .. REPLICATION } },
    { "EDAS+MQ+DRDS", 11, { MQ, "DRDS: 12 drds-server, " .. REPLICATION } },
    { "EDAS+MQ+DRDS+GTS", 11, { MQ, "DRDS: 6 drds-server, 4 for data replication" } },
    { "EDAS+MQ+DRDS+GTS+CSB", 11, { MQ, "DRDS: 12 drds-server, " .. REPLICATION, "CSB: 2 brokers" } },
    -- The printed name leaves open whether GTS is in it.
    { "EDAS+MQ+DRDS+CSB+ARMS", 11, { MQ, "DRDS: 12 drds-server, " .. REPLICATION, "CSB: 2 brokers" } },
    { "EDAS+MQ+DRDS+GTS+CSB+ARMS", 11, { MQ, "DRDS: 12 drds-server, " .. REPLICATION, "CSB: 2 brokers" } },
  },
  virtual = {
    { "EDAS+MQ", 24, { MQ } },
    { "EDAS+DRDS", 29, { "DRDS: 6 drds-server, 4 for data replication" } },
    { "EDAS+MQ+DRDS", 40, { MQ, "DRDS: 6 drds-server, " .. REPLICATION } },
    { "EDAS+MQ+DRDS+GTS", 43, { MQ, "DRDS: 6 drds-server, " .. REPLICATION } },
    { "EDAS+MQ+DRDS+GTS+CSB", 46, { MQ, "DRDS: 6 drds-server, " .. REPLICATION, "CSB: 2 brokers" } },
    { "EDAS+MQ+DRDS+GTS+CSB+ARMS", 49, { MQ, "DRDS: 12 drds-server, " .. REPLICATION, "CSB: 2 brokers" } },
  },
}
-- What the table of combinations prints beside its 11 machines where ARMS is in them.
M.printed_with_arms = { ["Q46.22"] = 9, Q48 = 5 }

-- Machines for the tests of a combination, business databases for DRDS in a PoC, and machines to verify any deployment.
M.combined_tests = { "2c4g80G", 3 }
M.business_databases = { "8c16g500G", 3 }
M.verification = { "2c4g100G", 5 }

-- Memory and disks that a product needs in virtual machines, all together, in GB.
M.virtual_totals = {
  EDAS = { memory = 396, disk = 2350 },
  DRDS = { memory = 270, disk = 2100 },
  MQ = { memory = 383, disk = 2100 },
}
-- The same for DBPaaS, which comes with DRDS; the guide does not say whether DRDS's own numbers have it in them.
M.dbpaas_totals = { single = { memory = 128, disk = 3600 }, tolerant = { memory = 216, disk = 6000 } }

-- Table 5-2: components of a task, for all products or for one.
M.parts = {
  { name = "middleware-dncs" }, { name = "TLog" }, { name = "miniDBPaaS-MetaDB" }, { name = "Butler" },
  { name = "DauthProduct" }, { name = "DBPaaS", product = "DRDS" },
}

return M
