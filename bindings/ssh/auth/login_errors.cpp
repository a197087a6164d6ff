// The errors of a login, for both transports.
#include "bindings/ssh/transport/opening.hpp"

namespace opshost::ssh {

Error ended_login_error(const Progress& progress, const std::string& said, const std::string& tried) {
  std::string message = "the server ended the login: \"" + said + "\"";
  if (!tried.empty()) message += "; it refused " + tried;
  if (said.contains("Too many authentication failures")) {
    message += "; give the right `key`, or agent = false, so that fewer are tried (MaxAuthTries there)";
  }
  // Other final messages ("Server is shutting down") say nothing about the login.
  const bool refused = said.contains("uthentication fail");
  return refused ? progress.failure("ssh.auth", message) : progress.failure("ssh.unreachable", message).retryable();
}

std::string refusal_text(const std::string& accepted, const std::string& tried, const std::string& methods) {
  std::string message = tried.empty() ? "no key or password was available" : "the server refused " + tried;
  if (!accepted.empty()) {
    message = "the server accepted " + accepted + ", and requires another factor (AuthenticationMethods there)" +
              (tried.empty() ? "" : "; it refused " + tried);
  }
  return message + "; it takes " + methods;
}

bool asks_for_password(const std::string& question) { return question.contains("Password"); }

}  // namespace opshost::ssh
