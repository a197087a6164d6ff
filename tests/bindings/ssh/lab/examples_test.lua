-- The examples in the reference of `ssh`. Their host names are aliases of the lab's servers.
-- opshost: any version
local lab = require "bindings.ssh.lab.support"
local machine = require "local"
local run_examples = require "bindings.examples"
local t = require "testing"

t.test("the examples run", function()
  local config = ("Host gw db1 web1 web2\nHostName 127.9.0.1\nPort %s\nUser %s\nIdentityFile %s\n"
    .. "UserKnownHostsFile %s\n"):format(lab.env "LAB_SSH_PORT", lab.env "LAB_SSH_KEY_USER", lab.env "LAB_SSH_KEY",
    lab.env "LAB_SSH_KNOWN_HOSTS")
  machine.write_file("shop.tar.gz", "a release")
  lab.with_config(config, function()
    run_examples("ssh", {
      replace = { ["/srv/shop"] = lab.connect():temp() },
      after = {
        ["Host:read_file"] = "8",
        ["Host:stat"] = "0640\nreleases/2.1",
        ["Host:checksum"] = machine.checksum("shop.tar.gz"),
        ["Host:job"] = "ended 0",
      },
    })
  end)
end)
