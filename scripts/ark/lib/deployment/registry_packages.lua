-- Packages of images: which is the newest, and which were unpacked. A package is as old as the newest of its tags: its
-- folders may have the date at which the registry was set up.
local M = {}

-- A tag: "-rw-r--r-- 0/0 71 2018-03-31 10:00:00 data/docker/registry/v2/.../_manifests/tags/1.0/current/link".
local DATE = "(%d+%-%d+%-%d+ %d+:%d+:%d+)"

--- Prints the newest tag of a package, whose path is the first argument.
M.NEWEST_TAG = [==[
set -o pipefail
tar --full-time -tvf "$0" | awk '
  /docker\/registry\/v2\/repositories\/.*\/_manifests\/tags\/[^\/]*\/current\/link$/ && ($4 " " $5) > date {
    date = $4 " " $5
    line = $0
  }
  END { if (line != "") print line }']==]

--- Reads that line: the date, and the folder above the registry's, which may be ""; nil: it is no tag.
function M.read_tag(line)
  local date, entry = line:match(DATE .. "%S* (%S+)")
  if not entry then return nil end
  return date, entry:match("^(.-)/?docker/registry/v2/")
end

local function comes_first(one, other)
  if one.date ~= other.date then return one.date < other.date end
  return one.name < other.name
end

--- Sorts packages {name, size, date}, oldest first, and gives each a `mark`: the text of a file that says that it is
--- unpacked. It names those before it, too, since they have to be unpacked first.
function M.sort(packages)
  table.sort(packages, comes_first)
  local mark = ""
  for _, package in ipairs(packages) do
    package.line = ("%s %d %s"):format(package.name, package.size, package.date)
    mark = mark .. package.line .. "\n"
    package.mark = mark
  end
end

--- Packages of earlier runs whose tags would be lost: they are newer than one that is unpacked now, and not named with
--- it. `packages`: sorted, each with `is_unpacked`; `marks`: the text of all marks. Returns a list of names.
function M.covered(packages, marks)
  local first, known = nil, {}
  for _, package in ipairs(packages) do
    known[package.line] = true
    first = first or not package.is_unpacked and package or nil
  end
  local names = {}
  for line in marks:gmatch("[^\n]+") do
    local name, date = line:match("^(.+) %d+ " .. DATE .. "$")
    if first and name and not known[line] and comes_first(first, { name = name, date = date }) then
      names[#names + 1], known[line] = name, true
    end
  end
  table.sort(names)
  return names
end

return M
