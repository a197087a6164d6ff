-- One step that writes a file of a host.
local machine = require "local"
local procedure = require "ops.procedure"
local ssh = require "ssh"
local param = procedure.param

return procedure.define {
  summary = "One file",
  params = {
    path = param.string { doc = "of the file there" },
    enough = param.string { default = "", doc = "a file here with which the step has nothing to do any more" },
    needs = param.string { default = "", doc = "a file here without which the run fails after that step" },
    put = param.boolean { default = false, doc = "copy it from this machine" },
    as_user = param.string { default = "", doc = "the user to write it as" },
  },
  uses = { ssh = "change", ["local"] = "observe" },
  run = function(ctx, p)
    local host = ssh.connect {
      host = "127.9.0.1", port = tonumber(os.getenv "LAB_SSH_PORT"), user = os.getenv "LAB_SSH_KEY_USER",
      key = os.getenv "LAB_SSH_KEY", known_hosts = os.getenv "LAB_SSH_KNOWN_HOSTS",
    }
    local function is_enough() return machine.exists(p.enough) ~= nil end
    ctx:step("write", {
      done = p.enough ~= "" and is_enough or nil,
      trust_done = p.enough ~= "" or nil,
      run = function()
        if p.put then return host:put("new", p.path) end
        host:write_file(p.path, "new\n", { as_user = p.as_user ~= "" and p.as_user or nil })
      end,
    })
    if p.needs == "" then return end
    ctx:step("check", { run = function() assert(machine.exists(p.needs), "not yet") end })
  end,
}
