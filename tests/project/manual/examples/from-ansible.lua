-- The example of docs/guides/from-ansible.md.
local page, t = require "page", require "ops.test"

t.test("the playbook restarts nginx only after a change", function(site)
  local host = site:host "web1"
  host.files["/etc/nginx/nginx.conf"] = "worker_processes auto;\n"
  host.services.nginx = "running"
  for _ = 1, 2 do site:run({ page.example "worker_processes", hosts = "web1" }, page.INVENTORY) end
  t.equal({ host.files["/etc/nginx/nginx.conf"], host.restarts.nginx }, { "worker_processes 8;\n", 1 })
end)
