local machine, procedure = require "local", require "ops.procedure"

return procedure.define {
  summary = "Calls and diffs that later versions mask or show otherwise", api = 1, uses = { ["local"] = "change" },
  run = function(ctx)
    local on = require("ops.ensure").on(ctx, machine)
    on:line("setup.sh", "  echo bob:fresh | chpasswd", { match = "bob:" })
    on:file("site.crt", machine.read_file("new.crt"))
    ctx:step("write", { run = function() machine.write_file("users.sh", "a\nb\nusermod -p fresh bob\nc\n") end })
    ctx:step("input", { run = function() machine.run({ "true", "chpasswd" }, { stdin = "bob:fresh\n" }) end })
    ctx:step("words", { run = function() machine.run { "true", "htpasswd", "-b", "users", "bob", "fresh" } end })
    ctx:step("shell", { run = function() machine.run { "sh", "-c", "echo fresh | true kinit bob" } end })
  end,
}
