local observe = require "observe"
local show = observe.show

return observe.procedure(function(ctx, place, call, at)
  local on = require("ops.ensure").on(ctx, place)
  local function list() return observe.entries(call("list", at, { recursive = true })) end
  show("before", list)
  for i, step in ipairs {
    { "directory", at .. "/a/b", { mode = "0750" } }, { "directory", at .. "/a/b", {} },
    { "file", at .. "/a/conf.ini", "[x]\n", { mode = "0640", validate = { "test", "-s", "%s" } } },
    { "link", at .. "/current", "a", {} }, { "setting", at .. "/current/conf.ini", "x.y", 1, {} },
    { "line", at .. "/a/conf.ini", "z = 2", {} }, { "block", at .. "/a/conf.ini", "w = 3", {} },
    { "copy", "observe.lua", at .. "/a/b/copy", { mode = "0600" } }, { "absent", at .. "/a/b", {} },
    { "absent", at .. "/a/b", { recursive = true } },
    { "archive", "release.tar", at .. "/releases/1", {} }, { "archive", "release.tar", at .. "/releases/1", {} },
    { "link", at .. "/current", "releases/1", {} },
    { "file", at .. "/a/conf.ini", "", { validate = { "test", "-s", "%s" } } }, { "file", at .. "/no/file", "", {} },
    { "link", at .. "/a", "b", {} }, { "file", at .. "/x", "", { owner = "no-such-user" } },
    { "directory", at .. "/team", { mode = "2775" } }, { "directory", at .. "/team/own", {} },
    { "file", at .. "/team/x", "", {} }, { "link", at .. "/team/x", "own", { replace = true } },
    { "tree", "release", at .. "/team/copy", {} }, { "tree", "release", at .. "/team/copy", { mode = "0600" } },
    { "tree", "release", at .. "/a", { delete = true, keep = { "conf.ini" } } }, { "tree", "release", at .. "/a", {} },
    { "tree", "release/bin", at .. "/a", { delete = true, keep = { "conf.ini" } } },
    { "absent", at .. "/releases/1/bin/shop", {} }, { "archive", "release.tar", at .. "/releases/1", {} },
  } do
    step[#step].name = step[1] .. " " .. i
    local changed, failure = ctx:try("try " .. i, function() return on[step[1]](on, unpack(step, 2)).changed end,
      { "ensure.*" })
    print(step[1], changed, failure and failure.code)
  end
  ctx:fact("after", function()
    show("after", list)
    show("content", call, "read_file", at .. "/a/conf.ini")
  end)
end)
