// The page of a plan: hosts that do the same share their lines, and nothing looks more certain than it is.
#include "host/cli/plan/page.hpp"

#include <doctest/doctest.h>

#include "host/runtime/declare/convert.hpp"
#include "host/runtime/gate/scope.hpp"

namespace opshost::gate {

namespace {

const FunctionInfo kStop{.module = "docker",
                         .owner = "Container",
                         .name = "stop",
                         .says = "stop the container {self}",
                         .effect = Effect::change};
const FunctionInfo kRun{.module = "ssh",
                        .owner = "Host",
                        .name = "run",
                        .says = "run {command}",
                        .params = {{"command", "", &type_of<Command>()}},
                        .effect = Effect::change,
                        .reach = Reach::anything};
const FunctionInfo kDelete{.module = "ssh",
                           .owner = "Host",
                           .name = "delete",
                           .says = "delete {path}",
                           .params = {{"path", "", &type_of<std::string>()}},
                           .effect = Effect::destroy};

const FunctionInfo kWrite{.module = "ssh",
                          .owner = "Host",
                          .name = "write_file",
                          .says = "write {path}",
                          .params = {{"path", "", &type_of<std::string>()}, {"content", "", &type_of<std::string>()}},
                          .effect = Effect::change};

/// A plan made by hand: steps in groups, on hosts.
class Draft {
 public:
  Plan plan;

  void step(const std::string& path, const std::string& name, std::vector<std::string> groups, bool undo = false) {
    step_ = path;
    plan.add_step(path, {.name = name, .groups = std::move(groups), .can_be_undone = undo});
  }
  void change(const FunctionInfo& function, const std::string& subject, ValueList arguments = {}) {
    plan.add_change(function, {.function = function.qualified(),
                               .subject = subject,
                               .path = {},
                               .at = "p.lua:1",
                               .step = step_,
                               .arguments = std::move(arguments)});
  }
  [[nodiscard]] std::string page(std::size_t width = 80) const { return page_of(plan, {.width = width}); }

