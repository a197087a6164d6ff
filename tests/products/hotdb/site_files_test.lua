-- The site's files in a program's folder, with real folders and packages on this machine.
local machine = require "local"
local site = require "hotdb.site"
local site_files = require "hotdb.lib.program.site_files"
local t = require "testing"
local test = t.test

local PACKAGES = [[
for version in 1 2; do
  mkdir -p $version/p/bin $version/p/conf $version/p/lib $version/p/logs
  (cd $version/p
   echo $version | tee bin/check.sh conf/server.xml lib/main-$version.jar lib/patch.jar >bin/same.sh
   echo licence >lib/说明.txt
   ln lib/说明.txt lib/hard.txt
   ln -s main-$version.jar lib/main.jar)
  tar -C $version -czf $version.tar.gz ./p
done
cp -a 1/p old
cp -a 2/p new
cd old
]]

local function shell(folder, line) return machine.run({ "sh", "-euc", line }, { cwd = folder }).stdout end

-- `edits`: a shell script for the old folder. Returns the lines of the page, and the folder with the copies.
local function upgrade(edits, keep, without_old, licence)
  local folder = machine.temp()
  machine.mkdir(folder, { parents = true })
  shell(folder, PACKAGES .. edits)
  local function package(version)
    local path = ("%s/%d.tar.gz"):format(folder, version)
    return { path = path, sha256 = path, folder = "p" }
  end
  local program = {
    kind = "node", folder = folder .. "/new", path_before = function() return folder .. "/old" end,
    machine = { read = function(_, ...) return machine.read(...) end, run = function(_, ...) machine.run(...) end },
  }
  site.keep = keep
  local files = site_files.find(program,
    { package = package(2), old_package = not without_old and package(1) or nil, licence = licence })
  site_files.copy(program, folder .. "/old", site_files.kept(files))
  return site_files.describe(files, { "ndbsql*" }), folder .. "/new"
end

test("settings, logs and what every upgrade copies are not listed", function()
  t.equal((upgrade("echo 9 | tee conf/server.xml logs/a.log >ndbsql; cp ../2/p/bin/same.sh bin", {})), {})
end)

test("added and edited files and links are listed, and stay behind", function()
  local lines, new = upgrade("mkdir -p certs/a; touch certs/a/1 certs/2 lib/own.jar; echo 9 >bin/check.sh; "
    .. "rmdir logs; ln -s /nowhere logs", {})
  t.equal(lines, { "bin/check.sh (edited): LEFT BEHIND", "certs/ (added, files: 2): LEFT BEHIND",
    "lib/own.jar (added): LEFT BEHIND", "logs (link to /nowhere): LEFT BEHIND" })
  t.equal(shell(new, "diff -r --no-dereference . ../2/p"), "")
end)

test("keep copies modes and links, and no jar of the old version", function()
  local lines, new = upgrade("mkdir -m 700 certs; touch 'certs/-a 证.jks' certs/note lib/own.jar; "
    .. "chmod 600 certs/*.jks; echo 9 >bin/check.sh; rmdir logs; ln -s /nowhere logs",
    { "./bin/", "certs/*.jks", "lib/*.jar", "log?" })
  t.equal(lines, { "bin/check.sh (edited): kept", "certs/-a 证.jks (added): kept", "certs/note (added): LEFT BEHIND",
    "lib/own.jar (added): kept", "logs (link to /nowhere): kept" })
  t.equal(shell(new, "stat -c %a certs certs/*; readlink logs; cat bin/*; echo lib/*.jar"),
    "700\n600\n/nowhere\n9\n2\nlib/main-2.jar lib/main.jar lib/own.jar lib/patch.jar\n")
end)

test("keep replaces neither the new program nor its settings", function()
  local lines, new = upgrade("echo 9 >lib/patch.jar; rm -r bin; ln -s /a bin; ln -sf /b conf/server.xml", { "*" })
  t.equal(lines, {
    "bin (link to /a): LEFT BEHIND despite `keep`, because it would replace the new version's",
    "conf/server.xml (link to /b): LEFT BEHIND despite `keep`, because the upgrade writes the settings there",
    "lib/patch.jar (edited): LEFT BEHIND despite `keep`, because it would replace the new version's",
  })
  t.equal(shell(new, "diff -r --no-dereference . ../2/p"), "")
end)

test("keep does not put the old licence in the place of a new one", function()
  local refused = "LEFT BEHIND despite `keep`, because --licence writes there"
  t.equal((upgrade("mkdir keys; touch keys/a keys/b", { "keys" }, false, { "/new/a" })),
    { "keys/a (added): " .. refused, "keys/b (added): kept" })
  t.equal((upgrade("ln -s /a keys", { "keys" }, false, { "/new/a" })), { "keys (link to /a): " .. refused })
end)

test("without the old package, every difference is listed", function()
  t.equal((upgrade("rm -r bin lib/main.jar", {}, true)), { "lib/main-1.jar (not in the new version): LEFT BEHIND",
    "lib/patch.jar (differs from the new version's): LEFT BEHIND" })
end)
