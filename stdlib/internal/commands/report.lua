-- opshost report RUN [FILE]: writes what a run did as one HTML file.
local native = ...

local Run = native.internal("journal/run")
local text = native.internal("front/text")

local BEGINNING = "<!DOCTYPE html>\n<!-- report of opshost -->\n"

---@param arguments string[]
---@return nil
return function(arguments)
  if arguments[3] then text.fail("usage.argument", 'report takes a run and a file, got "%s"', arguments[3]) end
  local run = Run.read((native.internal("team/runs").view(arguments[1])))
  if not run.start then
    text.fail("usage.run", "the run %s was interrupted before it started; there is nothing to report", run.id)
  end
  local later_runs = native.internal("locks/other_runs/blocked_commands")(run)
  local page = BEGINNING .. native.internal("history/report/page")(run, later_runs)
  local path = arguments[2] or ("opshost-" .. run.id .. ".html")
  -- Each text in the page is redacted. A second pass could remove markup.
  if path == "-" then return native.write_verbatim(page) end
  -- A report may be replaced, because its run may have continued.
  local is_report = native.file_bytes(path, 0, #BEGINNING) == BEGINNING
  -- The file is private like the journal: it has the output of servers.
  local failure = native.put_file(path, page, tonumber("600", 8), is_report)
  if failure == "File exists" then
    text.fail("usage.argument", "%s already exists and is not a report; name another file", path)
  end
  if failure then text.fail("report.not_writable", "cannot write %s: %s", path, failure) end
  native.write("wrote " .. native.printable(path) .. "\n")
end
