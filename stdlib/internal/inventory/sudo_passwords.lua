-- Plain-text sudo passwords of Ansible inventories. The record of a host never has one, because journals store it. So
-- the password is read from the inventory when the host is connected, also in a resume.
local native = ...

local refused_variables = native.internal("inventory/refused_variables")

local sudo_passwords = {}

--- Ansible's variables, by priority.
sudo_passwords.VARIABLES = { "ansible_become_password", "ansible_become_pass", "ansible_sudo_pass" }

local chosen = {}

---@param host table
---@param variable string
---@return boolean
function sudo_passwords.is_plain(host, variable)
  local reason = host.refused and host.refused[variable]
  return reason ~= nil and reason.code == "inventory.plain_secret"
end

---@return any? inventory that of --inventory; nil if there is none, or its file is gone or no longer valid
local function chosen_inventory()
  local path = native.internal("inventory/chosen").file()
  if not path then return nil end
  if chosen.path ~= path then
    local ok, result = native.pcall(native.internal("inventory/chosen").whole)
    if not ok then
      if native.is_stop(result) or not native.is_error(result) then error(result, 0) end
      native.warn("cannot read sudo's password from the inventory: " .. result.message)
    end
    chosen = { path = path, inventory = ok and result or nil }
  end
  return chosen.inventory
end

---@param host table
---@param variable string
---@return any? secret nil: the inventory no longer has it for this host and address
function sudo_passwords.read(host, variable)
  local inventory = refused_variables.inventory_by_refused[host.refused] or chosen_inventory()
  if not inventory then return nil end
  return native.hidden("ops.inventory")["Inventory:plain_secret"](inventory, host.name, host.address, variable)
end

return sudo_passwords
