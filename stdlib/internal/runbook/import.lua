-- opshost new NAME --from FILE: reads a Markdown runbook, and returns a procedure of manual tasks with its test.
local native = ...

local markdown = native.internal("runbook/markdown")
local text = native.internal("front/text")

local MOST_BYTES, MOST_TASKS, MOST_LISTED = 1024 * 1024, 1000, 8

--- Web pages and input methods put no-break and full-width spaces around "#", "1." and "[ ]". Later ones stay.
---@param line string
---@return string
local function with_plain_marker(line)
  -- The caller has refused NUL bytes.
  local marked = line:gsub("\194\160", "\0\0"):gsub("\227\128\128", "\0\0\0")
  local length = #marked:match("^[%z%s%d#.)*+%[%]-]*")
  return line:sub(1, length):gsub("\194\160", " "):gsub("\227\128\128", " ") .. line:sub(length + 1)
end

--- The lines in UTF-8. Control characters become visible escapes, because a prompt shows its text as it is.
---@param file string
---@return string[]
local function read_lines(file)
  local machine = require "local"
  local info = machine.exists(file)
  if not info then text.fail("usage.option", "--from: the file %s does not exist", file) end
  ---@cast info -nil
  if info.type == "directory" then text.fail("usage.option", "--from: %s is a directory; name a file in it", file) end
  if info.size > MOST_BYTES then
    text.fail("usage.option", "%s is larger than 1 MiB; remove embedded images, or split the runbook", file)
  end
  local bytes = machine.read_file(file, { max_size = MOST_BYTES })
  local is_decoded, content = native.pcall(native.hidden("data").decoded, bytes, file)
  -- UTF-16 has single NUL bytes.
  local is_binary = not is_decoded and bytes:find("\0\0\0", 1, true)
  if is_binary or bytes:find("^%%PDF") or bytes:find("^PK\3\4") or bytes:find("^{\\rtf") then
    text.fail("usage.option", "%s is not a plain text file; export the runbook as Markdown", file)
  elseif not is_decoded then
    local problem = native.to_error(content).message
    text.fail("usage.option", "%s%s", problem,
      problem:find("not UTF%-8") and ". For a file in GBK: iconv -f GB18030 -t UTF-8" or "")
  end
  local lines = {}
  for line in (content:gsub("\r\n?", "\n") .. "\n"):gmatch("([^\n]*)\n") do
    lines[#lines + 1] = with_plain_marker(line):gsub("[^\t]+", function(piece) return native.printable(piece) end)
  end
  return lines
end

---@param label string
---@param names string[]
---@return string|false
local function listed(label, names)
  return names[1] ~= nil and ("  %s: %s%s"):format(label, table.concat(names, ", ", 1, math.min(#names, MOST_LISTED)),
    #names > MOST_LISTED and (" and %d more"):format(#names - MOST_LISTED) or "")
end

---@param name string
---@param file string
---@return string procedure
---@return string test
---@return string remarks  lines about what became of the text
return function(name, file)
  local sections, front, unclosed = markdown.parse(read_lines(file))
  if unclosed then
    text.fail("usage.option", "%s:%s opens a code block or comment that never ends, and would hide the steps after it;"
      .. " close it", file, tostring(unclosed))
  end
  local parts, title = native.internal("runbook/outline")(sections)
  for _, line in ipairs(front) do title = title or line:match("^title ?[:=] *[\"']?(.*[^\"' ])") end
  local base = file:match("[^/]*$")
  local procedure, test, written = native.internal("runbook/source")(parts,
    { name = name, file = base, summary = title or ("The runbook " .. native.printable(base)), front = front })
  if written.total == 0 then
    text.fail("usage.option", '%s has no steps; write each step as a numbered item ("1. Stop the service"), a check box'
      .. ' ("- [ ] Stop the service") or a heading below the title ("## Stop the service")', file)
  elseif written.total > MOST_TASKS then
    text.fail("usage.option", "%s has %s steps, and the limit is %s; split the runbook", file, tostring(written.total),
      tostring(MOST_TASKS))
  end
  return procedure, test, text.join("\n",
    ("%s from %s. Their roles are guessed from the wording, so read the result."):format(
      text.counted(written.total, "manual task"), native.printable(file)),
    listed("shown as notes, not as tasks", written.notes),
    listed("a question decides whether these parts run", written.questions),
    listed('marked "only if it applies"', written.conditional),
    listed("the rollback text is shown only by `opshost resume RUN --rollback`, as the `undo` of", written.undos))
end
