-- The quantities of Kubernetes: "250m", "1.5Gi", "12e6".
local quantity = {}

local FACTORS = { [""] = 1, k = 1e3, M = 1e6, G = 1e9, T = 1e12, P = 1e15, E = 1e18, Ki = 2 ^ 10, Mi = 2 ^ 20,
  Gi = 2 ^ 30, Ti = 2 ^ 40, Pi = 2 ^ 50, Ei = 2 ^ 60 }
--- A division gives the nearest number: 9 * 1e-3 is not 0.009.
local DIVISORS = { m = 1e3, u = 1e6, n = 1e9 }

---@param text string
---@return number?  nil: it is no quantity
function quantity.parse(text)
  local digits, suffix = text:match("^%s*([+-]?[%d.]+)(%S*)%s*$")
  local number = digits and tonumber(digits:find(".", 1, true) and digits or digits .. ".0")
  if not number then return nil end
  if suffix:find("^[eE][+-]?%d%d?$") then return tonumber(digits .. suffix) end
  return FACTORS[suffix] and number * FACTORS[suffix] or DIVISORS[suffix] and number / DIVISORS[suffix]
end

return quantity
