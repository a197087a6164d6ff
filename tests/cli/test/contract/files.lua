local observe = require "observe"
local show = observe.show

return observe.procedure(function(ctx, place, call, directory)
  local at, delete = directory .. "/files", getmetatable(place) == "Container" and "delete_path" or "delete"
  ctx:step("files", { repeatable = true, run = function()
    show("no parent", call, "mkdir", at .. "/a/b")
    call("mkdir", at .. "/a/b", { parents = true })
    show("write", call, "write_file", at .. "/a/bytes", "\0\255\r\n", { mode = "0640" })
    show("read", call, "read_file", at .. "/a/../a//bytes")
    show("edit", function() return call("edit", at .. "/a/bytes", function(text) return text .. "x" end).changed end)
    show("mode after it", function() return call("stat", at .. "/a/bytes").mode end)
    show("checksum", call, "checksum", at .. "/a/bytes", { algorithm = "md5" })
    call("write_file", at .. "/x1.log", "")
    call("chmod", at .. "/x1.log", "600")
    show("list", observe.entries, call("list", at, { recursive = true }))
    show("match", observe.entries, call("list", at, { match = "x[0-9].*" }))
    for _, name in ipairs { "read_file", "stat", "exists", "list", "checksum", delete } do
      show(name .. " of nothing", call, name, at .. "/nothing")
    end
    show("write below nothing", call, "write_file", at .. "/nothing/x", "")
    show("read a directory", call, "read_file", at)
    show("write a directory", call, "write_file", at, "")
    show("list a file", call, "list", at .. "/x1.log")
    show("mkdir on a file", call, "mkdir", at .. "/x1.log")
    show("parents below a file", pcall, call, "write_file", at .. "/x1.log/a/b", "", { parents = true })
    show("no path", call, "exists", "")
    show("no mode", call, "chmod", at .. "/x1.log", "u+x")
    show("too large", call, "read_file", at .. "/a/bytes", { max_size = 2 })
    show("not empty", call, delete, at)
    call(delete, at, { recursive = true })
    show("deleted", call, "exists", at)
  end })
end)
