#pragma once
// The engine selected for the docker command of this user: `docker context use`, DOCKER_CONTEXT.
#include <optional>
#include <string>

namespace opshost::docker {

struct CommandContext {
  std::string name{};
  std::string where{};       ///< where it was selected: "DOCKER_CONTEXT", "currentContext in /root/.docker/config.json"
  std::string endpoint{};    ///< "tcp://h1:2376"; empty: the default socket
  std::string tls_folder{};  ///< may contain ca.pem, cert.pem and key.pem; empty: none
};

/// nullopt: no context is selected. Throws Error("usage.argument") if the selected context is missing or unreadable.
std::optional<CommandContext> command_context();

/// The folder with the user's settings of the docker command: DOCKER_CONFIG, or ~/.docker. Empty: there is no home.
std::string command_folder();

}  // namespace opshost::docker
