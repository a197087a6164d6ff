// The memory of a dump of 1 GB and of its restore: that of the largest process, opshost or a program that it starts.
// dump_bench OPSHOST; brings a server of the lab up for itself.
#include <unistd.h>

#include <cstdlib>
#include <string>

#include "tests/bench/child.hpp"
#include "tests/bench/report.hpp"

int main(int argc, char** argv) {
  using namespace opshost::bench;
  if (argc != 2) give_up("usage: dump_bench OPSHOST");
  const char* socket = std::getenv("LAB_MYSQL_TLS_SOCKET");
  if (socket == nullptr) {
    execl(OPSHOST_IN_LAB, OPSHOST_IN_LAB, "mysql", "--", argv[0], argv[1], nullptr);
    give_up("cannot start " OPSHOST_IN_LAB);
  }
  std::string folder = "/tmp/opshost-dump-bench.XXXXXX";
  if (mkdtemp(folder.data()) == nullptr) give_up("cannot create " + folder);
  const auto measure = [&](const std::string& operation, const std::string& file) {
    return run({argv[1], "run", OPSHOST_BENCH_SCRIPTS "/dump.lua", socket, operation, folder + "/" + file});
  };
  constexpr double kAllowedMib = 64;
  Report report("MySQL dumps");
  const double idle = measure("connect", "").resident_mib;
  measure("fill", "");
  for (const std::string file : {"dump.sql", "dump.sql.gz", "dump.sql.zst"}) {
    for (const std::string operation : {"dump", "restore"}) {
      const Usage usage = measure(operation, file);
      report.add({std::string(operation).append(" of 1 GB, ").append(file), usage.resident_mib, kAllowedMib, "MiB"});
      report.remark("wall: " + number_text(usage.wall_ms / 1000) + " s");
    }
  }
  report.remark("opshost with a connection and no dump: " + number_text(idle) + " MiB, included above");
  rmdir(folder.c_str());
  return report.exit_code();
}
