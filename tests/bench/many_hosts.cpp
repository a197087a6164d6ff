#include "tests/bench/many_hosts.hpp"

#include <unistd.h>

#include <cstdlib>
#include <fstream>
#include <utility>

namespace opshost::bench {

namespace {

std::string of_lab(const char* name) {
  const char* value = std::getenv(name);
  if (value == nullptr) give_up(std::string("the lab has no ") + name);
  return value;
}

}  // namespace

void enter_ssh_lab(char** argv) {
  if (std::getenv("LAB_SSH_PORT") != nullptr) return;
  execl(OPSHOST_IN_LAB, OPSHOST_IN_LAB, "ssh", "--", argv[0], argv[1], nullptr);
  give_up("cannot start " OPSHOST_IN_LAB);
}

ManyHosts::ManyHosts(std::string opshost)
    : opshost_(std::move(opshost)), folder_("/dev/shm/opshost_bench." + std::to_string(::getpid())) {
  std::filesystem::create_directory(folder_);
  std::ofstream(folder_ / "known_hosts") << "[127.9.*]:" << of_lab("LAB_SSH_PORT") << ' '
                                         << std::ifstream(of_lab("LAB_SSH_KEYS") + "/host_ed25519.pub").rdbuf();
}

ManyHosts::~ManyHosts() {
  std::error_code ignored;
  std::filesystem::remove_all(folder_, ignored);
}

Usage ManyHosts::run_procedure(const std::filesystem::path& disk, const std::string& script, const Words& flags) {
  const auto state = disk / ("state" + std::to_string(++runs_));
  ::setenv("OPSHOST_STATE", state.c_str(), 1);
  Words command{opshost_, "run", OPSHOST_BENCH_SCRIPTS "/" + script};
  command.insert(command.end(), flags.begin(), flags.end());
  return run(command);
}

Usage ManyHosts::change_hosts(const std::filesystem::path& disk, int count) {
  constexpr int kOfNetwork = 250;
  std::string hosts;
  for (int i = 0; i < count; ++i) {
    hosts +=
        (i == 0 ? "127.9." : ",127.9.") + std::to_string(i / kOfNetwork) + "." + std::to_string(1 + i % kOfNetwork);
  }
  return run_procedure(disk, "many_hosts.lua", {"--hosts", hosts, "--known-hosts", folder_ / "known_hosts"});
}

}  // namespace opshost::bench
