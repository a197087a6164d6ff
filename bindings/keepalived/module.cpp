#include "host/runtime/declare/module.hpp"
#include "bindings/keepalived/editor.hpp"
#include "bindings/keepalived/meaning.hpp"
#include "host/cli/binding.hpp"
#include "host/runtime/declare/raw_value.hpp"
#include "host/runtime/gate/touches_nothing.hpp"
#include "host/runtime/json/document_error.hpp"
#include "host/runtime/lua/interrupt.hpp"

namespace opshost::keepalived {

namespace {

using namespace lua;

/// Lets Ctrl-C and deadlines stop `read`, as they stop Lua code.
template <class Read>
auto until_interrupted(lua_State* state, const Read& read) {
  try {
    return read([] { return interrupt_pending(); });
  } catch (const Interrupted&) {  // NOLINT(bugprone-empty-catch): a Lua error must not start in a handler
  }
  raise_interrupt(state);
}

Configuration from_conf(const RawString& source, const ConfOptions& options) {
  return until_interrupted(source.state,
                           [&](MustStop must_stop) { return read_configuration(source.text, options, must_stop); });
}

std::shared_ptr<Editor> edit_conf(const RawString& source, const ConfOptions& options) {
  return until_interrupted(source.state, [&](MustStop must_stop) {
    return std::make_shared<Editor>(std::string(source.text), options, must_stop);
  });
}

/// Scripts cannot compare secrets, and a cluster has to know whether its members have the same password.
bool have_same_value(const Secret& one, const Secret& other) { return one.reveal() == other.reveal(); }

void declare_editor(Module& module) {
  module.observe("edit_conf", edit_conf, {{"text", "the keepalived.conf"}, {"options", "source of the text"}},
                 "Edit a keepalived.conf in place: everything else is preserved byte for byte",
                 Raises{"keepalived.syntax", "data.limit"}, Returns{"the text; its text() returns the changed one"},
                 Example{"local keepalived = require \"keepalived\"\n"
                         "local conf = keepalived.edit_conf(\"vrrp_instance VI_1 {\\n  priority 100 # db1\\n}\\n\")\n"
                         "conf:set({ \"vrrp_instance VI_1\", \"priority\" }, 90)\n"
                         "print(conf:text())"});
  const char* path = "the first words of each statement along the path: {\"vrrp_instance VI_1\", \"priority\"}";
  module.type<Editor>("ConfText", "A keepalived.conf that is being edited", &Editor::subject)
      .observe("get", &Editor::get, {{"path", path}}, "Read the values after a keyword",
               Returns{"{} for a keyword without a value; nil if there is none; passwords are secrets"},
               Raises{"keepalived.edit", "usage.argument"})
      .observe("set", &Editor::set,
               {{"path", path},
                {"value", "the text as written in the file, a number, a secret, or true for a bare keyword"}},
               "Set the value of a statement, and add the statement if it is missing",
               Raises{"keepalived.edit", "usage.argument"})
      .observe("delete", &Editor::erase, {{"path", path}}, "Delete a statement with its block, if there is one",
               Raises{"keepalived.edit", "usage.argument"})
      .observe("text", &Editor::text, {}, "The current text")
      .observe("masked", &Editor::masked, {}, "The current text, with *** for passwords and keys");
}

void declare(Module& module) {
  module.subject(gate::kTouchesNothing);
  module.doc(
      "`cluster` manages the hosts that share virtual addresses, and `node` a single host. They find the holder of an "
      "address, report problems, and make changes without losing the address. The hosts are connections from "
      "`ssh.connect`, or the module `local`. The `uses` of a procedure lists `ssh` or `local`, not `keepalived`.\n\n"
      "`from_conf` reads keepalived.conf as keepalived does, with includes, definitions and lines for one host only, "
      "and reports problems. `edit_conf` changes single values and keeps every other byte.");
  module.example(
      "local keepalived = require \"keepalived\"\n"
      "local conf = keepalived.from_conf([[\n"
      "vrrp_instance VI_1 {\n"
      "  state BACKUP\n"
      "  interface eth0\n"
      "  virtual_router_id 51\n"
      "  virtual_ipaddress {\n"
      "    192.0.2.1/24\n"
      "  }\n"
      "}\n"
      "]])\n"
      "print(conf.instances[1].name, conf.instances[1].priority)\n"
      "for _, problem in ipairs(conf.problems) do print(problem.severity, problem.line, problem.text) end");
  module.observe("from_conf", from_conf, {{"text", "the keepalived.conf"}, {"options", "source of the text"}},
                 "Read a keepalived.conf", Raises{"keepalived.syntax", "data.limit"},
                 Returns{"its instances, scripts and problems"});
  module.observe("same_secret", have_same_value, {{"one", "a secret"}, {"other", "another one"}}, "Compare two secrets",
                 Hidden{});
  declare_editor(module);
  module.error<DocumentPlace>("keepalived.syntax", "keepalived cannot read the text: a brace or a quote is missing",
                              "add the missing brace or quote near the line in the message");
  module.error("keepalived.edit", "the text cannot be changed safely in place", "edit the line in the message by hand");
}

}  // namespace

cli::Binding binding() {
  return {.modules = {{"keepalived", "Virtual addresses that keepalived moves between hosts", declare}}};
}

}  // namespace opshost::keepalived
