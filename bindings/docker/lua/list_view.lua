-- A list of containers with ports as a terminal shows it: the ports as in `docker ps`, before less useful columns.
local native = ...

local text = native.internal("front/text")

local COLUMNS = text.words("name status description image ports created command all_addresses addresses labels id "
  .. "image_id")

---@param port table
---@return string
local function port_text(port)
  local address = port.ip and port.ip ~= "0.0.0.0" and port.ip ~= "::" and port.ip .. ":" or ""
  local published = port.public_port and address .. port.public_port .. "->" or ""
  return ("%s%d/%s"):format(published, port.private_port, port.type)
end

---@param records table[]
---@return ListView?
return function(records)
  local rows, has_ports = {}, false
  for i, record in ipairs(records) do
    if not (rawget(record, "image_id") and type(rawget(record, "ports")) == "table") then return nil end
    rows[i], has_ports = {}, has_ports or record.ports[1] ~= nil
    for _, name in ipairs(COLUMNS) do rows[i][name] = rawget(record, name) end
    rows[i].ports = table.concat(text.unique(text.map(record.ports, port_text)), ", ")
    rows[i].created = native.field_text(record, "created")
  end
  return has_ports and { rows = rows, columns = COLUMNS } or nil
end
