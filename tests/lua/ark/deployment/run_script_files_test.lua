-- The run scripts on the client host: one for each container, in the folder of its host.
local fake = require "ark.fake_site"
local run_script_files = require "ark.deployment.run_script_files"
local t = require "testing"
local test = t.test

test("the script of a container that has moved is deleted at its former host", function()
  local files = { ["/task"] = {} }
  for _, name in ipairs { "h1/zk", "h2/zk", "h1/swarm-manager", "h2/swarm-manager", "h1/other" } do
    files["/task/" .. name .. ".sh"] = {}
  end
  local client = fake.machine { name = "h1", files = files, answers = { any = function()
    local lines = {}
    for path in pairs(files) do lines[#lines + 1] = path:match("^/task/(.*)") end
    return table.concat(lines, "\n")
  end } }
  local scripts = { { name = "zk", host = "h2", class = "middleware", text = "" },
    { name = "swarm-manager", host = "h1", class = "base", text = "" } }
  for _ = 1, 2 do
    run_script_files.keep(fake.ctx(), client, "/task", scripts)
    t.equal(client.did, { "ssh rm -f -- /task/h1/zk.sh" })
  end
end)
