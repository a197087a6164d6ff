-- Where the operator finds a task in the DRDS-Manager, whose menus are Chinese.
local M = {}

M.INVENTORY = "控制模块 > 库存管理 (inventory)"
M.ADD_NODE = "控制模块 > 库存管理 > 添加节点"
M.ANOMALIES = "监控大盘 > 监控异常 (anomalies)"

local CHANGE = "控制模块 > 实例管理 > 管理 > 节点变更 > %s; leave 节点数 empty, enter %s in 节点ID列表, and click 执行"

---@param address string
---@return string
function M.scale_down(address) return CHANGE:format("降配 (scale down)", address) end

---@param address string
---@return string
function M.scale_up(address) return CHANGE:format("升配 (scale up)", address) end

---@param address string
---@return string
function M.release(address)
  return ("under 控制模块 > 机器管理 select %s, click 停止ECS (stop), wait for Stopped, and click 释放ECS (release)"):format(
    address)
end

return M
