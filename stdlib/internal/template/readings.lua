-- Ansible reads some forms of an inventory in another way than opshost: `flag=false` in an INI file is a text, which
-- counts as true; an unquoted key such as `on` or `80` is no text; before 2.19 a computed number is a text. A result is
-- valid if Ansible's reading gives it too.

local readings = {}

---@param value any
---@return string  equal for values that differ only in the spelling of booleans
local function folded(value)
  if type(value) ~= "table" then
    return (tostring(value):gsub("T[rR][uU][eE]", "true"):gsub("F[aA][lL][sS][eE]", "false"))
  end
  local entries = {}
  for key, element in next, value do entries[#entries + 1] = tostring(key) .. "=" .. folded(element) end
  table.sort(entries)
  return "{" .. table.concat(entries, ",") .. "}"
end

--- The result with Ansible's spelling of booleans, and why Ansible has another one.
---@param result any
---@param rendering template.Rendering  that gave it
---@param again fun(setting: table): any  the result with these fields of template.Rendering; nil: it fails
---@return any
---@return string? problem
function readings.compare(result, rendering, again)
  if rendering.spelled then
    local other = again { spells = true }
    if other == nil or folded(other) ~= folded(result) then
      return result, ("Ansible gets another result, because true and false in an INI inventory are texts for it, as in"
        .. " %s; write True or False there, or use the filter bool"):format(rendering.spelled)
    end
    rendering.spells = type(result) == "string"
    if rendering.spells then result = other end
  end
  -- Where Ansible fails with its reading, it has no other result.
  local function differs(setting)
    setting.spells = rendering.spells
    local other = again(setting)
    return other ~= nil and other ~= result and (type(other) == "string" or folded(other) ~= folded(result))
  end
  if rendering.typed_keys and differs { converts_keys = true } then
    return result, ("Ansible gets another result, because it reads a key such as on, no or 80 as a boolean or a number,"
      .. " as in %s; put these keys in quotes"):format(rendering.typed_keys)
  end
  if rendering.computed and rendering.loses_types and differs { computes_texts = true } then
    return result, ("Ansible before 2.19 gets another result, because a computed number or none is a text for it, as in"
      .. " %s; use the filter int or string where the template uses it, or with a newer Ansible set"
      .. " jinja2_native = true in ansible.cfg"):format(rendering.computed)
  end
  return result
end

return readings
