// What a host and a step cost in a large run, beside their cost in a small one. scale_bench OPSHOST; brings sshd of the
// lab up for itself.
#include <functional>

#include "tests/bench/many_hosts.hpp"
#include "tests/bench/report.hpp"

namespace opshost::bench {

namespace {

constexpr double kAllowed = 1.2;

/// What a unit adds to a run that has one.
struct PerUnit {
  double cpu_us;
  double resident_kib;
};

using RunOf = std::function<Usage(int count)>;

PerUnit per_unit(const RunOf& run_of, int count, int rounds) {
  std::vector<double> cpu;
  std::vector<double> resident;
  for (int round = 0; round < rounds; ++round) {
    const Usage one = run_of(1);
    const Usage all = run_of(count);
    cpu.push_back((all.cpu_ms - one.cpu_ms) * 1e3 / (count - 1));
    resident.push_back((all.resident_mib - one.resident_mib) * 1024 / (count - 1));
  }
  return {median(cpu), median(resident)};
}

void compare(Report& report, const std::string& unit, const RunOf& run_of, int few, int many) {
  constexpr int kRoundsOfFew = 5;
  const PerUnit small = per_unit(run_of, few, kRoundsOfFew);
  const PerUnit large = per_unit(run_of, many, 1);
  const std::string name = unit + " of " + std::to_string(many);
  const std::string other = "of " + std::to_string(few);
  report.add({name, large.cpu_us, small.cpu_us * kAllowed, "us CPU", Alternative{other, small.cpu_us}});
  report.add({name + ", memory", large.resident_kib, small.resident_kib * kAllowed, "KiB",
              Alternative{other, small.resident_kib}});
}

int measure(const std::string& opshost) {
  ManyHosts many_hosts(opshost);
  Report report("scale");
  const auto steps = [&](int count) {
    return many_hosts.run_procedure(many_hosts.folder(), "steps.lua", {"--count", std::to_string(count)});
  };
  const auto hosts = [&](int count) { return many_hosts.change_hosts(many_hosts.folder(), count); };
  compare(report, "a step", steps, 1'000, 100'000);
  compare(report, "a host", hosts, 100, 5'000);
  return report.exit_code();
}

}  // namespace

}  // namespace opshost::bench

int main(int argc, char** argv) {
  using namespace opshost::bench;
  if (argc != 2) give_up("usage: scale_bench OPSHOST");
  enter_ssh_lab(argv);
  return measure(argv[1]);
}
