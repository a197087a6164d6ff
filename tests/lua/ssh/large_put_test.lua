-- The host computes the checksum of a large `put` while the file is written.
local lab = require "ssh.lab"
local machine = require "local"
local ops = require "ops"
local t = require "testing"
local test = t.test

local host = lab.connect()
local big = machine.temp() .. "/big"
machine.run({ "sh", "-c", "head -c 20000001 /dev/urandom >" .. big })
local sum = machine.checksum(big)

--- Runs fn while `program` on the host is this script. Returns a line for each of its calls, with the number of
--- arguments.
local function calls_of(program, script, fn)
  local tools = lab.folder(host)
  host:write_file(tools .. "/" .. program, ("#!/bin/sh\necho $# >>%s/calls\n%s\n"):format(tools, script),
    { mode = "0755" })
  local bashrc = host:read(ops.shell "echo $HOME").stdout:gsub("\n", "") .. "/.bashrc"
  host:write_file(bashrc, "PATH=" .. tools .. ":$PATH\n")
  local ok, failure = pcall(fn)
  host:delete(bashrc)
  if not ok then error(failure, 0) end
  return host:read_file(tools .. "/calls")
end

local REAL = 'exec /usr/bin/sha256sum "$@"'

test("the host reads the file once, from a pipe", function()
  local path = lab.folder(host) .. "/it's big"
  t.equal(calls_of("sha256sum", REAL, function() t.equal(host:put(big, path).sha256, sum) end), "0\n")
  t.equal(host:checksum(path), sum)
end)

test("as another user, too", function()
  local root = { as_user = "root" }
  local folder = host:run({ "mktemp", "-d" }, root).stdout:gsub("\n", "")
  t.equal({ host:put(big, folder .. "/big", root).sha256, host:checksum(folder .. "/big", root) }, { sum, sum })
  host:run({ "rm", "-r", folder }, root)
end)

test("a checksum that differs is computed again, and then the copy is not put in place", function()
  local folder = lab.folder(host)
  t.equal(calls_of("sha256sum", "cat >/dev/null; echo 0000 -", function()
    t.raises("ssh.checksum", ('keyonly@127.9.0.1:12222: "%s/big" has SHA-256 0000 there, %s here: it was changed on '
      .. "the way or meanwhile"):format(folder, sum), function() host:put(big, folder .. "/big") end)
  end), "0\n2\n")
  t.equal(host:exists(folder .. "/big"), nil)
end)

test("a host whose dd loses bytes reads the file afterwards", function()
  local path = lab.folder(host) .. "/big"
  calls_of("dd", '/bin/dd "$@" >/dev/null', function() t.equal(host:put(big, path).sha256, sum) end)
  t.equal(host:checksum(path), sum)
end)

test("a copy that is given up leaves neither a file nor a program", function()
  local folder = lab.folder(host)
  local function until_followed(wanted)
    ops.wait_until(function()
      return (host:read(ops.shell "pgrep -x -u $(id -u) sha256sum", { accept = "any" }).stdout ~= "") == wanted
    end, { timeout = "20s", every = "20ms" })
  end
  local _, failure = pcall(host.put, host, big, folder .. "/big", { on_progress = function()
    until_followed(true)
    error("enough", 0)
  end })
  t.equal(tostring(failure):match "enough", "enough")
  until_followed(false)
  ops.wait_until(function() return #host:list(folder) == 0 end, { timeout = "20s", every = "20ms" })
end)
