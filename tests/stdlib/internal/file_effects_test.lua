-- The table of effects on files agrees with the declarations of the bindings, and commands are read as a shell would.
local t = require "testing"

local MODULES = { ["local"] = "local", Host = "ssh", Container = "docker", Pod = "k8s", Object = "k8s", Client = "zk" }
--- What the parameter at each position of a row may be called.
local PARAMETERS = { path = { path = true, new_path = true }, source = { path = true, local_path = true },
  content = { content = true, data = true }, options = { options = true } }

require "support.with_natives"(function(native, case)
  local declared_in = native.internal("test/seam/declared")

  case("each row names functions that exist, and the right arguments of them", function()
    for _, effect in ipairs(native.file_effects()) do
      for _, name in ipairs(effect.functions) do
        local owner = name:match("^%a+")
        local params = assert(declared_in(MODULES[owner])[name], name .. " is not declared").params
        for field, names in pairs(PARAMETERS) do
          local position = (field ~= "options" or owner == "Host") and effect[field]
          if position then t.truthy(names[params[position].name], name .. " " .. field) end
        end
      end
    end
  end)

  case("each change of a path on a machine or in a container has a row", function()
    local file_effects = native.internal("file_effects")
    for _, owner in ipairs { "local", "Host", "Container" } do
      for name, info in pairs(declared_in(MODULES[owner])) do
        if name:match("^%a+") == owner and info.effect ~= "observe" and not info.hidden then
          for _, param in ipairs(info.params) do
            if param.name == "path" then t.truthy(file_effects.of(name).action, name) end
          end
        end
      end
    end
  end)

  case("a script's writes are found behind escapes, continued lines and stray quotes", function()
    local command_paths = native.internal("journal/command_paths")
    for script, expected in pairs {
      ['echo "a \\" b" >/x'] = { path = "/x" },
      ["rm -f \\\n  /x"] = { path = "/x", deletes = true },
      ["# it's old\nsudo unlink /x"] = { path = "/x", deletes = true },
      ['cat 2>&1 >"$1"'] = { path = "/first", content = "input" },
    } do
      t.equal({ script, command_paths.of({ "sh", "-c", script, "sh", "/first" }, "input").writes },
        { script, { expected } })
    end
  end)
end)
