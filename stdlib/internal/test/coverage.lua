-- Line coverage of the scripts that the tests have loaded, as LCOV.
local native = ...

local disk = native.internal("test/disk")
local values = native.internal("test/values")

local util = native.open_jit_util()

local coverage = {}

--- path -> line -> count. A built-in script has a relative path.
local counts = {}

---@param by_chunk table<string, integer[]>
---@param folder string in which the process ran
function coverage.add(by_chunk, folder)
  for chunk, lines in pairs(by_chunk) do
    local path = disk.resolve(folder, chunk:sub(2))
    if not counts[path] and not disk.real["local.exists"](path) then path = chunk:sub(2) end
    counts[path] = counts[path] or {}
    for line, count in ipairs(lines) do counts[path][line] = (counts[path][line] or 0) + count end
  end
end

---@param fn any a function or a prototype
---@param lines table<integer, true>
---@return table<integer, true>
local function lines_with_code(fn, lines)
  local info = util.funcinfo(fn)
  for position = 1, info.bytecodes - 1 do lines[util.funcinfo(fn, position).currentline] = true end
  for i = 1, info.gcconsts do
    local constant = util.funck(fn, -i)
    if type(constant) == "proto" then lines_with_code(constant, lines) end
  end
  return lines
end

---@param path string
---@return string?
local function source_of(path)
  if path:find("^/") then return (native.read_script(path)) end
  local name = path:match("^scripts/(.*)%.lua$")
  return name and (select(2, native.find_built_in((name:gsub("/init$", ""):gsub("/", ".")))))
end

--- The compiler puts jumps and returns that may never run on lines such as `end`, so those do not count.
---@param source string
---@return integer[]
local function counted_lines(source)
  local with_code, lines, number = lines_with_code(assert(native.load(source, "=coverage")), {}), {}, 0
  for text in (source .. "\n"):gmatch("([^\n]*)\n") do
    number = number + 1
    local words = text:gsub("%-%-.*", ""):gsub("[%w_]+", { ["end"] = "", ["else"] = "" })
    if with_code[number] and words:find("[^%s)},]") then lines[#lines + 1] = number end
  end
  return lines
end

--- Returns the LCOV text, and a line for each file that is not built in.
---@return string
---@return string[]
function coverage.report()
  local lcov, summary = {}, {}
  for _, path in ipairs(values.sorted_keys(counts)) do
    local source = not path:find("_test%.lua$") and source_of(path)
    if source then
      local lines, missed = counted_lines(source), {}
      lcov[#lcov + 1] = "SF:" .. disk.relative(path) .. "\n"
      for _, line in ipairs(lines) do
        -- LuaJIT reports a line again after each call in it, so its counts only tell whether it has run.
        local count = math.min(counts[path][line] or 0, 1)
        lcov[#lcov + 1] = ("DA:%d,%d\n"):format(line, count)
        if count == 0 then missed[#missed + 1] = line end
      end
      lcov[#lcov + 1] = ("LF:%d\nLH:%d\nend_of_record\n"):format(#lines, #lines - #missed)
      summary[#summary + 1] = path:find("^/") and ("%s: %d of %d lines%s"):format(disk.relative(path), #lines - #missed,
        #lines, missed[1] and "; not run: " .. table.concat(missed, ", ") or "") or nil
    end
  end
  return table.concat(lcov), summary
end

return coverage
