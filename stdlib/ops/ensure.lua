-- Ready steps. This file declares them; each one is a file of internal/ensure/steps.
local native = ...

local declare = native.internal("declare")
local frames = native.internal("process/frame")
local Target = native.internal("ensure/target")

local module = declare.module("ops.ensure", "Ready steps for files, users, packages and services, with undo", {
  doc = [[
Each method is one step of a procedure. It changes only what differs, shows its diff in a plan, resumes without a
question, and restores the previous state in a rollback. `uses` needs "change" for the target's module. The target needs
`sh`, and coreutils or BusyBox.

Previous content is kept on the target: in /var/lib/opshost-backups for root, in /var/tmp/opshost-backups-UID for other
users, and beside the journal for `local`. `opshost runs --prune` deletes it. An undo stops if somebody else has changed
the file since the step.

A relative `source` starts at the procedure's file. A file is replaced by a rename, so a mount point cannot be
written.]],
  example = [[
local ensure, machine, procedure = require "ops.ensure", require "local", require "ops.procedure"

return procedure.define {
  summary = "Configure the shop", uses = { ["local"] = "change" },
  run = function(ctx)
    local on = ensure.on(ctx, machine)
    on:directory("shop", { mode = "0750" })
    on:setting("shop/shop.ini", "http.port", 8080, { create = true })
  end,
}]],
})

for _, entry in ipairs {
  { "refused", "the target is not in a state that the step can work on; nothing was changed",
    "remove the cause in the message, then plan, run or {resume} again" },
  { "failed", "a command of a ready step failed on the target",
    'repair the cause in the message, then {resume}; for missing permissions, connect with as_user = "root"' },
  { "invalid", "the `validate` command rejected the new content; the file is unchanged",
    "correct the content or its template, then {resume}" },
  { "archive", "the archive is damaged or unsafe; nothing was unpacked",
    "build or download the archive again, then {resume}" },
  { "checksum", "a download has another SHA-256 than the step expects; the target is unchanged",
    "compare `sha256` with the checksum that the publisher gives, and check the URL; then plan, run or"
    .. " {resume} again" },
  { "no_space", "the file system of the path or of its backup is full",
    "free some space on the target, then {resume}" },
  { "changed", "somebody else has changed what the step manages; it was left as it is",
    "review that change, then {resume}. A rollback keeps it with `--obstacles keep`, or saves and replaces it with"
    .. " `--obstacles restore`" },
  { "no_target", "a rollback would restore a link whose target no longer exists",
    "put that target back and roll back again; `--obstacles keep` undoes everything but the link and its target" },
  { "no_backup", "the backup that an undo needs was deleted, or belongs to another user",
    "{resume} as the user who made the change, or restore the previous state by hand and resume. Without the backup,"
    .. " opshost cannot verify a secret or a directory's content: continue with `--obstacles keep`" },
} do
  module.error("ensure." .. entry[1], entry[2], entry[3])
end

local OWNER = {
  { "owner", "string", "name or number; default: unchanged, or the user of the step" },
  { "group", "string", "name or number; default: unchanged" },
}
local MODE = { { "mode", "string", 'octal; default: unchanged, or "0755" for a new directory' } }
local FILE = {
  { "mode", "string", 'octal; default: unchanged. A new file gets "0644", or "0600" with a secret or a private key.'
    .. " Required if a world-readable file gets a secret, and for a new copy of a private source" },
  { "validate", "string[]",
    'a command that must accept the new file first; "%s" is its path: { "visudo", "-cf", "%s" }. A plan runs it too' },
  { "sensitive", "boolean", "true: no diff is shown or recorded", default = false },
  unpack(OWNER),
}
local EDIT = {
  { "absent", "boolean", "true: remove it", default = false },
  { "create", "boolean", "true: create a missing file", default = false },
  unpack(FILE),
}
local POSITION = {
  { "after", "string", "a Lua pattern: insert after the last matching line; default: at the end" },
  { "before", "string", "a Lua pattern: insert before the first matching line" },
}
local REQUEST = {
  { "headers", "table<string, string|secret>", "headers of the request" },
  { "user", "string", "user name for Basic authentication" },
  { "password", "secret", "its password" },
  { "token", "secret", "a Bearer token" },
  { "proxy", "string|secret", 'a URL, or "none"; default: the environment of the machine that downloads' },
  { "ca_file", "string", "PEM file of trusted CA certificates, on the machine that downloads; default: the system's" },
}
local PATH = { "path", "string", "the path on the target" }
local SOURCE = { "source", "string", "a file of this machine" }
local NAME = { "name", "string", "its name" }

