// The engine of the docker command, by the files it keeps and the variables it reads.
#include "bindings/docker/engine/command_context.hpp"

#include <doctest/doctest.h>

#include <cstdlib>
#include <filesystem>
#include <fstream>

#include "bindings/docker/engine/endpoint.hpp"
#include "host/runtime/base/error.hpp"

using namespace opshost;
using namespace opshost::docker;

namespace {

/// SHA-256 of "prod", under which the command files that context.
const std::string kProd = "6754af9632a2745e85c293e5aac0863370d9bd3330b9938c00cadfd215227d77";

/// What `docker context create` and `docker context use` leave, in a folder of its own.
class DockerCommand {
 public:
  DockerCommand() : folder_(std::filesystem::current_path().string() + "/docker-command") {
    forget();
    setenv("DOCKER_CONFIG", folder_.c_str(), 1);
  }
  ~DockerCommand() {
    forget();
    std::filesystem::remove_all(folder_);
  }
  DockerCommand(const DockerCommand&) = delete;
  DockerCommand& operator=(const DockerCommand&) = delete;

  [[nodiscard]] const std::string& folder() const { return folder_; }
  void write(const std::string& path, const std::string& text) const {
    const auto file = std::filesystem::path(folder_) / path;
    std::filesystem::create_directories(file.parent_path());
    std::ofstream(file) << text;
  }
  void use(const std::string& name) const {
    write("config.json", R"({"auths": {}, "currentContext": ")" + name + "\"}");
  }
  void create_prod(const std::string& host) const {
    write("contexts/meta/" + kProd + "/meta.json",
          R"({"Name":"prod","Metadata":{},"Endpoints":{"docker":{"Host":")" + host + R"(","SkipTLSVerify":false}}})");
  }

 private:
  static void forget() {
    for (const char* name : {"DOCKER_CONFIG", "DOCKER_CONTEXT", "DOCKER_HOST"}) unsetenv(name);
  }
  std::string folder_;
};

std::string refusal() {
  try {
    return "taken: " + endpoint_of(std::nullopt, {}).text;
  } catch (const Error& error) {
    CHECK(error.code() == "usage.argument");
    return error.message();
  }
}

}  // namespace

TEST_CASE("the current context names the engine, DOCKER_CONTEXT another one, DOCKER_HOST wins") {
  const DockerCommand command;
  CHECK(endpoint_of(std::nullopt, {}).path == "/var/run/docker.sock");
  command.create_prod("unix:///srv/prod.sock");
  command.use("prod");
  CHECK(endpoint_of(std::nullopt, {}).path == "/srv/prod.sock");
  CHECK(endpoint_of("unix:///given", {}).path == "/given");
  setenv("DOCKER_CONTEXT", "default", 1);
  CHECK(endpoint_of(std::nullopt, {}).path == "/var/run/docker.sock");
  command.use("");
  setenv("DOCKER_CONTEXT", "prod", 1);
  CHECK(endpoint_of(std::nullopt, {}).path == "/srv/prod.sock");
  setenv("DOCKER_HOST", "unix:///host.sock", 1);
  CHECK(endpoint_of(std::nullopt, {}).path == "/host.sock");
}

TEST_CASE("a context over TCP speaks TLS where it has certificates, with those it has") {
  const DockerCommand command;
  command.create_prod("tcp://h1:2376");
  command.use("prod");
  CHECK_FALSE(endpoint_of(std::nullopt, {}).tls);
  const std::string tls = command.folder() + "/contexts/tls/" + kProd + "/docker";
  command.write("contexts/tls/" + kProd + "/docker/ca.pem", "x");
  auto endpoint = endpoint_of(std::nullopt, {});
  REQUIRE(endpoint.tls);
  CHECK(endpoint.host == "h1");
  CHECK(endpoint.tls->ca == tls + "/ca.pem");
  CHECK(endpoint.tls->certificate.empty());
  CHECK(endpoint.tls->verify);
  command.write("contexts/tls/" + kProd + "/docker/cert.pem", "x");
  command.write("contexts/tls/" + kProd + "/docker/key.pem", "x");
  CHECK(endpoint_of(std::nullopt, {}).tls->key == tls + "/key.pem");
  CHECK(endpoint_of(std::nullopt, {.ca_file = "/own.pem"}).tls->ca == "/own.pem");
}

TEST_CASE("a context that cannot be followed is an error, and never the engine of this machine") {
  const DockerCommand command;
  const std::string config = command.folder() + "/config.json";
  command.use("prod");
  CHECK(refusal() == "the docker command is set to the context \"prod\" (currentContext in " + config +
                         "), which does not exist; `docker context ls` lists the contexts. Or give the endpoint");
  command.create_prod("ssh://admin@h1");
  CHECK(refusal() == "the endpoint \"ssh://admin@h1\" needs the module ssh");
  command.write("contexts/meta/" + kProd + "/meta.json", R"({"Name":"prod","Endpoints":{}})");
  CHECK(refusal() == "the docker command is set to the context \"prod\" (currentContext in " + config +
                         "), which names no engine (" + command.folder() + "/contexts/meta/" + kProd +
                         "/meta.json); give the endpoint");
  command.write("config.json", "{");
  CHECK(refusal().find("it selects the engine of the docker command: give the endpoint, or set DOCKER_HOST") !=
        std::string::npos);
  command.write("config.json", "\n");
  CHECK(refusal() == "taken: unix:///var/run/docker.sock");
}

TEST_CASE("DOCKER_HOST in the forms that the command takes") {
  const DockerCommand command;
  const auto taken = [](const char* host) {
    setenv("DOCKER_HOST", host, 1);
    return refusal();
  };
  CHECK(taken("h1:2376") == "taken: tcp://h1:2376");
  CHECK(taken("tcp://h1") == "taken: tcp://h1:2375");
  CHECK(taken("tcp://:2376") == "taken: tcp://localhost:2376");
  CHECK(taken("tcp://[fd00::7]") == "taken: tcp://[fd00::7]:2375");
  CHECK(taken("unix://") == "taken: unix:///var/run/docker.sock");
  CHECK(taken(" /run/docker.sock ") == "taken: unix:///run/docker.sock");
  CHECK(taken("npipe:////./pipe/docker_engine") ==
        "the endpoint is \"npipe:////./pipe/docker_engine\"; write unix:///PATH, tcp://HOST:PORT or ssh://HOST");
}
