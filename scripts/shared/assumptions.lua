-- What the doctors of several libraries have in common.
local M = {}

---@alias shared.Check fun(subject: any, site: any): boolean?, string?

--- For a check whose parsers raise a text for output of an unknown format. Its result is "unknown" then.
---@param check shared.Check
---@return shared.Check
function M.parsing(check)
  return function(subject, site)
    local ok, holds, seen = pcall(check, subject, site)
    if ok then return holds, seen end
    if type(holds) ~= "string" then error(holds, 0) end
    -- The doctor need not recommend itself.
    return nil, (holds:gsub("; run %l+%.doctor.*", ""))
  end
end

--- The assumption that the login can become root.
---@param source string
---@param subjects fun(site: any): any[]  machines, or objects that have one in `machine`
---@return table
function M.root(source, subjects)
  return { id = "root", text = "The login is root, or may run any command with sudo.", source = source,
    setting = "user or ssh_as_user_password in the inventory", subjects = subjects,
    check = function(subject)
      local id = (subject.machine or subject):read({ "id", "-u" }).stdout
      return id == "0\n", "uid " .. id:gsub("\n$", "")
    end }
end

return M
