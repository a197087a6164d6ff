#!/usr/bin/env -S opshost run
-- Deletes the containers with a label that have exited more than DAYS ago: delete_old_containers.lua LABEL DAYS
-- `opshost plan delete_old_containers.lua role=build 7` shows which ones.
local docker, ops = require "docker", require "ops"
local param = require("ops.procedure").param

local p = ops.options {
  summary = "Delete the containers with a label that have exited some days ago",
  params = { label = param.string { doc = "NAME or NAME=VALUE" }, days = param.number { doc = "since the exit" } },
  positional = { "label", "days" },
}
assert(p.label ~= "" and p.days >= 0, "LABEL must not be empty, and DAYS not negative")

local engine, old = docker.connect(), {}
for _, summary in ipairs(engine:containers { status = "exited", label = p.label }) do
  local container = engine:container(summary.name)
  local finished = ops.parse_time(container:status().finished_at)
  if os.time() - finished > p.days * 86400 then table.insert(old, container) end
end
for _, container in ipairs(old) do container:delete() end
