-- The two forms of keepalived.conf in a pair of compute nodes: which one a file has, and how to give it the other one.
-- Only the settings that differ are changed, because each host has its own network interface.
local keepalived = require "keepalived"
local ops = require "ops"
local site = require "hotdb.site"

local M = {}

local EVENTS = { primary = "notify_master", backup = "notify_backup", fault = "notify_fault" }

local function last_word(command) return command[#command] end

local function find_script(conf, argument)
  return ops.list.filter(conf.scripts, function(script) return last_word(script.command) == argument end)[1]
end

-- The vrrp_script that checks the connection. Its last word is that of one of the forms.
local function connect_script(conf)
  local forms = site.keepalived_forms
  return find_script(conf, forms.master.connect) or find_script(conf, forms.backup.connect)
end

local function compare(problems, what, seen, wanted)
  if seen ~= wanted then
    problems[#problems + 1] = ("%s is %s instead of %s"):format(what, tostring(seen or "missing"), tostring(wanted))
  end
end

local function compare_script(problems, script, name)
  if not script then
    problems[#problems + 1] = ("it has no check script with the argument %s"):format(name)
    return
  end
  for _, field in ipairs { "interval", "fall", "rise", "timeout", "weight" } do
    local wanted = site.keepalived_scripts[name][field]
    if wanted then compare(problems, ("%s of %s"):format(field, script.name), script[field], wanted) end
  end
end

--- What a configuration (`keepalived.from_conf`) lacks to have the form of a role, "master" or "backup": a list of
--- texts.
function M.problems(conf, role)
  local form, instance, problems = site.keepalived_forms[role], conf.instances[1], {}
  if #conf.instances ~= 1 then return { ("it has %d VRRP instances instead of one"):format(#conf.instances) } end
  compare(problems, "state", instance.initial == "backup" and "BACKUP" or "MASTER", "BACKUP")
  compare(problems, "priority", instance.priority, form.priority)
  compare(problems, "nopreempt", instance.preempt and "not set" or "set", form.nopreempt and "set" or "not set")
  local connect = connect_script(conf)
  if connect then compare(problems, "the argument of " .. connect.name, last_word(connect.command), form.connect) end
  compare_script(problems, connect, "connect")
  compare_script(problems, find_script(conf, "process"), "process")
  local arguments = {}
  for _, notify in ipairs(instance.notify) do arguments[notify.event] = last_word(notify.command) end
  for event, wanted in pairs(form.notify) do
    compare(problems, "the argument of " .. EVENTS[event], arguments[event], wanted)
  end
  table.sort(problems)
  return problems
end

-- Replaces the last word of a command, and keeps the rest.
local function set_argument(text, path, wanted)
  local words = text:get(path)
  if not words or #words == 0 then
    error(("keepalived.conf has no %s; compare it with the package's file for this role"):format(path[#path]), 0)
  end
  local command = table.concat(words, " ")
  local changed = command:gsub("%S+%s*$", (wanted:gsub("%%", "%%%%")))
  if changed ~= command then text:set(path, '"' .. changed .. '"') end
end

--- Gives the text of a keepalived.conf (`keepalived.edit_conf`) the form of a role. `conf`: the same file, as
--- `keepalived.from_conf` reads it. Doing it again changes nothing.
function M.apply(text, conf, role)
  local form, instance = site.keepalived_forms[role], "vrrp_instance " .. conf.instances[1].name
  text:set({ instance, "priority" }, form.priority)
  if form.nopreempt then text:set({ instance, "nopreempt" }, true) else text:delete({ instance, "nopreempt" }) end
  local connect = connect_script(conf)
  if connect then set_argument(text, { "vrrp_script " .. connect.name, "script" }, form.connect) end
  for event, wanted in pairs(form.notify) do set_argument(text, { instance, EVENTS[event] }, wanted) end
end

--- What a text would lack after `apply`: a list like that of `problems`. Only a person can change that.
function M.remaining(text, role)
  local edited = keepalived.edit_conf(text)
  M.apply(edited, keepalived.from_conf(text), role)
  return M.problems(keepalived.from_conf(edited:text()), role)
end

return M