local EXAMPLES = {
  file = [[on:file("/etc/motd", "Managed by opshost\n", { mode = "0644" })]],
  copy = [[on:copy("files/backup.sh", "/opt/backup.sh", { mode = "0755" })]],
  tree = [[on:tree("files/nginx", "/etc/nginx", { delete = true, keep = { "conf.d/site.conf" } })]],
  template = [[on:template("shop.conf.j2", "/etc/shop.conf", { vars = { port = 8080 } })]],
  directory = [[on:directory("/opt/shop", { mode = "0750" })]],
  link = [[on:link("/opt/shop/current", "/opt/shop/1.1")]],
  absent = [[on:absent("/opt/shop/0.9", { recursive = true })]],
  line = [[on:line("/etc/default/shop", "RELEASE=1.1", { match = "^RELEASE=" })]],
  block = [[on:block("/etc/hosts", "192.0.2.11 web1\n192.0.2.12 web2\n")]],
  setting = [[on:setting("/etc/my.cnf", "mysqld.max_connections", 500)]],
  archive = [[on:archive("shop-1.1.tar.gz", "/opt/shop/1.1")]],
  download = [[on:download("https://shop.example/agent", "/opt/agent", { sha256 = ]]
    .. [["9f86d081884c7d659a2feaa0c55ad015a3bf4f1b2b0b822cd15d6c15b0f00a08" })]],
  user = [[on:user("shop", { system = true, shell = "/usr/sbin/nologin" })]],
  group = [[on:group("dba", { gid = 2000 })]],
  package = [[on:package({ "nginx", "curl" }, { update = true })]],
  service = [[on:service("nginx", { state = "running", enabled = true })]],
  sysctl = [[on:sysctl("vm.swappiness", 10)]],
  rebooted = [[on:rebooted { if_exists = "/run/reboot-required" }]],
}

local handle = module.handle("Ensure", "The ready steps for one target")

