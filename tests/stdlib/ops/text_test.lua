-- opshost: not portable
local machine = require "local"
local ops = require "ops"
local text = require "ops.text"
local t = require "testing"
local test = t.test

test("lines", function()
  t.equal(text.lines(""), {})
  t.equal(text.lines("a"), { "a" })
  t.equal(text.lines("a\n"), { "a" })
  t.equal(text.lines("a\r\n\nb\0c\n\n"), { "a", "", "b\0c", "" })
end)

test("fields", function()
  t.equal(text.fields("  tcp   0\t127.0.0.1:22  "), { "tcp", "0", "127.0.0.1:22" })
  t.equal(text.fields(""), {})
  t.equal(text.fields("a b  c  d ", { most = 3 }), { "a", "b", "c  d" })
  t.equal(text.fields("root:x::0", { separator = ":" }), { "root", "x", "", "0" })
  t.equal(text.fields("a=b=c", { separator = "=", most = 2 }), { "a", "b=c" })
  t.equal(text.fields("a.b", { separator = "." }), { "a", "b" })
  t.equal(text.fields("::a::::", { separator = "::" }), { "", "a", "", "" })
  t.equal(text.fields("", { separator = ":" }), { "" })
  for count = 30, 35 do
    t.equal(table.concat(text.fields(("a b\v"):rep(count / 2) .. ("c"):rep(count % 2))):len(), count)
  end
  t.equal(require("data").to_json(text.fields(" ")), "[]")
  t.raises("usage.argument", nil, function() text.fields(5) end)
  t.raises("usage.argument", nil, function() text.fields("a", nil, 1) end)
  t.raises("usage.argument", 'argument 2 "options.separator": must not be empty',
    function() text.fields("a", { separator = "" }) end)
  t.raises("usage.argument", 'argument 2 "options.most": expected at least 1, got 0',
    function() text.fields("a", { most = 0 }) end)
end)

test("trim", function()
  t.equal(text.trim(" \t a b \r\n"), "a b")
  t.equal(text.trim("  "), "")
end)

test("columns by place: titles of several words, empty and wide cells", function()
  local rows = text.columns(
    "CONTAINER ID   IMAGE      STATUS       PORTS     NAMES\n"
    .. "abcdef123456   busybox    Up 2 hours             web-1\n"
    .. "012345678901   网站/镜像  Up 3 days    80/tcp    db\n"
    .. "\n")
  t.equal(rows, {
    { container_id = "abcdef123456", image = "busybox", status = "Up 2 hours", ports = "", names = "web-1" },
    { container_id = "012345678901", image = "网站/镜像", status = "Up 3 days", ports = "80/tcp", names = "db" },
  })
end)

test("columns by place with given titles", function()
  local rows = text.columns("NAME READY STATUS\nweb  1/1   Running\n", { names = { "NAME", "READY", "STATUS" } })
  t.equal(rows, { { name = "web", ready = "1/1", status = "Running" } })
  t.raises("text.columns", 'the header "NAME READY" has no column "AGE"', function()
    text.columns("NAME READY\n", { names = { "NAME", "AGE" } })
  end)
end)

test("given titles are words of their own", function()
  t.equal(text.columns("NAMESPACE   NAME   READY\nkube        web    1/1\n", { names = { "NAME", "READY" } }),
    { { name = "web", ready = "1/1" } })
  t.raises("text.columns", 'the header "NAMESPACE  READY" has no column "NAME"', function()
    text.columns("NAMESPACE  READY\n", { names = { "NAME" } })
  end)
end)

test("columns by place: a header with wide characters", function()
  t.equal(text.columns("名称    状态\nweb     Up\n数据库  Down\n", { names = { "名称", "状态" } }),
    { { ["名称"] = "web", ["状态"] = "Up" }, { ["名称"] = "数据库", ["状态"] = "Down" } })
end)

