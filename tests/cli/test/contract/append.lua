-- One unrepeatable command, for a run that is killed at it.
return require("observe").procedure(function(ctx, _, call, at)
  ctx:step("append", { run = function() call("run", { "sh", "-c", 'echo once >>"$0"', at .. "/log" }) end })
  io.write(call("read_file", at .. "/log"))
end)
