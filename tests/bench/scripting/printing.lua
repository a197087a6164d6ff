-- Prints a line of a report for each record.
local count = tonumber(require("local").read_file(require("ops").args[1]))
for i = 1, count do
  print(("node%d.example.org: state=up, %d requests"):format(i, i * 7))
end
