-- Copies into directories, the lines of a file, and headers, in a mocked run.
local t = require "ops.test"
local write = require("procedures").write

t.test("put and get into a directory of the model", function(site)
  site:host("local").files["/work/shop.conf"] = "port = 1\n"
  site:host("local").files["/back/other"] = ""
  site:host("web1").files["/etc/shop/other"] = ""
  local script = write [[
    ctx:step("copy", { run = function() host:put("/work/shop.conf", "/etc/shop") end })
    host:get("/etc/shop/shop.conf", "/back")]]
  site:run(script)
  t.equal(site:host("web1").files["/etc/shop/shop.conf"], "port = 1\n")
  t.equal(site:host("local").files["/back/shop.conf"], "port = 1\n")
end)

t.test("a stub of put needs no answer about its target", function(site)
  site:at("host web1"):on("put", "a.tar", "/tmp/b.tar", { size = 1 })
  site:run(write 'ctx:step("copy", { run = function() host:put("a.tar", "/tmp/b.tar") end })')
end)

t.test("local.lines reads the model or a stub", function(site)
  site:host("local").files["/var/log/a.log"] = "one\n\nthree\n"
  site:at("local"):on("lines", "b.log", { "", "five" })
  local result = site:run(write [[
    local seen = {}
    for _, path in ipairs { "/var/log/a.log", "b.log" } do
      for line in require("local").lines(path) do seen[#seen + 1] = line end
    end
    return seen]])
  t.equal(result.value, { "one", "", "three", "", "five" })
end)

t.test("the headers of a stub have any letter case", function(site)
  site:at("http"):on("get", t.any, { status = 200, headers = { ETag = "1" } })
  t.equal(site:run(write 'return require("http").get("http://web1/").headers.etag').value, "1")
end)