 private:
  std::string step_;
};

std::string host(int number) {
  return "host 10.0.0." + std::to_string(number) + " (web" + std::to_string(number) + ")";
}

/// What each host does, as a fan-out of hosts makes it.
void work_on(Draft& draft, int number, const std::string& file) {
  const auto name = "web" + std::to_string(number);
  draft.step(name + "/stop", "stop", {name});
  draft.change(kStop, host(number) + " > engine tcp://x > container shop-" + name);
  draft.step(name + "/log", "log", {name});
  draft.change(kRun, host(number), {Value(ValueList{"touch", file})});
}

}  // namespace

TEST_CASE("hosts that do the same share their lines, and the page says how many begin together") {
  Draft draft;
  auto& order = draft.plan.order();
  for (int batch = 0; batch < 2; ++batch) {
    const auto fork = order.fork();
    for (int i = 1; i <= 2; ++i) {
      order.begin_branch(fork);
      work_on(draft, batch * 2 + i, "/var/log/web" + std::to_string(batch * 2 + i));
      order.end_branch(fork);
    }
    order.join(fork);
  }
  CHECK(draft.page() ==
        "\n"
        "web1 (10.0.0.1), web2 (10.0.0.2), web3 (10.0.0.3), web4 (10.0.0.4) (4), 2 at a\n"
        "    time:\n"
        "   1  stop the container shop-{name}\n"
        "   2  run touch /var/log/{name}\n"
        "\n"
        "No plan can tell whether commands, SQL and requests can be undone.\n"
        "8 changes; the plan is exact\n");
}

TEST_CASE("lines that hosts share have a question mark if the plan is unsure of one of them") {
  Draft draft;
  for (int i = 1; i <= 2; ++i) {
    const auto name = "web" + std::to_string(i);
    draft.step(name + "/stop", "stop", {name});
    if (i == 2)
      draft.plan.add_remark("web2/stop", "not done now; checked again after change ", 1, Plan::RemarkKind::to_do);
    draft.change(kStop, host(i) + " > engine tcp://x > container shop");
    draft.step(name + "/log", "log", {name});
    draft.change(kRun, host(i), {Value(ValueList{"logger", "log"})});
  }
  CHECK(draft.page().find("(2), one after the other:\n"
                          "   1? stop the container shop\n"
                          "   2  run logger log\n") != std::string::npos);
}

TEST_CASE("items that share their lines on one host name that host") {
  Draft draft;
  for (const std::string name : {"shop", "blog"}) {
    draft.step(name + "/stop", "stop", {name});
    draft.change(kStop, host(1) + " > engine tcp://x > container " + name);
  }
  draft.step("log", "log", {});
  draft.change(kRun, host(2), {Value(ValueList{"logger", "log"})});
  CHECK(draft.page().starts_with("\nshop, blog (2), one after the other, on web1 (10.0.0.1):\n"));
}

TEST_CASE("a host that does something else has its own lines") {
  Draft draft;
  work_on(draft, 1, "/var/log/shop");
  work_on(draft, 2, "/var/log/shop");
  work_on(draft, 3, "/etc/shop");
  CHECK(draft.page() ==
        "\n"
        "web1 (10.0.0.1), web2 (10.0.0.2) (2), one after the other:\n"
        "   1  stop the container shop-{name}\n"
        "   2  run touch /var/log/shop\n"
        "web3 (10.0.0.3):\n"
        "   5  stop the container shop-web3\n"
        "   6  log: run touch /etc/shop\n"
        "\n"
        "No plan can tell whether commands, SQL and requests can be undone.\n"
        "6 changes; the plan is exact\n");
}

TEST_CASE("hosts whose changes differ only in what the page leaves out do not share their lines") {
  Draft draft;
  for (int i = 1; i <= 2; ++i) {
    const auto name = "web" + std::to_string(i);
    draft.step(name + "/limit", "limit", {name});
    draft.change(kWrite, host(i), {"/etc/shop"});
    draft.plan.show_diff("-a\n-b\n+" + std::to_string(i) + "\n");
  }
  CHECK(
      draft.page().starts_with("\n"
                               " 1  web1/limit: write /etc/shop (3 lines change), on web1 (10.0.0.1)\n"
                               " 2  web2/limit: write /etc/shop (3 lines change), on web2 (10.0.0.2)\n"));
}

TEST_CASE("a step on several hosts is one line") {
  Draft draft;
  draft.step("stop", "stop", {});
  for (int i = 1; i <= 3; ++i) draft.change(kRun, host(i), {Value(ValueList{"systemctl", "stop", "shop"})});
  draft.change(kRun, host(1), {Value(ValueList{"true"})});
  CHECK(draft.page() ==
        "\n"
        "stop:\n"
        "   1  run systemctl stop shop, on web1 (10.0.0.1), web2 (10.0.0.2), web3\n"
        "      (10.0.0.3) (3)\n"
        "   4  run true, on web1 (10.0.0.1)\n"
        "\n"
        "No plan can tell whether commands, SQL and requests can be undone.\n"
        "4 changes; the plan is exact\n");
}

TEST_CASE("a page names one place for all only if no change is elsewhere") {
  Draft draft;
  draft.step("one", "one", {});
  draft.change(kRun, host(1), {Value(ValueList{"x"})});
  draft.step("two", "two", {});
  for (int i = 1; i <= 2; ++i) draft.change(kRun, host(i), {Value(ValueList{"y"})});
  CHECK(draft.page().find("All of this") == std::string::npos);
  CHECK(draft.page().find("one: run x, on web1 (10.0.0.1)") != std::string::npos);
}

TEST_CASE("the page says which changes it does not show in full") {
  Draft draft;
  draft.step("write", "write", {});
  draft.change(kWrite, host(1), {"/etc/shop"});
  draft.change(kWrite, host(1), {"/etc/other", "text"});
  draft.change(kWrite, host(1), {"/etc/third", "text"});
  draft.plan.show_diff("-old\n+text\n");
  CHECK(draft.page().find("\nNot shown in full here, but by --details: change 2\n") != std::string::npos);
}

TEST_CASE("a page that is kept has no lines of files and no secrets") {
  Draft draft;
  draft.plan.set_about({.procedure = "shop", .is_script = false, .parameters = {{"--db-password", "hunter2"}}});
  draft.plan.add_question({.path = "sure", .kind = "input", .text = "Token?", .answer = "token hunter2"}, "question");
  draft.step("write", "write", {});
  draft.change(kWrite, host(1), {"/etc/redis.conf", "requirepass hunter2"});
  draft.plan.show_diff("-requirepass hunter1\n+requirepass hunter2\n");
  draft.change(kRun, host(1), {Value(ValueList{"redis-cli", "config", "set", "requirepass", "hunter2"})});
  draft.plan.add_remark("write", "value assumed: password hunter2");
  const auto page = page_of(draft.plan, {.is_kept = true});
  CHECK(page.find("hunter") == std::string::npos);
  CHECK(page.find("write /etc/redis.conf (2 lines change)") != std::string::npos);
  CHECK(page.find("run redis-cli config set requirepass ***") != std::string::npos);
}

TEST_CASE("what cannot be undone, what a rollback leaves, and what only the run will know") {
  Draft draft;
  draft.plan.set_about({.procedure = "shop.clean",
                        .is_script = false,
                        .summary = "Clean the shop",
                        .source = "Shop manual",
                        .parameters = {{"--target", "web1"}, {"--note", "two words"}}});
  draft.plan.add_question({.path = "sure", .kind = "confirm", .text = "Is it\nclosed?", .answer = "yes"}, "question");
  draft.plan.add_question({.path = "which", .kind = "choose", .text = "Which?", .answer = "b", .by = "--answers"}, "");
  draft.plan.add_question({.path = "what", .kind = "input", .text = "What?"}, "");
  draft.step("clean", "clean", {});
  draft.change(kDelete, host(1), {"/srv/shop/cache"});
  draft.step("log", "log", {}, true);
  draft.change(kRun, host(1), {Value(ValueList{"logger", std::string(300, 'x')})});
  draft.plan.add_remark("well", "holds now; checked again after change ", 1);
  draft.plan.add_unknown("", "stdout of change 2 is not known before the run", "p.lua:9");
  CHECK(draft.page() ==
        "Clean the shop\n"
        "shop.clean --target web1 --note 'two words'\n"
        "Source: Shop manual\n"
        "The run may differ where a question mark stands: it looks again there, and may\n"
        "leave a change out or make it with other values.\n"
        "All of this runs on web1 (10.0.0.1).\n"
        "\n"
        "Questions\n"
        "  sure: Is it closed?\n"
        "      yes  (assumed; the run asks)\n"
        "  which: Which?\n"
        "      b  (from --answers)\n"
        "  what: What?\n"
        "      ? only the run will know the answer\n"
        "\n"
        " 1  clean: delete /srv/shop/cache (cannot be undone)\n"
        " 2  log: run logger\n    " +
            std::string(76, 'x') + "\n    " + std::string(76, 'x') + "\n    " + std::string(76, 'x') +
            "\n    xxxx…\n"
            "  ? well: holds now; checked again\n"
            "  ? unknown from here, because stdout of change 2 is not known before the run\n"
            "\n"
            "Cannot be undone: change 1\n"
            "No plan can tell whether commands, SQL and requests can be undone.\n"
            "A rollback does not take back change 1\n"
            "Not shown in full here, but by --details: change 2\n"
            "2 changes; the plan is not exact: 1 unknown, 0 reads a change may alter\n");
}

}  // namespace opshost::gate
