-- Called at the end of an entry in which Tab was pressed.
local native = ...

return native.internal("prompt/live/requests").stop
