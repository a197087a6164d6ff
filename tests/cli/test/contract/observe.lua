-- What the procedures of this folder share. place.lua returns the function that connects, and an empty directory.
local observe = {}

function observe.procedure(run)
  return require("ops.procedure").define { summary = "Print what the servers answer",
    uses = { ["local"] = "destroy", ssh = "destroy", docker = "destroy", mysql = "destroy", zk = "destroy",
      k8s = "destroy" },
    run = function(ctx)
      local place = require("place").connect()
      return run(ctx, place, function(name, ...)
        if type(place) == "table" then return place[name](...) end
        return place[name](place, ...)
      end, require("place").directory)
    end }
end

--- Prints the result of a function, or the code of its error.
function observe.show(label, fn, ...)
  local ok, result = pcall(fn, ...)
  print(label, ok and require("data").to_json({ result }, { bytes = "raw" }):gsub("[\128-\255]", string.byte)
    or result.code or result)
end

--- Sizes of directories, times and ids differ between machines.
function observe.entries(list)
  local seen = {}
  for i, info in ipairs(list) do
    seen[i] = table.concat({ info.name, info.type, info.mode, info.type == "file" and info.size or info.target }, " ")
  end
  return seen
end

return observe
