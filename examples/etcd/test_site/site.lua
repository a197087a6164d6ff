-- The site of upgrade_test.lua.
return {
  settings = { etcd = { archives = "archives" } },
  hooks = { ["etcd.backup"] = function() end },
}
