# shellcheck shell=bash
# Sourced after cli.sh by the tests of packages, which run in a lab with ssh.

skip() {
  echo "SKIPPED: $1"
  exit 77
}
((EUID == 0)) || skip "only root can change into another root"

# package END: the only package in build/packages whose name ends so.
package() {
  local found
  found=$(compgen -G "$OPSHOST_SOURCE/build/packages/opshost*$1") ||
    skip "there is no package *$1; make package makes it" >&2
  echo "$found"
}

# note_procedure FOLDER: writes FOLDER/note.lua, which leaves a text on a host of the lab, and what the login needs.
note_procedure() {
  mkdir -p "$1"
  cp "$LAB_SSH_KEY" "$1/key"
  cp "$LAB_SSH_KNOWN_HOSTS" "$1/known_hosts"
  chmod 600 "$1/key"
  local here=${1#root}
  cat >"$1/note.lua" <<LUA
local procedure, ssh = require "ops.procedure", require "ssh"
return procedure.define {
  summary = "Leave a note on a host", uses = { ssh = "change" },
  params = { text = procedure.param.string { doc = "the note" } },
  run = function(ctx, p)
    local host = ssh.connect {
      host = "127.9.0.1", port = $LAB_SSH_PORT, user = "$LAB_SSH_KEY_USER", config = "none",
      key = "$here/key", known_hosts = "$here/known_hosts",
    }
    local function leave(text)
      host:run({ "sh", "-c", 'echo "\$0" >note', text })
      print("the host has: " .. host:read_file("note"):gsub("\n", ""))
    end
    ctx:step("leave the note", { run = function() leave(p.text) end, undo = function() leave("nothing") end })
  end,
}
LUA
}
