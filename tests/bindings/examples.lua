-- Runs the examples of a binding as docs/reference shows them, in the order of stdlib/internal/help/examples/NAME.txt.
local machine = require "local"
local t = require "testing"

--- `options.connect`: module name -> the function that replaces its `connect`, so that examples reach only the lab.
--- `options.replace`: text in the examples -> its replacement. `options.after`: function name -> a check of what its
--- example has printed or done: the expected output, or a function that gets the output.
return function(name, options)
  local page = machine.read_file(t.path("../docs/reference/" .. name .. ".md"))
  local function require_for_lab(module)
    return setmetatable({ connect = (options.connect or {})[module] }, { __index = require(module) })
  end
  local checks = options.after
  for fn in machine.read_file(t.path("../stdlib/internal/help/examples/" .. name .. ".txt")):gmatch("\n## ([^,\n]+)") do
    local code = page:match("\n### `" .. fn .. "`\n(.-)\n##"):match("```lua\n.*```lua\n(.-)```")
    for old, new in pairs(options.replace or {}) do code = code:gsub(old:gsub("%p", "%%%0"), { [old] = new }) end
    local lines = {}
    local function capture(...)
      local values = {}
      for i = 1, select("#", ...) do values[i] = tostring((select(i, ...))) end
      lines[#lines + 1] = table.concat(values, " ")
    end
    local globals = setmetatable({ require = require_for_lab, print = capture }, { __index = _G })
    assert(load(code, "=the example of " .. fn, "t", globals))()
    local check, output = checks[fn], table.concat(lines, "\n")
    if type(check) == "function" then
      check(output)
    elseif check then
      t.equal({ fn, output }, { fn, check })
    end
    checks[fn] = nil
  end
  t.equal(next(checks), nil)
end
