#include "host/cli/progress/picture.hpp"

#include <doctest/doctest.h>

#include "host/cli/progress/events.hpp"
#include "host/cli/progress/recap.hpp"
#include "host/runtime/terminal/display_width.hpp"

using namespace std::chrono_literals;
using opshost::TimePoint;
using opshost::ValueList;
using opshost::ValueMap;
using opshost::progress::RunTree;
using opshost::progress::State;

namespace {

/// A run whose clock stands still unless a test moves it.
class Run {
 public:
  explicit Run(ValueList targets = {}) {
    tree.begin_group("", 1, now);
    record("start", {{"procedure", "/root/stop.lua"}, {"targets", std::move(targets)}});
  }

  void record(const std::string& kind, ValueMap fields, std::uint64_t fiber = 1) {
    last = {.time = "2026-03-01T05:02:11.250Z", .kind = kind, .fields = std::move(fields)};
    tree.apply(last, fiber, now);
  }
  void begin(const std::string& path, std::uint64_t fiber = 1) {
    record("step", {{"path", path}}, fiber);
    record("attempt", {{"path", path}}, fiber);
  }
  void end(const std::string& path, const std::string& state, const std::string& error = {}) {
    ValueMap fields{{"path", path}, {"state", state}};
    if (!error.empty()) fields.emplace_back("error", ValueMap{{"code", "local.exit"}, {"message", error}});
    record("end", std::move(fields));
  }
  /// Runs one step in each of the items.
  void fan_out(const std::vector<std::string>& names, bool hosts = true) {
    tree.expect_items("", names, hosts, now);
    std::uint64_t fiber = 10;
    for (const auto& name : names) {
      tree.begin_group(name, ++fiber, now);
      begin(name + "/restart", fiber);
    }
  }
  void end_item(const std::string& name, const std::string& error = {}) {
    end(name + "/restart", error.empty() ? "done" : "failed", error);
    tree.end_group(name, error.empty() ? State::done : State::failed, error, now);
  }

  [[nodiscard]] std::string picture(opshost::Screen screen = {}) const {
    std::string text;
    for (const auto& line : opshost::progress::picture(tree, now, screen)) text += line + "\n";
    return text;
  }

  TimePoint now{1h};
  RunTree tree{now};
  opshost::journal::Record last;
};

std::vector<std::string> hosts(int count) {
  std::vector<std::string> names;
  for (int i = 1; i <= count; ++i) names.push_back("web" + std::to_string(i));
  return names;
}

}  // namespace

TEST_CASE("steps: over, running, waiting for their goal") {
  Run run({"ark1"});
  run.begin("look");
  run.now += 300ms;
  run.end("look", "already");
  run.tree.begin_group("databases", 1, run.now);
  run.begin("databases/ark/RO");
  run.now += 72s;
  run.end("databases/ark/RO", "done");
  run.begin("databases/ark/RW");
  run.tree.step_at("databases/ark/RW")->call.text = "Container:stop() on container ark-RW of engine tcp://ark1:2376";
  run.now += 9s;
  CHECK(run.picture() ==
        "stop.lua  ark1                                                           1m21s\n"
        "  look       unchanged\n"
        "  databases  1 done, 1 running                                           1m21s\n"
        "    ark/RO   done                                                        1m12s\n"
        "    ark/RW   Container:stop() on container ark-RW of engine tcp://ark…      9s\n");
  run.tree.step_at("databases/ark/RW")->call.text =
      R"(Host:run({"psql", "-XAt", "-v", "ON_ERROR_STOP=1", "-p", "6432", "-c", "PAUSE app"}, {timeout = "10m"}) on db1)";
  CHECK(run.picture().find(R"(Host:run({"psql", …, "PAUSE app"}, )") != std::string::npos);
  run.tree.see("databases/ark/RW", "running");
  CHECK(run.picture().find("    ark/RW   waits; last seen: running ") != std::string::npos);
}

