// Kubernetes: the first answer and a long list beside kubectl and beside reading the bytes, and what an idle watch
// costs. k8s_bench OPSHOST, in a lab with the group k8s.
#include <cstdlib>

#include "tests/bench/child.hpp"
#include "tests/bench/report.hpp"

namespace opshost::bench {

namespace {

constexpr int kPods = 10000;

std::string of_lab(const char* name) {
  const char* value = std::getenv(name);
  if (value == nullptr) give_up(std::string(name) + " is not set; run it in a lab with the group k8s");
  return value;
}

Usage ours(const std::string& opshost, const std::string& operation, int number) {
  return run({opshost, "run", OPSHOST_BENCH_SCRIPTS "/k8s.lua", operation, std::to_string(number)});
}

Usage kubectl(const Words& words) {
  Words command{of_lab("LAB_K8S_KUBECTL"), "--kubeconfig", of_lab("LAB_K8S_KUBECONFIG"), "--context", "token-admin"};
  command.insert(command.end(), words.begin(), words.end());
  return run(command);
}

void report_first_answer(const std::string& opshost, Report& report) {
  const auto least = least_of(15, {[&] { return ours(opshost, "answer", 1).wall_ms; },
                                   [] { return kubectl({"get", "namespace", "default", "-o", "json"}).wall_ms; }});
  report.add(
      {"start, connect and the first answer", least[0], 0.42 * least[1], "ms", Alternative{"kubectl", least[1]}});
}

void report_list(const std::string& opshost, Report& report) {
  const Words curl{"curl",
                   "--fail",
                   "--http1.1",
                   "--cacert",
                   of_lab("LAB_K8S_CA"),
                   "--header",
                   "Authorization: Bearer " + of_lab("LAB_K8S_TOKEN"),
                   of_lab("LAB_K8S_SERVER") + "/api/v1/namespaces/default/pods"};
  const auto least =
      least_of(5, {[&] { return ours(opshost, "walk", kPods).wall_ms; }, [&] { return run(curl).wall_ms; }});
  report.add({"10,000 pods in parts, each as a table", least[0], 1.2 * least[1], "ms",
              Alternative{"curl, the bytes of one list", least[1]}});
  const auto listed = kubectl({"get", "pods", "-o", "json"});
  report.add({"memory for 10,000 pods above that for 1,000",
              ours(opshost, "walk", kPods).resident_mib - ours(opshost, "walk", kPods / 10).resident_mib, 16, "MiB",
              Alternative{"kubectl, the whole process", listed.resident_mib}});
  report.remark("kubectl get pods -o json: " + number_text(listed.wall_ms) + " ms");
}

void report_watch(const std::string& opshost, Report& report) {
  const double begin = least_of(3, {[&] { return ours(opshost, "watch", 2).cpu_ms; }}).front();
  report.add({"a minute more of watching 1,000 pods", ours(opshost, "watch", 62).cpu_ms - begin, 60, "ms CPU"});
}

}  // namespace

}  // namespace opshost::bench

int main(int argc, char** argv) {
  using namespace opshost::bench;
  if (argc != 2) give_up("usage: k8s_bench OPSHOST");
  const std::string opshost = argv[1];
  Report report("Kubernetes");
  report_first_answer(opshost, report);
  // Nobody starts the pods, which would take longer than all else.
  for (const char* server : {"k8s-controllers", "k8s-nodes"}) run({of_lab("LAB_COMMAND"), "freeze", server});
  ours(opshost, "make", kPods);
  report_list(opshost, report);
  report_watch(opshost, report);
  return report.exit_code();
}
