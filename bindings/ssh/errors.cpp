#include "bindings/ssh/errors.hpp"

namespace opshost::ssh {

const char* stage_name(Stage stage) {
  const char* found = "";
  opshost_enum_choices(&stage, [&](Stage choice, const char* name) {
    if (choice == stage) found = name;
  });
  return found;
}

Error lost_command(const std::string& name, const std::string& message) {
  const ValueMap hints{{"says_maybe_applied", true}};
  return Error("ssh.lost", name + ": command: " + message)
      .on(name)
      .maybe_applied()
      .with(ValueMap{{"internal", ValueMap{{"hints", hints}}}});
}

Error lost_error(const std::string& name, Stage stage, const std::string& why) {
  return Error("ssh.lost", name + ": " + stage_name(stage) + ": the connection was lost: " + why).on(name);
}

}  // namespace opshost::ssh
