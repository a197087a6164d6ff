#include "bindings/data/inventory/module.hpp"

#include "bindings/data/interruptible.hpp"
#include "bindings/data/inventory/inventory.hpp"
#include "bindings/data/inventory/readers.hpp"
#include "bindings/data/inventory/vault.hpp"
#include "host/runtime/gate/touches_nothing.hpp"
#include "host/runtime/json/document_error.hpp"

namespace opshost::data::inventory {

namespace {

using namespace lua;

struct ParseOptions {
  std::string file{};
  Format format = Format::automatic;
};
OPSHOST_RECORD(ParseOptions, "Options for reading an inventory", (file, "name of the text's source, for errors"),
               (format, "\"auto\" decides by the file extension, then by the first line"))

std::shared_ptr<Inventory> parse(std::string text, const ParseOptions& options) {
  return std::make_shared<Inventory>(std::move(text), options.file, options.format);
}

std::shared_ptr<Inventory> parse_all(std::vector<InventoryText> texts, const std::string& name,
                                     std::optional<AnsibleProject> project) {
  return std::make_shared<Inventory>(std::move(texts), name, std::move(project));
}

void declare_errors(Module& module) {
  module.error<DocumentPlace>("inventory.syntax", "the text is not a valid inventory",
                              "fix the syntax at the line and column in the message");
  module.error<DocumentPlace>("inventory.circle", "groups contain each other, or hosts are each other's jump host",
                              "remove one link of the cycle that the message shows");
  module.error<DocumentPlace>("inventory.conflict", "two settings of a host contradict each other",
                              "remove one of the two settings in the message");
  module.error<DocumentPlace>("inventory.duplicate_host",
                              "a group lists a host twice; never raised, the host counts once",
                              "nothing to do; if a variable has two values, the last one counts");
  module.error<DocumentPlace>("inventory.unknown_host", "the inventory has no host with this name",
                              "check the spelling");
  module.error<DocumentPlace>("inventory.unknown_group", "the inventory has no group with this name",
                              "check the spelling, or define the group");
  module.error<DocumentPlace>("inventory.value", "a connection detail has an invalid value",
                              "write a value of the kind that the message expects");
  module.observe(
      "unsafe_texts", [] { return std::vector<std::string>(unsafe_templates().begin(), unsafe_templates().end()); }, {},
      "The templates that are marked with !unsafe", Hidden{});
  module.error<DocumentPlace>("inventory.template",
                              "the value is a template, \"{{ ... }}\", which only Ansible can render",
                              "write the value itself, or a reference to the secret");
  module.error<DocumentPlace>(
      "inventory.encrypted", "the file or value is in a vault, and there is no password",
      "use --vault-password-file, or set ANSIBLE_VAULT_PASSWORD_FILE; a bundle also needs the original vault");
  module.error<DocumentPlace>(
      "inventory.plain_secret", "the inventory contains a plain-text password",
      "store the password in the environment, a file of mode 0600 or a password store, and refer to it there");
  module.error<DocumentPlace>(
      "inventory.left_out", "`opshost bundle` omitted the value of this variable",
      "write the value at the position in the message, or make the bundle with --variables NAME");
  module.error("inventory.limit", "the selection of hosts is invalid",
               "separate the terms by commas: 'db*,!db3,@group'");
}

}  // namespace

void declare(Module& module) {
  module.subject(gate::kTouchesNothing);
  module.doc(
      "An inventory is a YAML or INI file in Ansible's format. It has hosts (also as ranges, `db[1-9]`), groups, "
      "nested groups and variables. The variable defined closest to the host wins. `address`, `port`, `user`, `key`, "
      "`known_hosts`, `password` and `via`, or Ansible's names for them, configure the connection. A password must be "
      "a secret reference, such as `env:NAME`. `ssh` follows the options in `ansible_ssh_common_args` and "
      "`ansible_ssh_extra_args`.\n\n"
      "Sudo's password may be plain text, in `ansible_become_password`. `ssh` uses it as a secret: scripts cannot "
      "read it, and journals, bundles and the pods of a fleet do not get it. A resume reads it from the file of "
      "`--inventory` again.\n\n"
      "`load` also takes directories and executable scripts, and reads `group_vars/` and `host_vars/` in Ansible's "
      "order. Templates in the variables of a host are rendered. One that cannot be rendered stays text, and a change "
      "that contains it is refused, unless it is marked with `!unsafe` or `ops.inventory.raw`. Vault values are "
      "secrets, and need `--vault-password-file` or `ANSIBLE_VAULT_PASSWORD_FILE`.\n\n"
      "With the path of an `ansible.cfg`, `load` reads that project as `ansible-playbook` does. Then only Ansible's "
      "names configure the connection, and `address`, `user` and the other plain names are in `vars`. "
      "A plain-text password is a secret there (`opshost help ansible-projects`).\n\n"
      "Booleans are read as in Ansible (`no` in YAML, `False` in INI files). Numbers in quotes or with a leading zero "
      "stay strings. A null variable is nil in `vars`, and `none` in templates.\n\n"
      "Every `connect` takes a host of an inventory, alone or as its `host` (`hosts` of zk): `ssh.connect(host)`, "
      "`mysql.connect({ host = host, user = \"app\" })`. Options in the script override the inventory. Variables for "
      "one binding have its name as a prefix: `mysql_port`, `mysql_password` (by reference), `zk_port`, "
      "`docker_endpoint`, `docker_cert_path`, `ssh_host_key`. Without a `docker_endpoint` docker goes through ssh to "
      "the host's own socket.\n\n"
      "A selection is a comma-separated list of terms: a host, a pattern (`db*`, `db[1-3]`), a group (`@web`); `!` "
      "excludes hosts, and `&` intersects: `'db*,!db3,@web'`.");
  module.example(
      "local inventory = require \"ops.inventory\"\n"
      "local site = inventory.parse(\"[db]\\ndb[1-3] user=admin\\n[web]\\nweb1 address=10.0.0.9\\n\")\n"
      "for _, host in ipairs(site:hosts(\"@db,!db2\")) do print(host.name, host.user) end");
  module.observe("parse", interruptible<parse>,
                 {{"text", "the inventory"}, {"options", "source and format of the text"}},
                 "Read an inventory from a text",
                 Raises{"inventory.syntax", "inventory.circle", "inventory.unknown_group", "inventory.value",
                        "inventory.encrypted", "data.syntax", "data.duplicate_key", "data.limit"});
  module.observe("parse_all", interruptible<parse_all>,
                 {{"texts", "the sources"}, {"name", "for messages"}, {"project", "what ansible.cfg adds"}},
                 "Read an inventory from several texts", Hidden{});
  module.observe("decrypt", decrypt_vault,
                 {{"password", "the password"}, {"salt", "bytes"}, {"mac", "bytes"}, {"ciphertext", "bytes"}},
                 "Decrypt the parts of a vault", Hidden{});
  const Raises of_hosts{"inventory.value",    "inventory.template", "inventory.encrypted",
                        "inventory.circle",   "inventory.syntax",   "data.syntax",
                        "data.duplicate_key", "data.limit",         "inventory.unknown_host"};
  module.type<Inventory>("Inventory", "Hosts and groups of a site", &Inventory::subject)
      .observe("hosts", &Inventory::hosts, {{"limit", "selection: \"db*,!db3,@group\"; default is all hosts"}},
               "The selected hosts, in the inventory's order", of_hosts,
               Raises{"inventory.unknown_group", "inventory.limit"})
      .observe("names", &Inventory::names, {{"limit", "selection; default is all hosts"}},
               "The names of the selected hosts, in the inventory's order",
               Raises{"inventory.unknown_host", "inventory.unknown_group", "inventory.limit"})
      .observe("host", &Inventory::host, {{"name", "its name"}}, "One host", of_hosts)
      .observe("find_host", &Inventory::find_host, {{"name", "its name"}}, "Find a host by its name", of_hosts,
               Returns{"nil if it does not exist"})
      .observe("group", &Inventory::group, {{"name", "its name"}}, "One group", Raises{"inventory.unknown_group"})
      .observe("groups", &Inventory::groups, {}, "The names of all groups")
      .observe("add_files", interruptible<&Inventory::add_files>, {{"files", "files of group_vars/ and host_vars/"}},
               "Add the variables of files", Hidden{})
      .observe("plain_secret", &Inventory::plain_secret,
               {{"name", "of a host"}, {"address", "of that host"}, {"variable", "its name"}},
               "The plain-text password in a variable", of_hosts, Returns{"nil if there is none"}, Hidden{})
      .observe("members", &Inventory::members, {{"group", "its name"}}, "Its hosts in Ansible's order", Hidden{})
      .observe("needs_filling", &Inventory::needs_filling, {}, "True with templates or vault values", Hidden{})
      .observe("written", &Inventory::written, {{"host", "its name"}}, "The variables as written", Hidden{})
      .observe("own_parts", &Inventory::own_parts, {{"limit", "selection"}}, "What hosts do not inherit", Hidden{})
      .observe("written_value", &Inventory::written_value, {{"host", "its name"}, {"name", "of a variable"}},
               "One variable as written", Hidden{})
      .observe("sources", &Inventory::sources, {{"host", "its name"}}, "The file and line of each variable",
               Raises{"inventory.unknown_host"}, Hidden{})
      .observe("defines", &Inventory::defines, {{"name", "of a variable"}}, "True if anything sets it", Hidden{})
      .observe("fill", &Inventory::fill, {{"host", "its name"}, {"values", "by name"}}, "Set computed values", Hidden{})
      .observe("bundled", &Inventory::for_bundle, {{"named", "variables that are no secrets"}},
               "The inventory for `opshost bundle`", Hidden{});
  declare_errors(module);
}

}  // namespace opshost::data::inventory
