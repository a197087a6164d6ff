#pragma once
// Procedures on many hosts, which are loopback addresses of the lab's sshd.
#include <filesystem>
#include <string>

#include "tests/bench/child.hpp"

namespace opshost::bench {

/// Returns inside of a lab with sshd; elsewhere the program starts again in one.
void enter_ssh_lab(char** argv);

class ManyHosts {
 public:
  explicit ManyHosts(std::string opshost);
  ~ManyHosts();
  ManyHosts(const ManyHosts&) = delete;
  ManyHosts& operator=(const ManyHosts&) = delete;

  /// A folder in memory, where a sync costs nothing.
  [[nodiscard]] const std::filesystem::path& folder() const { return folder_; }
  /// Runs a procedure of tests/bench/scripts, with its journal in a new folder below `disk`.
  Usage run_procedure(const std::filesystem::path& disk, const std::string& script, const Words& flags);
  /// The same for one change on each of `count` hosts.
  Usage change_hosts(const std::filesystem::path& disk, int count);

 private:
  std::string opshost_;
  std::filesystem::path folder_;
  int runs_ = 0;
};

}  // namespace opshost::bench
