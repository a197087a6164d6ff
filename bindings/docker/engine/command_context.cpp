#include "bindings/docker/engine/command_context.hpp"

#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <map>
#include <sstream>

#include "host/runtime/base/digest.hpp"
#include "host/runtime/base/error.hpp"
#include "host/runtime/json/record.hpp"

namespace opshost::docker {

namespace {

/// Name of the context that always exists.
constexpr const char* kDefault = "default";

struct CommandConfig {
  std::string current_context{};
};
OPSHOST_RECORD(CommandConfig, "config.json of the docker command", (current_context, ""))
struct ContextEndpoint {
  std::string host{};
};
OPSHOST_RECORD(ContextEndpoint, "An endpoint of a context", (host, ""))
struct StoredContext {
  std::map<std::string, ContextEndpoint> endpoints{};
};
OPSHOST_RECORD(StoredContext, "meta.json of a context", (endpoints, ""))

std::string variable(const char* name) {
  const char* value = std::getenv(name);
  return value != nullptr ? value : "";
}

std::string in_quotes(const std::string& text) { return describe(Value(text), 300); }

/// nullopt: the file does not exist.
std::optional<std::string> text_of(const std::string& path) {
  std::error_code problem;
  if (!std::filesystem::exists(path, problem) && !problem) return std::nullopt;
  const std::ifstream file(path, std::ios::binary);
  std::ostringstream text;
  text << file.rdbuf();
  if (problem || !file) {
    throw Error("usage.argument", "cannot read " + path +
                                      ", which selects the engine of the docker command: give the endpoint, or set "
                                      "DOCKER_HOST");
  }
  return text.str();
}

template <class T>
T read(const std::string& text, const std::string& path) {
  try {
    return json::read<T>(text, path);
  } catch (const Error& error) {
    throw Error("usage.argument", error.message() +
                                      "; it selects the engine of the docker command: give the endpoint, or set "
                                      "DOCKER_HOST");
  }
}

/// The name of the selected context, and who selected it; empty if none is selected.
CommandContext chosen(const std::string& folder) {
  if (auto name = variable("DOCKER_CONTEXT"); !name.empty())
    return {.name = std::move(name), .where = "DOCKER_CONTEXT"};
  const std::string path = folder + "/config.json";
  const auto text = folder.empty() ? std::nullopt : text_of(path);
  // The docker command treats an empty file like a missing one.
  if (!text || text->find_first_not_of(" \t\r\n") == std::string::npos) return {};
  return {.name = read<CommandConfig>(*text, path).current_context, .where = "currentContext in " + path};
}

}  // namespace

std::string command_folder() {
  if (auto folder = variable("DOCKER_CONFIG"); !folder.empty()) return folder;
  const std::string home = variable("HOME");
  return home.empty() ? home : home + "/.docker";
}

std::optional<CommandContext> command_context() {
  const std::string folder = command_folder();
  auto context = chosen(folder);
  if (context.name.empty() || context.name == kDefault) return std::nullopt;
  const std::string id = sha256_hex(context.name);
  const std::string path = folder + "/contexts/meta/" + id + "/meta.json";
  const auto text = folder.empty() ? std::nullopt : text_of(path);
  if (!text) {
    throw Error("usage.argument", "the docker command is set to the context " + in_quotes(context.name) + " (" +
                                      context.where +
                                      "), which does not exist; `docker context ls` lists the contexts. Or give the "
                                      "endpoint");
  }
  const auto stored = read<StoredContext>(*text, path);
  const auto endpoint = stored.endpoints.find("docker");
  if (endpoint == stored.endpoints.end()) {
    throw Error("usage.argument", "the docker command is set to the context " + in_quotes(context.name) + " (" +
                                      context.where + "), which names no engine (" + path + "); give the endpoint");
  }
  context.endpoint = endpoint->second.host;
  const std::string tls = folder + "/contexts/tls/" + id + "/docker";
  std::error_code problem;
  if (std::filesystem::exists(tls, problem)) context.tls_folder = tls;
  return context;
}

}  // namespace opshost::docker
