-- A mocked run's connection to its test, and the values in the test's replies.
local native = ...

local codec = native.internal("test/seam/codec")
local describe = native.internal("test/seam/describe")
local script_line = native.internal("test/position")

---@class test.Link
---@field socket integer
---@field began number native.now() at the test's time 0
---@field setup table the test's first reply
local link = {}

---@param kind string
---@param message table
---@return table reply
function link.ask(kind, message)
  message.kind, message.now, message.journal = kind, native.now() - link.began, native.journal_length()
  return codec.read(native.ask_test(link.socket, codec.write(message)))
end

---@param module string
---@param form table
---@return userdata
function link.handle(module, form)
  local class = form["$handle"]
  -- Hidden classes have no methods, and only hidden functions take them.
  local handle = native.mock_handle(module, class, form.name)
    or native.new_lua_handle { __metatable = class, __tostring = function() return "<" .. form.name .. ">" end }
  describe.handles[handle] = form
  return handle
end

---@param form table
---@param module string
---@param timeout number
---@param other function
---@return function
local function stream(form, module, timeout, other)
  local position = 0
  return function()
    position = position + 1
    local item = form["$stream"][position]
    if not item and form.ends then return nil end
    native.sleep(math.min(item and item.took or timeout, timeout))
    if item and item.error then error(codec.decode_error(item.error, other), 0) end
    if item and item.took <= timeout then return codec.decode(item.result, other) end
    error(native.new_error(module .. ".timeout", "no answer within " .. native.duration_text(timeout)), 0)
  end
end

--- A record of which a stub has given only some fields. Reading another one ends the test.
---@param form table
---@param other function
---@return table
local function partial(form, other)
  local shapes = native.internal("shapes")
  -- A recording does not name the type.
  local shape = form.record and shapes.new(form.record, form.fields)
  local metatable = { is_partial = true, __shape = shape, __index = function(record, name)
    if not form.missing[name] then return shape and shapes.metatable(shape).__index(record, name) end
    link.ask("fail", { text = ("%s reads the field `%s`, which is not in %s"):format(script_line(), name,
      form.of) })
  end }
  return setmetatable(codec.decode(form["$partial"], other), metatable)
end

--- Makes the journal's copy of a value as strict about omitted fields as the value is.
---@param value any
---@param copy any
---@return any copy
function link.keep_partial(value, copy)
  if type(value) ~= "table" or type(copy) ~= "table" then return copy end
  for key, item in next, copy do link.keep_partial(rawget(value, key), item) end
  local metatable = native.get_metatable(value)
  if metatable and metatable.is_partial then native.set_metatable(copy, metatable) end
  return copy
end

--- The second argument of codec.decode, for the reply to one call.
---@param module string
---@param timeout number for each item of a stream
---@param inherited table fields that new handles get
---@return function
function link.decoder(module, timeout, inherited)
  ---@param form table
  ---@return any
  local function other(form)
    if form["$stream"] then return stream(form, module, timeout, other) end
    if form["$partial"] then return partial(form, other) end
    if form["$unknown"] then return native.unknown("result of a planned call") end
    if form["$handle"] then return link.handle(module, setmetatable(form, { __index = inherited })) end
    return native.hidden_text(tostring(form["$secret"]), "a test")
  end
  return other
end

return link
