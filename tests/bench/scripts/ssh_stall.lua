-- ssh_stall.lua PREFIX HOSTS PORT USER KEY KNOWN_HOSTS FILE PARALLEL, with --unsafe-lua: how long the loop computed at
-- most without looking at its timers, while it connects to all hosts; in seconds, into FILE. In the processor time of
-- its own thread: neither other programs on the machine nor the threads that read files and keys count. What the loop
-- waits for without computing is seen from outside (ssh_bench.cpp). OPSHOST_BENCH_PASSPHRASE opens the key where it is
-- set.
local ffi = require "ffi"
local machine = require "local"
local ops = require "ops"
local ssh = require "ssh"
local prefix, count, port, user, key, known, file, parallel = unpack(ops.args)

ffi.cdef "typedef struct { long seconds, nanoseconds; } bench_time; int clock_gettime(int clock, bench_time *now);"
local clock = ffi.new "bench_time"
local function thread_time()
  ffi.C.clock_gettime(3, clock)  -- CLOCK_THREAD_CPUTIME_ID
  return tonumber(clock.seconds) + tonumber(clock.nanoseconds) / 1e9
end

local passphrase
if os.getenv "OPSHOST_BENCH_PASSPHRASE" then passphrase = require("ops.secret").env("OPSHOST_BENCH_PASSPHRASE") end

local addresses = {}
for i = 1, tonumber(count) do addresses[i] = prefix .. i end

local over, longest = false, 0
ops.group(function(group)
  group:spawn(function()
    local before = thread_time()
    while not over do
      ops.sleep("1ms")
      local now = thread_time()
      longest = math.max(longest, now - before)
      before = now
    end
  end)
  ops.each(addresses, { parallel = tonumber(parallel) }, function(address)
    ssh.connect({ host = address, port = tonumber(port), user = user, key = key, known_hosts = known,
      host_key = "accept-new", passphrase = passphrase }):read({ "true" })
  end)
  over = true
end)
machine.write_file(file, tostring(longest))
