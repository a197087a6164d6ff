-- Reads the record below $HOME with the script that runs on an ssh host.
local machine, t = require "local", require "testing"

require "support.with_natives"(function(native, case)
  case("an entry of 852ebf27", function()
    local record_file = native.internal("locks/other_runs/record_file")
    local host = { read = function(_, argv, options) return machine.read(argv, { stdin = options.stdin }) end }
    local entry = record_file.exchange(host, { key = record_file.key_of "motd.lua", reads = true }).entries[1]
    t.equal({ entry.procedure, entry.state, entry.user, entry.machine, entry.host, entry.begins },
      { "motd", "working", "root", "admin1", "zoo1", true })
  end)
end)
