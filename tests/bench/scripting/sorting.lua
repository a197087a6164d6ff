-- Sorts records by size and name, and a list of names.
local count = tonumber(require("local").read_file(require("ops").args[1]))
local files, names, seed = {}, {}, 1
for i = 1, count do
  seed = seed * 16807 % 2147483647
  names[i] = "file" .. seed
  files[i] = { name = names[i], size = seed % 100000 }
end
table.sort(files, function(a, b)
  if a.size ~= b.size then return a.size > b.size end
  return a.name < b.name
end)
table.sort(names)
for i = 1, count, count / 20 do print(files[i].name .. " " .. names[i]) end
