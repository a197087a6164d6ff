-- `sudo -i`, `su -` and `sudo su -` with the real programs.
-- opshost: one version
local logins = require "bindings.ssh.lab.login_methods"
local methods = require "bindings.ssh.lab.as_user_methods"
local t = require "testing"
local test = t.test

test("commands, tracked commands and files get the login environment, and not the text of the profile", function()
  logins.each(logins.CASES, nil, logins.check_basics)
end)

test("a refusal is no start of the command, although sudo quotes it", function()
  logins.with_server(function(connect)
    for _, method in ipairs { "sudo", "sudo su -" } do
      local host = connect("/bin/false", { as_user_method = method, as_user_password = methods.password_of_lab })
      local failure = t.raises("ssh.as_user", nil, function() host:run({ "id" }, { cwd = "/" }) end)
      t.truthy(failure.message:find("cannot become root: sudo ended: Sorry, user lab is not allowed"), failure.message)
      host:close()
    end
    local host = connect("/usr/bin/su -", { as_user_method = "sudo su -" })
    t.raises("ssh.as_user", "lab@127.0.0.1:12290: command: cannot become root: sudo asks for a password<*>",
      function() host:read { "id" } end)
    t.equal(host:read({ "id", "-un" }, { as_user_password = methods.password_of_lab }).stdout, "root\n")
    host:close()
  end)
end)
