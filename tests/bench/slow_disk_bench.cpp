// A procedure whose journal is on a disk with slow syncs, beside the same with its journal in memory. slow_disk_bench
// OPSHOST; brings sshd of the lab up for itself, and needs FUSE.
#include <signal.h>
#include <sys/mount.h>
#include <unistd.h>

#include <chrono>
#include <cstdio>
#include <fstream>
#include <thread>

#include "tests/bench/many_hosts.hpp"
#include "tests/bench/report.hpp"

namespace opshost::bench {

namespace {

namespace fs = std::filesystem;

constexpr int kSkipped = 77;

/// A FUSE file system. Only the lab sees it.
class SlowDisk {
 public:
  SlowDisk(const fs::path& folder, int sync_ms) : path_(folder / ("disk" + std::to_string(sync_ms))) {
    const fs::path files = path_.string() + ".files";
    fs::create_directory(path_);
    fs::create_directory(files);
    const std::ofstream mark(files / "mounted");
    server_ = start({"/usr/bin/python3", OPSHOST_SLOW_DISK, files, path_, std::to_string(sync_ms)}, STDOUT_FILENO);
    const double give_up_at = wall() + 10;
    while (!is_mounted() && wall() < give_up_at) std::this_thread::sleep_for(std::chrono::milliseconds(20));
  }
  ~SlowDisk() {
    ::umount2(path_.c_str(), MNT_DETACH);
    ::kill(server_, SIGKILL);
    wait_for(server_, 0);
  }
  SlowDisk(const SlowDisk&) = delete;
  SlowDisk& operator=(const SlowDisk&) = delete;

  [[nodiscard]] bool is_mounted() const { return fs::exists(path_ / "mounted"); }
  [[nodiscard]] const fs::path& path() const { return path_; }

 private:
  fs::path path_;
  pid_t server_ = 0;
};

int measure(const std::string& opshost) {
  constexpr int kHosts = 200;
  constexpr int kSyncMs = 5;
  constexpr int kRounds = 5;
  constexpr double kAllowed = 1.2;
  ManyHosts many_hosts(opshost);
  const SlowDisk slow(many_hosts.folder(), kSyncMs);
  const SlowDisk fast(many_hosts.folder(), 0);
  if (!slow.is_mounted() || !fast.is_mounted()) {
    std::puts(
        "\nslow disk: skipped, because no FUSE file system can be mounted; it needs /dev/fuse and python3-fusepy");
    return kSkipped;
  }
  std::vector<double> on_slow;
  std::vector<double> on_fast;
  std::vector<double> in_memory;
  for (int round = 0; round < kRounds; ++round) {
    on_slow.push_back(many_hosts.change_hosts(slow.path(), kHosts).wall_ms);
    in_memory.push_back(many_hosts.change_hosts(many_hosts.folder(), kHosts).wall_ms);
    on_fast.push_back(many_hosts.change_hosts(fast.path(), kHosts).wall_ms);
  }
  Report report("slow disk");
  report.add({"200 hosts, one change each, 5 ms a sync", median(on_slow), median(in_memory) * kAllowed, "ms wall",
              Alternative{"journal in memory", median(in_memory)}});
  report.remark("the same file system with syncs that take no time: " + number_text(median(on_fast)) + " ms");
  return report.exit_code();
}

}  // namespace

}  // namespace opshost::bench

int main(int argc, char** argv) {
  using namespace opshost::bench;
  if (argc != 2) give_up("usage: slow_disk_bench OPSHOST");
  enter_ssh_lab(argv);
  return measure(argv[1]);
}
