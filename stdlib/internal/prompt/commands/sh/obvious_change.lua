-- Finds the part of a shell line that looks like a change.
local native = ...

local text = native.internal("front/text")

local CHANGING_PROGRAMS = text.words("rm rmdir mv cp ln dd touch mkdir truncate shred unlink chmod chown chgrp tee "
  .. "kill pkill killall reboot shutdown poweroff halt umount swapoff")
local MANAGERS = text.words("systemctl service docker podman kubectl apt apt-get dnf yum supervisorctl nginx")
--- Their verb may follow several arguments.
local CONTROLLERS = text.words("pg_ctl pg_ctlcluster apachectl apache2ctl")
local CONTROLLER_VERBS = text.words("start stop restart reload promote graceful")
local CHANGING_VERBS = text.words("start stop restart reload kill enable disable mask rm rmi prune run delete apply "
  .. "down scale drain cordon install remove purge upgrade")
local PREFIXES = text.words("sudo xargs nohup exec command time timeout env nice ionice if do then else {")

--- Catches a forgotten "!". It is no security boundary: nobody can know what a shell line does.
---@param line string
---@return string? what the part that looks like a change
return function(line)
  local bare = line:gsub("\\.", "_"):gsub("[\"'].*", function(rest) return (rest:gsub("([\"']).-%1", "_")) end)
    :gsub(">&[%d-]", ""):gsub(">+%s*/dev/null", "")
  if bare:find(">") then return ">" end
  for command in bare:gmatch("[^;&|()`\n]+") do
    local words = text.words(command)
    while words[1] and (text.find(PREFIXES, words[1]) or words[1]:find("^[%d-]") or words[1]:find("^[%w_]+=")) do
      if table.remove(words, 1) == "-u" then table.remove(words, 1) end
    end
    local program = (words[1] or ""):match("[^/]*$")
    if text.find(CHANGING_PROGRAMS, program) then return program end
    for i = 2, #words do
      local is_change = i <= 3 and text.find(MANAGERS, program) and text.find(CHANGING_VERBS, words[i])
        or text.find(CONTROLLERS, program) and text.find(CONTROLLER_VERBS, words[i])
        or program == "sed" and words[i]:find("^%-i") or program == "find" and words[i] == "-delete"
      if is_change then return program .. " " .. words[i] end
    end
  end
  return native.internal("prompt/commands/sh/database_write")(line)
end
