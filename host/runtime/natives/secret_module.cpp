#include "host/runtime/natives/secret_module.hpp"

#include "host/runtime/gate/touches_nothing.hpp"
#include "host/runtime/natives/secret_sources.hpp"

namespace opshost::lua {

void declare_secret(Module& module) {
  module.subject(gate::kTouchesNothing);
  module.doc(
      "A secret is opaque: scripts pass it to a binding, and only bindings can read it. It prints as `<***>`. Logs, "
      "errors, plans and the journal also show `***` in place of its value. `opshost help secrets` has the rules.");
  module.observe("env", secret_from_environment, {{"name", "the variable"}}, "Take a secret from the environment",
                 Raises{"secret.not_found"});
  module.observe("file", secret_from_file, {{"path", "a file of mode 0600 or less, owned by you or root"}},
                 "Take a secret from a file, without a line break at its end",
                 Raises{"secret.not_found", "secret.not_private", "secret.not_readable", "secret.empty",
                        "secret.too_large", "secret.blank_lines", "usage.argument"});
  module.observe("input", secret_from_person, {{"question", "the question: \"Password of admin\""}},
                 "Ask at the terminal, with hidden input", Raises{"answer.needed", "secret.empty"},
                 Timeout{std::chrono::hours(24)});
  module.error("secret.not_found", "the variable or file of a secret does not exist", "create it, or correct the name");
  module.error("secret.not_private", "others can read or change the file of a secret",
               "set the file's mode to 0600 and its owner to your user");
  module.error("secret.not_readable", "the file of a secret cannot be read",
               "check the path, and that your user may read the file");
  module.error("secret.blank_lines", "blank lines follow the secret in its file", "delete the blank lines");
  module.error("secret.empty", "the source of a secret is empty", "store the secret there");
  module.error("secret.too_large", "a file or command returns too much text for a secret",
               "use a source that contains only the secret");
}

}  // namespace opshost::lua
