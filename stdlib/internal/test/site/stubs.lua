-- The stubs of a test: which call each one is for, and how to write the one that is missing.
local native = ...

local codec = native.internal("test/seam/codec")
local values = native.internal("test/values")

---@class test.Stub
---@field name string of the handle or module
---@field method string
---@field arguments table with their number as `n`
---@field answer any
---@field at string where the test has made it
---@field once boolean?
---@field is_spent boolean?

local stubs = {}

local Marker = { __tostring = function(marker) return marker.text or ("t." .. marker.kind) end }

--- A wildcard or a special answer: t.any, t.like, t.after, t.hang, t.error.
---@param fields table with `kind`
---@return table
function stubs.marker(fields) return setmetatable(fields, Marker) end

---@param value any
---@return string?
function stubs.kind_of(value) return getmetatable(value) == Marker and value.kind or nil end

--- The arguments of a call as a stub sees them: a handle is its name, a secret and a shell line are their text.
---@param call test.Call
---@return table
function stubs.arguments(call)
  local arguments = codec.decode(call.args, function(form)
    if form["$handle"] == "ShellLine" then return form.name:sub(#"ops.shell " + 1) end
    return form.content or form.alias or form.name or form["$secret"] or form["$unknown"] and "<unknown>"
      or "<function>"
  end)
  return { n = #call.args, unpack(arguments, 1, #call.args) }
end

--- The call with its `group_args`.
---@param call test.Call
---@return test.Call
function stubs.as_named(call) return setmetatable({ args = call.group_args }, { __index = call }) end

---@param call test.Call
---@return string
function stubs.method(call) return call.call:match("[%w_]+$") end

--- A name is the whole printed name of a handle, its end after a " > ", or its alias.
---@param name any a string or t.any
---@param call test.Call
---@return boolean
function stubs.names(name, call)
  if type(name) ~= "string" then return stubs.kind_of(name) == "any" end
  return name == call.on or name == call.alias or call.on:sub(-#name - 3) == " > " .. name
end

--- Lists must be equal; of options, only those count that the stub names.
---@param wanted any
---@param given any
---@return boolean
local function fits(wanted, given)
  local kind = stubs.kind_of(wanted)
  if kind == "any" then return true end
  if kind == "like" then
    local is_words, words = pcall(table.concat, given, " ")
    local text = is_words and words or given
    return type(text) == "string" and text:find(wanted.pattern) ~= nil
  end
  if type(wanted) ~= "table" then return wanted == given end
  if getmetatable(wanted) == "Target" then return wanted.name == given end
  if type(given) ~= "table" or #wanted ~= #given then return false end
  for key, item in pairs(wanted) do
    if not fits(item, given[key]) then return false end
  end
  return true
end

---@param stub test.Stub
---@param given table
---@return boolean
local function takes(stub, given)
  for i = 1, stub.arguments.n do
    if not fits(stub.arguments[i], given[i]) then return false end
  end
  return true
end

--- The latest stub that matches.
---@param list test.Stub[]
---@param call test.Call
---@param before integer? only stubs before this position
---@return test.Stub?
---@return integer? position
function stubs.find(list, call, before)
  local method, given = stubs.method(call), nil
  for position = (before or #list + 1) - 1, 1, -1 do
    local stub = list[position]
    if stub.method == method and not stub.is_spent and stubs.names(stub.name, call) then
      given = given or stubs.arguments(call)
      if takes(stub, given) or call.group_args and takes(stub, stubs.arguments(stubs.as_named(call))) then
        return stub, position
      end
    end
  end
  return nil
end

local LONGEST = 160

---@param form any
---@return string?
local function as_wildcard(form)
  if type(form) == "string" and #form > LONGEST then
    return "t.like " .. values.literal("^" .. values.as_pattern(form:sub(1, 40)))
  end
  if type(form) ~= "table" then return nil end
  if form["$handle"] == "ShellLine" then return values.literal(form.name:sub(#"ops.shell " + 1)) end
  if form["$handle"] then return form.content and "t.any" or values.literal(form.alias or form.name) end
  return form["$nil"] and "nil" or (form["$secret"] or form["$function"] or form["$unknown"]) and "t.any" or nil
end

--- `"read", {"uptime"}`: the method and the arguments before the options.
---@param call test.Call
---@return string
function stubs.pattern_of(call)
  local words = { values.literal(stubs.method(call)) }
  for _, form in ipairs(call.args) do
    if type(form) == "table" and form[1] == nil and not as_wildcard(form) then break end
    words[#words + 1] = values.literal(form, as_wildcard)
  end
  return table.concat(words, ", ")
end

---@param form any
---@return string?
local function as_short_text(form)
  if type(form) == "string" and #form > LONGEST then return ("<%d bytes>"):format(#form) end
  if type(form) ~= "table" then return nil end
  return form["$secret"] and "***" or form["$unknown"] and "<unknown>" or form["$handle"] and "<" .. form.name .. ">"
    or form["$nil"] and "nil" or nil
end

--- `host web1: run {"webctl", "stop"}`
---@param call test.Call
---@return string
function stubs.text_of(call)
  local words = { (call.alias or call.on:match("^.* > (.*)$") or call.on) .. ":", stubs.method(call) }
  local argv = call.args[1]
  if type(argv) == "table" and argv[1] == "ops.ensure" then
    return ("%s ensure %s"):format(words[1],
      table.concat(argv, " ", 2, math.min(#argv, argv[2] == "packages" and #argv or 3)))
  end
  for _, form in ipairs(call.args) do
    if type(form) == "table" and form[1] == nil and not as_short_text(form) then break end
    words[#words + 1] = values.literal(form, as_short_text)
  end
  return table.concat(words, " ")
end

---@param stub test.Stub
---@return string
function stubs.describe(stub)
  local words = { values.literal(stub.method) }
  for i = 1, stub.arguments.n do
    words[i + 1] = values.literal(stub.arguments[i], function(value)
      return type(value) == "table" and getmetatable(value) and tostring(value)
    end)
  end
  return ("site:at(%s):on(%s, ...)"):format(values.literal(stub.name), table.concat(words, ", "))
end

--- The stub whose text has the most in common with the missing one.
---@param list test.Stub[]
---@param call test.Call
---@return test.Stub?
function stubs.nearest(list, call)
  local wanted, best, best_score = stubs.pattern_of(call), nil, 0
  for _, stub in ipairs(list) do
    local is_named, score = stubs.names(stub.name, call), 0
    for word in stubs.describe(stub):match(":on(.*)"):gmatch('%b""') do
      if wanted:find(word, 1, true) then score = score + 2 end
    end
    score = score + (is_named and score > 0 and 1 or 0)
    if score >= best_score and score > 0 then best, best_score = stub, score end
  end
  return best
end

return stubs