test("columns by place refuse what does not stand below its titles", function()
  local hint = '; for right-aligned numbers use by = "fields"'
  local function misplaced(table_text, problem)
    t.raises("text.columns", problem .. hint, function() text.columns(table_text) end)
  end
  misplaced("Filesystem     1K-blocks     Used Available Use% Mounted on\n"
    .. "/dev/vda1       41152812 12345678  26694012  32% /\n",
    'the line "/dev/vda1       41152812 12345678  26694012  32% /" is not aligned with the titles: text reaches into'
    .. ' the column "Used Available Use% Mounted on"')
  misplaced("Filesystem     1K-blocks     Used Available Use% Mounted on\n"
    .. "/dev/vda1       41152812        8  26694012  32% /\n",
    'the line "/dev/vda1       41152812        8  26694012  32% /" is not aligned with the titles: there are two cells'
    .. ' below "Used Available Use% Mounted on"')
  misplaced("               total        used        free\nMem:        16265864     4028236     8123456\n",
    'the line "Mem:        16265864     4028236     8123456" is not aligned with the titles: text reaches into the'
    .. ' column "used"')
  misplaced("              total        used\nMem:           15Gi         3Gi\n",
    'the line "Mem:           15Gi         3Gi" is not aligned with the titles: there are two cells below "total"')
  t.equal(text.columns("  PID  CMD\n    1  init\n12345  sh\n"), { { pid = "1", cmd = "init" },
    { pid = "12345", cmd = "sh" } })
end)

test("lines of a megabyte", function()
  local word, blanks = ("x"):rep(1000000), "a" .. (" "):rep(1000000) .. "b"
  t.equal(text.lines(word), { word })
  t.equal(text.trim(" " .. blanks .. " "), blanks)
  t.equal(text.fields(blanks, { most = 1 }), { blanks })
  t.equal(text.columns(blanks .. "\n" .. blanks:upper() .. "\n"), { { a = "A", b = "B" } })
  t.equal(text.diff(word .. "\n", word .. "y\n"):match("@@\n(.*)"), "-" .. word .. "\n+" .. word .. "y\n")
  local path = machine.temp({ type = "file" })
  machine.write_file(path, word)
  machine.edit(path, function(before) return before .. "y" end)
  t.equal(machine.read_file(path), word .. "y")
end)

test("columns by fields: numbers to the right, the last keeps the rest", function()
  local rows = text.columns("  PID USER     TIME COMMAND\n    1 root     0:03 /sbin/init splash\n"
    .. " 4711 www-data 1:00 nginx\n", { by = "fields" })
  t.equal(rows, {
    { pid = "1", user = "root", time = "0:03", command = "/sbin/init splash" },
    { pid = "4711", user = "www-data", time = "1:00", command = "nginx" },
  })
  rows = text.columns("Filesystem 1K-blocks Used Available Use% Mounted on\n/dev/vda1 100 50 50 50% /\n",
    { by = "fields", names = { "filesystem", "blocks", "used", "available", "use", "mounted on" } })
  t.equal(rows, { { filesystem = "/dev/vda1", blocks = "100", used = "50", available = "50", use = "50%",
    mounted_on = "/" } })
  t.raises("text.columns", 'the header "" is empty', function() text.columns("") end)
end)

test("columns by fields: df's Mounted on is one column", function()
  local rows = text.columns("Filesystem  Size Use% Mounted on\n/dev/vda1   252G  50% /mnt/old disk\n",
    { by = "fields" })
  t.equal(rows, { { filesystem = "/dev/vda1", size = "252G", use = "50%", mounted_on = "/mnt/old disk" } })
  t.raises("usage.unknown_name", 'the row has no column "mounted"; it has filesystem, size, use, mounted_on',
    function() return rows[1].mounted end)
end)

-- What `diff -u` says, but for the names' time stamps.
local function as_diff_says(before, after)
  local folder = machine.temp()
  machine.write_file(folder .. "/a", before)
  machine.write_file(folder .. "/b", after)
  local said = machine.read({ "diff", "-u", "--label", "before", "--label", "after", folder .. "/a", folder .. "/b" },
    { accept = { 0, 1 } })
  return said.stdout
end

test("diff says what diff -u says", function()
  local pairs_of_texts = {
    { "", "" }, { "a\n", "a\n" }, { "", "a\n" }, { "a\n", "" }, { "a", "a\n" }, { "a\nb", "a\nc" },
    { "a\nb\nc\n", "a\nx\nc\n" }, { "a\nb\nc\n", "b\nc\nd\n" },
    { "1\n2\n3\n4\n5\n6\n7\n8\n9\n10\n11\n12\n", "1\n2\n3\nx\n5\n6\n7\n8\n9\n10\n11\n" },
  }
  for _, pair in ipairs(pairs_of_texts) do t.equal(text.diff(pair[1], pair[2]), as_diff_says(pair[1], pair[2])) end
end)

