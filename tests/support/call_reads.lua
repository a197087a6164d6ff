-- Calls the functions of one module or handle, and prints their names for reads.sh.
-- Streams are read up to their first item.
return function(owner, object, calls)
  local results = {}
  for _, entry in ipairs(calls) do
    local name, is_module = entry[1], owner:find("^%l") ~= nil
    if is_module then
      results[name] = object[name](unpack(entry, 2))
    else
      results[name] = object[name](object, unpack(entry, 2))
    end
    if type(results[name]) == "function" and not entry.is_endless then results[name]() end
    print(owner .. (is_module and "." or ":") .. name)
  end
  return results
end
