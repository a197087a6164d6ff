return { settings = { mysql_ha = { lossless = true, service = "mysql", replication = { check_login = false } } } }