TEST_CASE("a retry tells why") {
  Run run;
  run.begin("copy");
  run.record("intent", {{"id", 1}, {"step", "copy"}});
  run.record("outcome", {{"id", 1}, {"error", ValueMap{{"message", "p.lua:3: the disk is full\nmore"}}}});
  run.record("attempt", {{"path", "copy"}, {"number", 2}});
  auto& call = run.tree.step_at("copy")->call;
  opshost::progress::measure(call.transfer, 0, 1'200'000'000, run.now);
  run.now += 2s;
  opshost::progress::measure(call.transfer, 400'000'000, 1'200'000'000, run.now);
  CHECK(opshost::progress::status(*run.tree.step_at("copy")) ==
        "attempt 2, after: the disk is full; 381MiB of 1.12GiB, 191MiB/s, 5s left");
}

TEST_CASE("a fan-out has a line for each host, and failures stay") {
  Run run;
  run.fan_out(hosts(100));
  run.now += 3s;
  for (int i = 1; i <= 50; ++i) run.end_item("web" + std::to_string(i), i == 7 ? "no space left" : "");
  run.now += 1s;
  const auto text = run.picture({.width = 60, .height = 6});
  CHECK(text ==
        "stop.lua                                                4s\n"
        "  100 hosts  1 failed, 49 done, 50 running              4s\n"
        "    web7     restart: failed: no space left           3.0s\n"
        "    web51    restart                                    4s\n"
        "    web52    restart                                    4s\n"
        "    web53    restart                                    4s\n");
}

TEST_CASE("no line is wider than the terminal, whatever it shows") {
  Run run({"主机一"});
  run.begin("停止数据库容器并等待复制完成之后再继续");
  run.tree.see("停止数据库容器并等待复制完成之后再继续", "\"运行中\"\t\x1b[31m");
  run.begin(std::string(300, 'x'), 2);
  for (std::size_t columns = 1; columns < 120; ++columns) {
    for (const auto& line : opshost::progress::picture(run.tree, run.now, {.width = columns, .height = 5})) {
      CHECK(opshost::display_width(line) < columns);
      CHECK(line.find('\x1b') == std::string::npos);
    }
  }
}

TEST_CASE("what a try caught is no failure; clean-ups are no work") {
  Run run;
  run.tree.begin_group("probe", 1, run.now);
  run.begin("probe/look");
  run.end("probe/look", "failed", "not there");
  run.tree.end_group("probe", State::failed, "not there", run.now);
  run.record("try", {{"path", "probe"}, {"ok", false}});
  run.begin("clean-up: probe/lock");
  run.end("clean-up: probe/lock", "done");
  CHECK(run.picture().find("not there") == std::string::npos);
}

TEST_CASE("the recap has a line for each host, with failures last") {
  Run run;
  run.begin("prepare");
  run.end("prepare", "done");
  run.fan_out(hosts(3));
  run.now += 12s;
  run.end_item("web1", "port 80 is in use");
  run.end_item("web2");
  run.end_item("web3");
  run.tree.end(run.now);
  const auto text = opshost::progress::recap(run.tree, run.now, {});
  CHECK(text.substr(text.find("\n\n") + 2) ==
        "host         done  unchanged  failed  time\n"
        "other steps     1          0       0  0.0s\n"
        "web2            1          0       0   12s\n"
        "web3            1          0       0   12s\n"
        "web1            0          0       1   12s\n");
}

TEST_CASE("many hosts without a failure share a line of the recap") {
  Run run;
  run.fan_out(hosts(40));
  run.now += 2s;
  for (int i = 1; i <= 40; ++i) run.end_item("web" + std::to_string(i), i == 9 ? "no route" : "");
  run.tree.end(run.now);
  const auto text = opshost::progress::recap(run.tree, run.now, {.height = 10});
  CHECK(text.substr(text.find("\n\n") + 2) ==
        "host                  done  unchanged  failed  time\n"
        "39 without a failure    39          0       0  2.0s\n"
        "web9                     0          0       1  2.0s\n");
}

TEST_CASE("events name the run, the host and the time") {
  Run run;
  run.fan_out({"web1"});
  run.now += 1500ms;
  run.end("web1/restart", "failed", "no route");
  const auto event = opshost::progress::event_of(run.last, run.tree, "20260301-050200-001");
  CHECK(opshost::describe(event, 200) ==
        R"({event = "step", run = "20260301-050200-001", time = "2026-03-01T05:02:11.250Z", state = "failed", )"
        R"(path = "web1/restart", error = {code = "local.exit", message = "no route"}, host = "web1", seconds = 1.5})");
  run.record("note", {{"id", 1}});
  CHECK(opshost::progress::event_of(run.last, run.tree, "x").is_null());
}
