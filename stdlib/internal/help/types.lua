-- Properties and phrases of declared types and functions, shared by help, stubs and the reference.
local native = ...

local text = native.internal("front/text")

local types = {}

---@param type table
---@return table
function types.required(type) return type.kind == "optional" and type.element or type end

--- True for an enumeration without a name: "stop"|"collect".
---@param type table
---@return boolean
function types.is_inline_choice(type) return type.kind == "enumeration" and text.starts(type.name, '"') end

--- True for a type with its own help page and stub class.
---@param type table
---@return boolean
function types.is_named(type)
  return type.kind == "record" or type.kind == "handle"
    or type.kind == "enumeration" and not types.is_inline_choice(type)
end

---@param type table
---@return boolean
function types.may_be_omitted(type)
  return type.kind == "optional" or type.kind == "record" and not text.find(type.fields, true, "required")
end

--- Also finds the options of a parameter that takes a function as their short form: "StepOptions|function".
---@param type table
---@return table?
function types.record_inside(type)
  if type and text.find(type.alternatives, "function", "name") then
    type = text.find(type.alternatives, "record", "kind")
  end
  while type and (type.kind == "optional" or type.kind == "list" or type.kind == "stream") do type = type.element end
  return type and type.kind == "record" and type or nil
end

--- Adds a type and all types inside it to `found`, outer ones first. `found` is both a list and a set.
---@param type table?
---@param found table
---@return table found
function types.collect(type, found)
  if not type or found[type] then return found end
  found[type], found[#found + 1] = true, type
  types.collect(type.element, found)
  for _, field in ipairs(type.fields) do types.collect(field.type, found) end
  for _, alternative in ipairs(type.alternatives) do types.collect(alternative, found) end
  return found
end

---@param fn table
---@return table?  nil: it returns nothing
function types.result(fn) return fn.result and fn.result.kind ~= "nothing" and fn.result or nil end

--- A field of one of the function's option records.
---@param fn table
---@param name string
---@return table?
function types.option(fn, name)
  return text.map(fn.params, function(param)
    local record = types.record_inside(param.type)
    return record and text.find(record.fields, name, "name")
  end)[1]
end

--- Names such as ops.each keep their case.
---@param doc string?
---@return string
function types.sentence(doc)
  if not doc or doc == "" then return "" end
  if (doc .. " "):find("^%l+[ ,;:]") then doc = doc:gsub("^%l", string.upper) end
  return doc:find("[.:!?]$") and doc or doc .. "."
end

---@param doc string?
---@param ... string|false|nil
---@return string  "DOC (RULE; RULE)"
function types.with_rules(doc, ...)
  local rules = text.join("; ", ...)
  return doc and rules ~= "" and ("%s (%s)"):format(doc, rules) or doc or rules
end

---@param type table
---@return string?
function types.choices(type)
  type = types.required(type)
  if type.kind ~= "enumeration" or types.is_inline_choice(type) then return nil end
  return 'one of "' .. table.concat(type.choices, '", "') .. '"'
end

--- The description of a parameter or result; that of its record if it has none.
---@param doc string?
---@param type table
---@return string?
function types.doc(doc, type) return doc or (types.record_inside(type) or {}).doc end

--- The name as a script writes it. The kinds of parameters are declared as methods, but are called with a dot.
---@param fn table
---@return string
function types.call_name(fn) return (fn.qualified:gsub("^Params:", "param.")) end

---@param fn table
---@return string
function types.signature(fn)
  local params = text.map(fn.params, function(one)
    return one.name .. (types.may_be_omitted(one.type) and "?" or "")
  end)
  return ("%s(%s%s)%s"):format(types.call_name(fn), table.concat(params, ", "), fn.variadic and "..." or "",
    types.result(fn) and " -> " .. fn.result.name or "")
end

---@param fn table
---@return string
function types.effect(fn)
  if fn.effect == "observe" then
    -- These run functions or procedures of the script, which may make changes.
    local runs_script = fn.module == "ops.procedure" or fn.module == "ops" and text.find(fn.params, "fn", "name")
    return runs_script and "makes no change by itself" or "only reads"
  end
  local subject = fn.touches or fn.owner
  if subject and not text.find({ "this", "the", "a", "an", "what" }, subject:match("^(%l+) ")) then
    subject = "the " .. subject
  end
  return (fn.effect == "change" and "changes %s" or "changes %s, which cannot be undone"):format(subject
    or "something")
    .. (fn.repeatable and "; safe to send again" or "; not safe to send twice")
end

---@param fn table
---@return string?
function types.waiting(fn)
  if not fn.waits then return nil end
  local option = types.option(fn, "timeout")
  if not fn.timeout then return option and "waits at most `timeout`" or "waits for its answer" end
  local default = option and option.default_text and option.default_text:match('^"(.+)"$')
  return "waits at most " .. (default or native.duration_text(fn.timeout))
    .. (types.option(fn, "grace") and " plus `grace`" or "") .. (option and ", unless `timeout` is set" or "")
end

return types
