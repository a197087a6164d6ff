-- The table of parameters in `opshost describe`, and in the --help of a procedure or a script.
local native = ...

local text = native.internal("front/text")

--- A terminal gets lines that fit, with `more` blanks before all but the first. A pipe gets one line.
---@param line string
---@param indent integer?
---@param more integer?
---@return string
local function fitted(line, indent, more)
  indent, more = indent or 0, more or 2
  local screen = native.screen()
  if screen and indent + text.width(line) > screen.width then
    line = table.concat(text.wrap(line, math.max(screen.width, 40) - indent - more), "\n" .. (" "):rep(indent + more))
  end
  return (" "):rep(indent) .. line .. "\n"
end

---@param params table[]
---@return string
local function parameters(params)
  if #params == 0 then return "no parameters\n" end
  local rows = text.map(params, function(param)
    local rule = param.required and "required"
      or param.default ~= nil and "default " .. native.short_value(param.default)
    return { param.flag, param.choices and table.concat(param.choices, "|") or param.kind, rule or "", param.doc or "" }
  end)
  local columns = { { title = "flag" }, { title = "kind" }, { left = true }, { title = "what" } }
  local shown, screen = native.fitted_table(columns, rows).text, native.screen()
  local too_wide = text.map(text.lines(shown), function(line) return screen and text.width(line) > screen.width end)
  if #too_wide == 0 then return shown end
  return "flags\n" .. table.concat(text.map(rows, function(row)
    local flag = text.join(" ", row[1], row[2], row[3] ~= "" and "(" .. row[3] .. ")")
    return fitted(native.printable(flag), 2) .. fitted(native.printable(row[4]), 6, 0)
  end))
end

return { text = parameters, fitted = fitted }
