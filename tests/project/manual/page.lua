-- For the tests in examples/, which run in the directory with the saved blocks of their page.
local machine = require "local"

local page = { INVENTORY = { inventory = "../hosts.ini" } }

--- Returns the file of the unnamed block that contains the text.
function page.example(text)
  for _, file in ipairs(machine.list ".") do
    if file.name:find("^line_%d+%.lua$") and machine.read_file(file.name):find(text, 1, true) then return file.name end
  end
  error("no example contains " .. text)
end

return page
