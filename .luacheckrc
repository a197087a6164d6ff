-- luacheck's settings. What a script sees of Lua is generated (the std "opshost"); all else comes through require.
local generated = loadfile("build/types/.luacheckrc") or error("build/types is missing: make lint writes it", 0)
setfenv(generated, getfenv(1))()

max_line_length = 120
codes = true
exclude_files = { "build" }
ignore = {
  "212/self",  -- a method that does not need its object is still a method
  "212/_.*",
}

-- The Lua half of the host runs before the sandbox is closed.
files["stdlib/internal"] = { std = "luajit" }
files["tools/declarations"] = { std = "luajit" }
files["tools/embed"] = { std = "luajit" }
files["bindings/*/lua"] = { std = "luajit" }
files["bindings/*/lua/init.lua"] = { std = "opshost" }
