// Docker images: the memory of `load_image` and `pull` for 1 GB. image_bench OPSHOST, in a lab with docker and
// registry.
#include <cstdlib>

#include "tests/bench/child.hpp"
#include "tests/bench/report.hpp"

namespace opshost::bench {

namespace {

constexpr int kLargeMb = 1000;
constexpr double kTargetMib = 64;

struct Transfers {
  Usage load;
  Usage pull;
};

Transfers transfer(const std::string& opshost, const std::string& folder, int megabytes) {
  const std::string size = std::to_string(megabytes);
  run({"/bin/bash", OPSHOST_BENCH_SCRIPTS "/publish-image.sh", folder, size});
  const auto ours = [&](const char* operation) {
    return run({opshost, "run", OPSHOST_BENCH_SCRIPTS "/image.lua", operation, folder, size});
  };
  return {.load = ours("load"), .pull = ours("pull")};
}

void report_memory(Report& report, const std::string& name, const Usage& small, const Usage& large) {
  report.add(
      {name + ": memory for 1 GB above that for 1 MB", large.resident_mib - small.resident_mib, kTargetMib, "MiB"});
  report.remark(name + " of 1 GB: " + number_text(large.resident_mib) + " MiB in total, " + number_text(large.wall_ms) +
                " ms wall, " + number_text(large.cpu_ms) + " ms CPU");
}

}  // namespace

}  // namespace opshost::bench

int main(int argc, char** argv) {
  using namespace opshost::bench;
  const char* lab = std::getenv("LAB_DIR");
  if (argc != 2 || lab == nullptr) give_up("usage: tests/support/in_lab docker registry -- image_bench OPSHOST");
  // The lab's directory is deleted with the lab, also after a failure.
  const std::string folder = std::string(lab) + "/registry";
  setenv("DOCKER_CONFIG", folder.c_str(), 1);
  Report report("Docker images");
  const auto small = transfer(argv[1], folder, 1);
  const auto large = transfer(argv[1], folder, kLargeMb);
  report_memory(report, "load_image", small.load, large.load);
  report_memory(report, "pull", small.pull, large.pull);
  return report.exit_code();
}