---@param kind string
---@param doc string
---@param params table[]
---@param timeout string
---@param ... table[]  the fields of its options
local function declare_step(kind, doc, params, timeout, ...)
  local record, fields = "Ensure" .. kind:gsub("^.", string.upper) .. "Options", {}
  for _, list in ipairs { ... } do
    for _, field in ipairs(list) do fields[#fields + 1] = field end
  end
  fields[#fields + 1] = { "name", "string", "the step's name; default: its kind, its subject and the target" }
  fields[#fields + 1] = { "timeout", "duration", "timeout of each command or wait", default = timeout }
  module.record(record, "Options of Ensure:" .. kind, fields)
  params[#params + 1] = { "options", record .. (kind == "download" and "" or "?"), "options of the step" }
  handle.method { kind, params = params, doc = doc, returns = "any", returns_doc = "a StepResult, with `changed`",
    effect = "change", repeatable = true, waits = true, touches = "the target", example = EXAMPLES[kind],
    raises = { "ensure.refused", "ensure.failed", "ensure.changed", "ensure.no_space" },
    run = function(...)
      return native.internal("ensure/resume/record").call(native.internal("ensure/steps/" .. kind), ...)
    end }
end

declare_step("file", "Ensure a file's content and attributes", { PATH, { "content", "string|secret", "all of it" } },
  "60s", FILE)
declare_step("copy", "Ensure that a file equals a local one; at most 64MiB for a container or pod", { SOURCE, PATH },
  "10m", FILE)
declare_step("tree",
  "Ensure that a directory has the files, links and directories of a local one. It needs one probe and, for up to 16MiB"
  .. " of small files, one change. The target needs tar",
  { { "source", "string", "a directory of this machine, with at most 100,000 entries" }, PATH }, "10m", {
    { "delete", "boolean", "true: remove all other entries; they are kept in the backup", default = false },
    { "keep", "string[]", "paths below the directory that `delete` leaves alone, with their content" },
    { "mode", "string", 'of all files; default: unchanged, or "0644" for a new one and "0600" for a private key.'
      .. " Required for a new copy of a private file. A file is executable if its source is" },
    { "directory_mode", "string", 'of all directories; default: unchanged, or "0755" for a new one' },
    { "sensitive", "boolean", "true: no names and diffs are shown or recorded", default = false },
  }, OWNER)
declare_step("template", "Ensure that a file equals a rendered Jinja template (ops.template)", { SOURCE, PATH }, "60s",
  { { "vars", "any", "variables; a host of the inventory also has its own" },
    { "dict_order", '"written"', "the only order of an inventory's dicts; to sort, use `dictsort`" } }, FILE)
declare_step("directory", "Ensure a directory and its parents. An undo removes new ones only if they are empty",
  { PATH }, "60s",
  MODE, OWNER)
declare_step("link", "Ensure a symbolic link; it is switched atomically",
  { PATH, { "target", "string", "what it points to" } },
  "60s", { { "replace", "boolean", "true: replace a file; it is kept in the backup", default = false } }, OWNER)
declare_step("absent", "Ensure that a path does not exist. It moves to the backup, where it still uses disk space. To"
  .. " free a full disk, call Host:delete in a ctx:step", { PATH }, "10m",
  { { "recursive", "boolean", "true: also a directory that is not empty", default = false } })
declare_step("line", "Ensure one line of a text of at most 16MiB",
  { PATH, { "line", "string|secret", "without a line break" } }, "60s",
  { { "match", "string", "a Lua pattern: the last matching line is replaced, and a comment only if no other line"
    .. " matches; with `absent`, all are removed. If `line` itself does not match, all matching lines but comments are"
    .. " replaced" },
    { "regex", "string", "like `match`, but a regular expression (PCRE2)" },
    { "backrefs", "boolean", "true: `line` has groups of the matching line: \\1 or \\g<name> of `regex`, %1 of `match`."
      .. " No line is added, so the step is refused without a match", default = false } },
    POSITION, EDIT)
declare_step("block", "Ensure the lines between two markers", { PATH, { "text", "string|secret", "the lines" } }, "60s",
  { { "marker", "string", "identifies the block; {mark} becomes BEGIN and END", default = "# {mark} opshost" } },
    POSITION, EDIT)
declare_step("setting", "Ensure one value of an INI, YAML, JSON, XML, properties, shell, .env or `key value` text",
  { PATH, { "key", "any", 'a path as in the editors of `data`: "mysqld.port"' },
    { "value", "any", "the value, or a secret" } },
  "60s", {
    { "format", '"ini"|"yaml"|"json"|"xml"|"properties"|"shell"|"dotenv"|"key value"', "default: by the file's name" },
    { "dialect", "string", 'for INI, as in data.edit_ini; for `key value`, "sshd", "redis" or "postgresql"' },
    { "also", "table<string, any>", "further values by their keys, which change in the same write of the file" },
  }, EDIT)
declare_step("archive",
  "Unpack a tar or zip archive into a new or empty directory, completely or not at all. Deleted members are added"
  .. " again, and edited ones stay. `owner` and `group` apply to all members. Needs GNU tar on this machine",
  { { "source", "string", "a file of this machine; or a URL, which this machine downloads as for `download`" }, PATH },
  "10m", {
    { "strip", "integer", "leading components to remove from each name", default = 0 },
    { "sha256", "string", "the checksum of a URL's content; required with a URL" },
    { "remote", "boolean", "true: `source` is a file on the target, which then needs GNU tar", default = false },
  }, MODE, OWNER, REQUEST)
declare_step("download",
  "Ensure that a file has the content of a URL. This machine downloads it once for all targets, also in a plan, so they"
  .. ' need no internet access; `uses` needs http = "observe". At most 64MiB for a container or pod',
  { { "url", "string|secret", "http or https" }, PATH }, "10m", {
    { "sha256", "string", "the checksum of the content; a file that has it is not downloaded again", required = true },
    { "direct", "boolean", "true: the target downloads it with curl or wget; a plan cannot verify the checksum",
      default = false },
  }, REQUEST, FILE)
declare_step("user", "Ensure an account. An undo removes a new one, but never its home directory", { NAME }, "60s", {
  { "uid", "integer", "its number" },
  { "group", "string", "its primary group; default for a new user: a group with its name" },
  { "groups", "string[]", "supplementary groups; other memberships are kept" },
  { "home", "string", "its home directory; an existing one is not moved" },
  { "shell", "string", "its login shell" },
  { "comment", "string", "its full name" },
  { "system", "boolean", "true: a new user is a system account", default = false },
  { "create_home", "boolean", "create the home directory of a new user; default: unless `system`" },
  { "absent", "boolean", "true: remove the account, and keep its files. An undo restores it with its ids, groups and"
    .. " password" },
})
declare_step("group", "Ensure a group of accounts", { NAME }, "60s", {
  { "gid", "integer", "its number" },
  { "system", "boolean", "true: a new group is a system group", default = false },
})
declare_step("package",
  "Ensure packages with apt, dnf or yum. An undo removes new ones with their new dependencies, and"
  .. " keeps their configuration and data. With `version` or files, the step upgrades or downgrades. It saves the"
  .. " replaced packages on the target first, and an undo installs them again. Holds and edited configuration stay",
  { { "names", "any", "one or a list: NAME, NAME=VERSION, or a .deb or .rpm file of this machine" } },
  "10m", {
  { "version", "string", 'the version of those without their own: "1:10.11.6-1", or "1:10.11.*" for any that begins so.'
    .. " With dnf, epoch and release are optional" },
  { "replaces", "string[]", "packages to remove in the same transaction; needs versions or files" },
  { "remote", "boolean", "true: the files are on the target", default = false },
  { "restart", "boolean", "false: the packages' scripts neither start, stop nor restart services; but those of a new"
    .. " package stop them in an undo", default = true },
  { "absent", "boolean", "true: remove them; refused if other packages need them", default = false },
  { "update", "boolean", "true: refresh the package lists before an installation", default = false },
})
declare_step("service", "Ensure that a service is running or stopped, enabled or disabled", { NAME }, "60s", {
  { "state", '"running"|"stopped"', 'default: "running", or unchanged if `enabled` is given' },
  { "enabled", "boolean", "whether it starts at boot; default: unchanged" },
})
declare_step("sysctl", "Ensure a kernel parameter, now and after a reboot",
  { NAME, { "value", "any", "a text or an integer" } },
  "60s", { { "file", "string", "the file that keeps it", default = "/etc/sysctl.d/zz-opshost.conf" } })
declare_step("rebooted", "Reboot a host once in this run, and wait until it is up. It has no undo", {}, "10m", {
  { "if_exists", "string", 'reboot only if this file exists: "/run/reboot-required"' },
  { "command", "string[]", 'default: { "reboot" }' },
})

module.record("EnsureStoppedOptions", "Options of Ensure:stopped", {
  { "verify", "function", "the health check after the start. Returns a boolean and the observed state" },
  { "verify_undo", "function", "the health check in a rollback; default: `verify`" },
  { "name", "string", "the block's name; default: the service, \"stopped\" and the target" },
  { "timeout", "duration", "how long to wait for `verify`. The stop and the start may take 120s, or this long if that"
    .. " is more", default = "60s" },
  { "every", "duration", "pause between two checks", default = "1s" },
})
handle.method { "stopped",
  params = { { "name", "string", "of the service" }, { "options", "EnsureStoppedOptions", "its health check" },
    { "body", "function", "the steps that need the service stopped" } },
  returns = "any", returns_doc = "the result of body", waits = true,
  raises = { "ensure.refused", "service.not_found", "procedure.goal", "answer.needed" },
  doc = "Stop a service, run the body, start the service, and wait until it is healthy. This is a ctx:during block, so"
    .. " a rollback stops and starts the service around its undos. A service that was not running stays stopped, and so"
    .. " does one whose body has failed. The service keeps running if the run has changed nothing so far, and the body"
    .. " reaches only handlers, and ready steps that have nothing to do",
  example = 'on:stopped("nginx", {}, function() on:absent("/var/cache/nginx/index") end)',
  run = function(...) return native.internal("ensure/steps/stopped")(...) end,
}

module.record("TargetOptions", "How ready steps work on a target", {
  { "as_user", "string|boolean", "the user of all steps; default: that of the connection; false: the login" },
  { "container", "string", "for a pod: its container" },
  { "backups", "string", "an absolute path: the directory for backups on the target, owned by that user" },
})

---@param ctx any
---@param caller string
local function check_context(ctx, caller)
  if ctx and rawequal(ctx, native.internal("process/definitions").context) then return end
  frames.fail("usage.argument", caller .. ": the first argument must be the `ctx` of a procedure's `run`")
end

module.fn { "on",
  params = { { "ctx", "any", "the procedure's context" },
    { "target", "any", "the module `local`, a host from ssh.connect, a container or a pod" },
    { "options", "TargetOptions?", "user and backups" } },
  returns = "Ensure",
  doc = "The ready steps for a target; nothing is sent yet",
  run = function(ctx, place, options)
    check_context(ctx, "ops.ensure.on")
    if options.backups and not options.backups:find("^/%C+$") then
      frames.fail("usage.argument",
        "ops.ensure.on: `backups` must be an absolute path, got " .. native.describe(options.backups))
    end
    local target = Target.new(place, options)
    return handle.new(target, "ready steps on " .. (target.name or "this machine"))
  end,
}

module.fn { "planned_files",
  params = { { "target", "any", "the module `local`, a host from ssh.connect, a container or a pod" },
    { "directory", "string", "a directory of the target" } },
  returns = "any",
  returns_doc = "path below the directory -> its text or a secret; false if it is removed or its text is unknown",
  doc = "The files that the ready steps so far in a plan would change, for your own step that depends on them."
    .. " In a run the result is empty",
  example = [[
local machine = require "local"
local planned = require("ops.ensure").planned_files(machine, ".")["hosts.ini"]
print(planned == nil and machine.read_file "hosts.ini" or planned)]],
  run = function(place, directory)
    if not native.is_plan() then return {} end
    return native.internal("ensure/paths/planned_files")(Target.new(place, {}), directory)
  end,
}

native.internal("ensure/declarations")(module, check_context)

module.exports.absent = native.internal("ensure/absent_value")

module.record("StepDefinition", "Your own kind of ready step", {
  { "kind", "string", 'what it manages, for the names of steps: "variable"', required = true },
  { "read", "function", "called as read(target, name, wanted); only reads. Returns a table of attributes, or"
    .. " `ensure.absent` if the thing does not exist. Values are compared as texts, and tables as JSON",
    required = true },
  { "apply", "function", "called as apply(target, name, wanted, current), again if a resume finds the goal not reached."
    .. " `wanted`, or one of its attributes, may be `ensure.absent`: remove that", required = true },
  { "restore", "function", "called as restore(target, name, before, current) in a rollback; default: `apply`."
    .. " `before` has no secret attributes" },
  { "secret", "string[]", "attributes that are never shown or journaled. A step with one has an undo only with"
    .. " `restore`" },
  { "timeout", "duration", "how long `read` may still show the old state after `apply`", default = "0s" },
})

module.fn { "define",
  params = { { "definition", "StepDefinition", "how to read and change it" } },
  returns = "any",
  returns_doc = "a function(ctx, target, name, wanted, {name = STEP}?) that makes one step and returns its StepResult",
  doc = "Define your own ready step. It changes only what differs, shows old and new values in a plan, checks its"
    .. " result, resumes without a question, and has an undo that stops at somebody else's change",
  example = [[
local ensure, machine, procedure = require "ops.ensure", require "local", require "ops.procedure"

local flag = ensure.define {
  kind = "flag",
  read = function(here, path) return here.exists(path) and { reason = here.read_file(path) } or ensure.absent end,
  apply = function(here, path, wanted)
    if wanted == ensure.absent then here.delete(path) else here.write_file(path, wanted.reason) end
  end,
}

return procedure.define { summary = "Begin the maintenance", uses = { ["local"] = "destroy" },
  run = function(ctx) flag(ctx, machine, "maintenance", { reason = "upgrade" }) end }]],
  run = function(definition)
    return function(ctx, target, name, wanted, options)
      check_context(ctx, "the ready step " .. definition.kind)
      for key in pairs(options or {}) do
        if key ~= "name" then
          frames.fail("usage.argument", ("the ready step %s has only the option `name`, got %s"):format(definition.kind,
            native.describe(key)))
        end
      end
      local function make(...) return native.internal("ensure/defined")(definition, ...) end
      return native.internal("ensure/resume/record").call(make, target, native.normalize("string", name, "its name"),
        wanted, options or {})
    end
  end,
}

return module.seal()