-- Applies a unified diff with patch(1).
local function patched(before, difference)
  local folder = machine.temp()
  machine.write_file(folder .. "/a", before)
  machine.read({ "patch", "-s", "-d", folder, "a" }, { stdin = difference })
  return machine.read_file(folder .. "/a")
end

test("a diff of random texts makes the new one of the old one", function()
  math.randomseed(7)
  for _ = 1, 15 do
    local before, after = {}, {}
    for i = 1, math.random(0, 60) do before[i] = "line " .. math.random(1, 12) end
    for _, line in ipairs(before) do
      local chance = math.random()
      if chance < 0.15 then after[#after + 1] = "new " .. math.random(1, 5) end
      if chance > 0.2 then after[#after + 1] = line end
    end
    before, after = table.concat(before, "\n") .. "\n", table.concat(after, "\n") .. "\n"
    local difference = text.diff(before, after, { context = math.random(0, 3) })
    if before ~= after then t.equal(patched(before, difference), after) end
  end
end)

test("a diff of long texts that have nothing in common", function()
  local before, after = {}, {}
  for i = 1, 5000 do before[i], after[i] = "a" .. i, "b" .. i end
  local difference = text.diff(table.concat(before, "\n") .. "\n", table.concat(after, "\n") .. "\n")
  t.equal(difference:match("@@[^\n]*"), "@@ -1,5000 +1,5000 @@")
end)

test("durations and sizes, both ways", function()
  t.equal({ ops.seconds("1m30s"), ops.seconds(2.5), ops.duration_text(90), ops.duration_text("120s") },
    { 90, 2.5, "1m30s", "2m" })
  t.equal({ ops.bytes("1GiB"), ops.bytes("1.5kB"), ops.size_text(1536 * 1024), ops.size_text("1024KiB") },
    { 1073741824, 1500, "1536KiB", "1MiB" })
  t.raises("usage.argument",
    'argument 1 "duration": expected duration ("30s", or seconds as a number), got string "soon"',
    function() ops.seconds("soon") end)
end)

test("checksum is SHA-256", function()
  t.equal(text.checksum("a\0b\n"), machine.read({ "sha256sum" }, { stdin = "a\0b\n" }).stdout:sub(1, 64))
end)

test("checksum has other algorithms and encodings, and takes a secret", function()
  t.equal(text.checksum("123456789", { algorithm = "crc32" }), "cbf43926")
  t.equal(text.checksum("", { algorithm = "crc32", encoding = "bytes" }), "\0\0\0\0")
  t.equal(text.checksum("abc", { algorithm = "md5" }), "900150983cd24fb0d6963f7d28e17f72")
  -- The id of ZooKeeper's manual for the login super:test.
  t.equal(text.checksum(ops.secret.hide("super:test"), { algorithm = "sha1", encoding = "base64" }),
    "D/InIHSb7yEEbrWz8b9l71RjZJU=")
end)

test("Base64, both ways", function()
  t.equal({ text.to_base64(""), text.to_base64("\0\255"), text.from_base64("AP\r\n8=") }, { "", "AP8=", "\0\255" })
  t.equal(text.from_base64("AP8"), nil)
  t.equal(text.from_base64("AP8!"), nil)
  local encoded = text.to_base64(ops.secret.hide("not for eyes"))
  t.equal(tostring(encoded):find("bm90"), nil)
  t.equal(text.checksum(encoded), text.checksum("bm90IGZvciBleWVz"))
end)

test("decode takes the encoding from the byte order mark, and otherwise expects UTF-8", function()
  for _, bytes in ipairs { "é\n", "\239\187\191é\n", "\255\254\233\0\n\0", "\254\255\0\233\0\n", "é\r" } do
    t.equal(text.decode(bytes), "é\n")
  end
  t.raises("text.encoding", "line 2, column 4: <*>not UTF-8<*>",
    function() text.decode("\ncaf\233") end)
  t.equal({ text.is_utf8("é\0"), text.is_utf8("\233"), text.is_utf8("\237\160\128") }, { true, false, false })
end)
