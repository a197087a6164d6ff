-- The answers of model.lua to the checks of a switchover. A test may set `prepared` and `grant` of a server.
local function grants(line) return { { grants = line } } end

return function(sql, own)
  if sql == "SHOW GRANTS" then return grants(own.grant or "GRANT ALL PRIVILEGES ON *.* TO `admin`@`%`") end
  if sql == "SELECT CURRENT_USER() AS value" then return { { value = "admin@%" } } end
  if sql == "XA RECOVER" and own.prepared then
    return { { formatID = 1, gtrid_length = #own.prepared, bqual_length = 0, data = own.prepared } }
  end
  return nil
end
