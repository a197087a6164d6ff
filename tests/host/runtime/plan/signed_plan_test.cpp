// Saved plans: which calls of a run fit, in which order, and how often.
#include <doctest/doctest.h>

#include "host/runtime/base/error.hpp"
#include "host/runtime/base/text/json_parse.hpp"
#include "host/runtime/base/text/json_text.hpp"
#include "host/runtime/plan/plan_order.hpp"
#include "host/runtime/plan/planned_form.hpp"
#include "host/runtime/plan/saved_plan.hpp"
#include "host/runtime/plan/signed_form.hpp"
#include "host/runtime/plan/signed_plan.hpp"

namespace opshost::gate {

namespace {

const TextsOfRun kTexts({"stdout of change 1", "name of <x>"}, {"/tmp/opshost-a1b2"});
const std::vector<std::string> kDiffering{"4711"};

/// The arguments of a change as the file has them.
std::string saved(const std::string& function, const ValueList& arguments, bool sensitive = false) {
  PlannedForm form(kTexts, kDiffering, sensitive);
  return json_text(form.arguments(function, arguments));
}

/// True if the run may send the second argument where the first one is planned.
bool fits_after_saving(const Value& planned, const Value& sent, const std::string& function = "bench.put") {
  const auto read = parse_json(saved(function, {"path", planned}));
  return fits(*read, sent_arguments({"path", sent}, {}));
}

const FunctionInfo kLocalWrite{.module = "local", .name = "write_file", .says = "write it", .effect = Effect::change};
const FunctionInfo kBenchRun{.module = "bench", .name = "run", .says = "run it", .effect = Effect::change};

journal::Intent call_of(const FunctionInfo& function, ValueList arguments, std::string step = {}) {
  return {.function = function.qualified(),
          .subject = "the bench",
          .path = {},
          .at = {},
          .step = std::move(step),
          .arguments = std::move(arguments)};
}

Value planned(const std::string& step, const std::string& path, std::vector<int> comes_after) {
  ValueList before;
  for (const int number : comes_after) before.emplace_back(number);
  return ValueMap{{"function", "bench.put"},
                  {"subject", "the bench"},
                  {"arguments", ValueList{path}},
                  {"comes_after", std::move(before)},
                  {"step", step}};
}

/// A signed plan, and a run that sends changes.
class Signed {
 public:
  explicit Signed(ValueList changes, ValueList steps = {})
      : plan_(ValueMap{{"changes", std::move(changes)}, {"steps", std::move(steps)}}, "p.json") {}

  void begin(const std::string& step) {
    scope_.step = std::make_shared<Step>(Step{.path = step, .unrepeatable_change = {}});
  }
  /// "sent", or the refusal.
  std::string send(const std::string& path) {
    const auto step = scope_.step ? scope_.step->path : "";
    try {
      last_ = plan_.admit(
          {.function = "bench.put", .subject = "the bench", .path = {}, .at = {}, .step = step, .arguments = {path}},
          &scope_);
      return "sent";
    } catch (const Error& error) {
      return error.message();
    }
  }
  void fail() { plan_.give_back(last_.value()); }
  void begin_part(const std::string& path) { plan_.begin_part(path); }
  void end_part(const std::string& path) { plan_.end_part(path); }

 private:
  SignedPlan plan_;
  Scope scope_{};
  std::optional<std::size_t> last_;
};

}  // namespace

TEST_CASE("arguments of a run fit the saved ones") {
  CHECK(fits_after_saving("a", "a"));
  CHECK_FALSE(fits_after_saving("a", "b"));
  CHECK(fits_after_saving(ValueList{1, 2.5, true}, ValueList{1, 2.5, true}));
  CHECK_FALSE(fits_after_saving(ValueList{1}, ValueList{1, 2}));
  CHECK(fits_after_saving(ValueMap{{"a", 1}}, ValueMap{{"a", 1}}));
  CHECK_FALSE(fits_after_saving(ValueMap{{"a", 1}}, ValueMap{{"a", 2}}));
  CHECK_FALSE(fits_after_saving(ValueMap{{"a", 1}}, ValueMap{{"a", 1}, {"b", 1}}));
  CHECK(fits_after_saving(ValueMap{{"$a", 1}}, ValueMap{{"$a", 1}}));
  CHECK(fits_after_saving(std::string("\xff\0", 2), std::string("\xff\0", 2)));
  CHECK_FALSE(fits_after_saving(std::string("\xff", 1), std::string("\xfe", 1)));
  const std::string long_one(10'000, 'x');
  CHECK(fits_after_saving(long_one, long_one));
  CHECK_FALSE(fits_after_saving(long_one, long_one + "x"));
}

TEST_CASE("what only the run knows fits everything, and what stands around it does not") {
  CHECK(fits_after_saving(Opaque{"<stdout of change 1>"}, "5"));
  CHECK(fits_after_saving("--pid=<stdout of change 1>", "--pid=5"));
  CHECK_FALSE(fits_after_saving("--pid=<stdout of change 1>", "--all"));
  CHECK_FALSE(fits_after_saving("<stdout of change 2>", "5"));
  CHECK(fits_after_saving("a <name of <x>>, <stdout of change 1>.", "a b, c."));
  CHECK_FALSE(fits_after_saving("a <name of <x>>, <stdout of change 1>.", "a b; c."));
  CHECK(fits_after_saving("/tmp/opshost-a1b2/part", "/tmp/opshost-zzzz/part"));
  CHECK_FALSE(fits_after_saving("/tmp/opshost-a1b2/part", "/etc/passwd"));
  CHECK(fits_after_saving("4711", "4712"));
  CHECK_FALSE(fits_after_saving("port 4711", "port 4712"));  // too short to be told from an ordinary number
  CHECK(fits_after_saving(std::string("\xff<stdout of change 1>"), std::string("\xff 5")));
  CHECK_FALSE(fits_after_saving(std::string("\xff<stdout of change 1>"), std::string("\xfe 5")));
}

TEST_CASE("a short text that differs in each run does so in its own change only") {
  Plan plan;
  plan.note_differing("42");
  plan.add_change(kBenchRun, call_of(kBenchRun, {Value(ValueList{"kill", "42"})}));
  plan.add_change(kBenchRun, call_of(kBenchRun, {Value(ValueList{"sleep", "42"})}));
  SignedPlan run(*parse_json(save_plan(plan, "", {}, {}).text), "p.json");
  const auto send = [&run](const char* program, const char* argument) {
    return run.admit(call_of(kBenchRun, {Value(ValueList{program, argument})}), nullptr);
  };
  CHECK(send("kill", "43") == 0);
  CHECK_THROWS_AS(send("sleep", "43"), Error);
}

TEST_CASE("a secret fits every one, and nothing beside it") {
  CHECK(fits_after_saving(Opaque{"***"}, Opaque{"***"}));
  CHECK(fits_after_saving(ValueMap{{"password", "abc"}}, ValueMap{{"password", "abd"}}));
  CHECK_FALSE(fits_after_saving(ValueMap{{"command", Opaque{"***"}}}, ValueMap{{"command", "reboot"}}));
  CHECK(fits_after_saving("deploy --token=abc", "deploy --token=abd"));
  CHECK_FALSE(fits_after_saving("deploy --token=abc", "deploy --token=abc --delete-all"));
  CHECK_FALSE(fits_after_saving("deploy --token=abc", "deploy --all --token=abc"));
  const std::string sql = "CREATE USER a IDENTIFIED BY 'x'";
  CHECK_FALSE(fits_after_saving(sql, sql + "; DROP DATABASE shop"));
}

TEST_CASE("what may have a secret is kept as its SHA-256, and compared all the same") {
  CHECK(saved("local.write_file", {"f", "text"}) ==
        R"(["f",{"bytes":4,"sha256":"982d9e3eb996f559e633f4d194def3761d909f5a3b647d1a851fead67c32c9d1"}])");
  const Value command(ValueList{"redis-cli", "config", "set", "requirepass", "hunter2"});
  const Value login(ValueList{"curl", "-u", "admin:hunter2", "http://web1/"});
  const Value settings("port: 1\npassword: hunter2\n");
  const Value partly("port: <stdout of change 1>\npassword: hunter2\n<stdout of change 1> hunter2");
  for (const auto& value : {command, login, settings, partly}) {
    CHECK(saved("bench.put", {value}).find("hunter2") == std::string::npos);
    CHECK(fits_after_saving(value, value));
  }
  CHECK(saved("local.run", {command, 1234567}, true).find("1234567") == std::string::npos);
  CHECK_FALSE(fits_after_saving(command, ValueList{"redis-cli", "config", "set", "requirepass", "other"}));
  CHECK_FALSE(fits_after_saving(settings, "port: 1\npassword: hunter2\nmore: 1\n"));
  CHECK(fits_after_saving(partly, "port: 8080\npassword: hunter2\n5 hunter2"));
  CHECK_FALSE(fits_after_saving(partly, "port: 8080\nuser: a\npassword: hunter3\n5 hunter2"));
}

TEST_CASE("a saved plan has no secret, wherever the plan has one") {
  Plan plan;
  plan.set_about({.procedure = "script.lua", .parameters = {{"argument 1", "--pass"}, {"argument 2", "hunter2"}}});
  plan.add_change(kLocalWrite, call_of(kLocalWrite, {"/etc/redis.conf", "requirepass hunter2 <stdout of change 1>"}));
  plan.show_diff("--- a\n+++ b\n@@ -1,2 +1,2 @@\n password: hunter2\n-port 1\n+port 2\n");
  plan.add_remark("step", "value assumed: password hunter2");
  plan.add_question({.path = "q", .kind = "input", .text = "Which?", .answer = "password: hunter2"}, "");
  plan.add_unknown("step", "answer of run(\"mysql -phunter2\") is not known before the run", "p.lua:1");
  CHECK(save_plan(plan, "", {"stdout of change 1"}, {}).text.find("hunter2") == std::string::npos);
}

TEST_CASE("a document of many tags is saved at once") {
  std::string xml;
  while (xml.size() < 1'000'000) xml += "<a></a>";
  const auto form = saved("local.write_file", {"server.xml", xml});
  CHECK(form.find("\"bytes\":1000006") != std::string::npos);
}

TEST_CASE("options that stdlib fills in are not the script's") {
  CHECK(json_text(sent_arguments({ValueMap{{"grace", 30}}}, {"grace"})) == "[]");
  CHECK(json_text(sent_arguments({ValueMap{{"grace", 30}, {"timeout", 1}}}, {"grace"})) == R"([{"timeout":1}])");
  CHECK(json_text(sent_arguments({"a", ValueMap{}, {}}, {})) == R"(["a"])");
}

TEST_CASE("each change once, and fewer are allowed") {
  Signed run({planned("", "a", {}), planned("", "b", {1}), planned("", "b", {2}), planned("", "c", {3})});
  CHECK(run.send("a") == "sent");
  CHECK(run.send("b") == "sent");
  CHECK(run.send("b") == "sent");
  CHECK(
      run.send("b") ==
      "the plan p.json has bench.put(\"b\") as change 2 and no more, and that was made already; it was not sent again");
  CHECK(run.send("c") ==
        "the run has left the plan p.json at bench.put(\"b\"), so bench.put(\"c\") was not sent either");
}

TEST_CASE("a change after which a later one was made comes too late") {
  Signed run({planned("", "a", {}), planned("", "b", {1}), planned("", "c", {2})});
  CHECK(run.send("b") == "sent");
  CHECK(run.send("a") ==
        "the plan p.json has bench.put(\"a\") as change 1, but the run has already made a later one, so the order of "
        "hosts or steps differs; it was not sent");
}

TEST_CASE("changes at the same time may overtake each other") {
  // After change 1, two hosts: 2 and 3, 4 and 5; then change 6.
  Signed run({planned("", "a", {}), planned("", "b1", {1}), planned("", "b2", {2}), planned("", "c1", {1}),
              planned("", "c2", {4}), planned("", "d", {3, 5})});
  for (const char* path : {"a", "c1", "b1", "b2", "c2", "d"}) CHECK(run.send(path) == "sent");
}

TEST_CASE("a change waits for the end of what the plan has before it") {
  // Two hosts, then two others; each has two steps.
  Signed run({planned("a/x", "a1", {}), planned("a/y", "a2", {1}), planned("b/x", "b1", {}), planned("b/y", "b2", {3}),
              planned("c/x", "c1", {2, 4}), planned("c/y", "c2", {5}), planned("d/x", "d1", {2, 4})});
  run.begin_part("a");
  run.begin_part("b");
  run.begin("a/x");
  CHECK(run.send("a1") == "sent");
  run.begin("b/x");
  CHECK(run.send("b1") == "sent");
  run.end_part("a");
  run.begin_part("c");
  run.begin("c/y");  // its first step was done already
  CHECK(run.send("c2") ==
        "the plan p.json has bench.put(\"c2\") as change 6, after the end of \"b\", which is still running; it was not "
        "sent");
}

TEST_CASE("hosts begin when those before them have ended") {
  Signed run({planned("a/x", "a1", {}), planned("b/x", "b1", {}), planned("c/x", "c1", {1, 2}),
              planned("c/y", "c2", {3}), planned("d/x", "d1", {1, 2})});
  for (const char* host : {"a", "b"}) {
    run.begin_part(host);
    run.begin(std::string(host) + "/x");
    CHECK(run.send(std::string(host) + "1") == "sent");
    run.end_part(host);
  }
  run.begin_part("c");
  run.begin_part("d");
  run.begin("c/x");
  CHECK(run.send("c1") == "sent");
  run.begin("d/x");
  CHECK(run.send("d1") == "sent");
  run.begin("c/y");
  CHECK(run.send("c2") == "sent");
}

TEST_CASE("a file and the way to a machine belong to what was signed") {
  const auto refusal_of = [](const journal::Compared& planned_with, const journal::Compared& sent_with) -> std::string {
    Plan plan;
    auto change = call_of(kBenchRun, {"x"});
    change.compared = planned_with;
    plan.add_change(kBenchRun, change);
    SignedPlan run(*parse_json(save_plan(plan, "", {}, {}).text), "p.json");
    change.compared = sent_with;
    try {
      (void)run.admit(change, nullptr);
    } catch (const Error& error) {
      return error.message();
    }
    return "sent";
  };
  const journal::Compared file{.subject = {}, .content = {}, .file = "/srv/f", .sha256 = "aa"};
  CHECK(refusal_of(file, file) == "sent");
  CHECK(refusal_of(file, {.subject = {}, .content = {}, .file = "/srv/f", .sha256 = "bb"}) ==
        "the plan p.json has bench.run(\"x\") as change 1, and /srv/f has changed since the plan; it was not sent");
  CHECK(refusal_of(file, {.subject = {}, .content = {}, .file = "/srv/f", .sha256 = {}}).find("cannot be read now") !=
        std::string::npos);
  CHECK(refusal_of({.subject = {}, .content = {}, .file = "/srv/f", .sha256 = {}}, file) == "sent");
  const journal::Compared way{.subject = "host 10.0.0.1 (db1) by ops@10.0.0.1 via north"};
  CHECK(refusal_of(way, way) == "sent");
  CHECK(refusal_of(way, {.subject = "host 10.0.0.1 (db1) by ops@10.0.0.1 via south"}) != "sent");
}

TEST_CASE("a new attempt of a step sends its changes again") {
  Signed run({planned("s", "a", {}), planned("s", "b", {1})});
  run.begin("s");
  CHECK(run.send("a") == "sent");
  CHECK(run.send("b") == "sent");
  run.begin("s");
  CHECK(run.send("a") == "sent");
  run.fail();
  CHECK(run.send("a") == "sent");
  CHECK(run.send("a").find("no more") != std::string::npos);
}

TEST_CASE("many changes behind many others at the same time take no longer than they have to") {
  constexpr int kHosts = 1000;
  constexpr int kFanOuts = 20;
  Plan plan;
  for (int i = 0; i < kFanOuts; ++i) {
    const auto fork = plan.order().fork();
    for (int host = 0; host < kHosts; ++host) {
      plan.order().begin_branch(fork);
      plan.add_change(kBenchRun, call_of(kBenchRun, {i, host}));
      plan.order().end_branch(fork);
    }
    plan.order().join(fork);
  }
  const auto text = save_plan(plan, "", {}, {}).text;
  CHECK(text.size() < 20'000'000);
  SignedPlan run(*parse_json(text), "p.json");
  for (int i = 0; i < kFanOuts; ++i) {
    for (int host = 0; host < kHosts; ++host) CHECK(run.admit(call_of(kBenchRun, {i, host}), nullptr).has_value());
  }
}

TEST_CASE("undos and clean-ups do more than planned only as they were signed") {
  const ValueMap open{{"path", "clean-up: c"}, {"open", true}};
  const ValueMap file{{"name", "/srv/p.lua"}, {"sha256", "1"}, {"origin", "disk"}};
  const auto refusal_with = [&](const ValueMap& loaded) -> std::string {
    SignedPlan run(ValueMap{{"steps", ValueList{open}}, {"files", ValueList{file}}}, "p.json");
    run.compare_files([&loaded] { return ValueList{loaded}; });
    try {
      (void)run.admit(call_of(kBenchRun, {"x"}, "clean-up: c"), nullptr);
    } catch (const Error& error) {
      return error.message();
    }
    return "sent";
  };
  CHECK(refusal_with(file) == "sent");
  CHECK(refusal_with({{"name", "/srv/p.lua"}, {"sha256", "2"}, {"origin", "disk"}}) ==
        "the plan p.json lets \"clean-up: c\" make further changes only with unchanged files and parameters, but "
        "/srv/p.lua has changed since the plan; bench.run(\"x\") was not sent");
  CHECK(refusal_with({{"name", "/srv/lib.lua"}, {"sha256", "2"}, {"origin", "disk"}}) == "sent");
  CHECK(refusal_with({{"name", "/tmp/p.lua"}, {"sha256", "2"}, {"origin", "disk"}}) != "sent");
  CHECK(refusal_with({{"name", "/tmp/p.lua"}, {"sha256", "1"}, {"origin", "disk"}}) == "sent");
}

TEST_CASE("another step, and what puts back") {
  const ValueMap undone{{"path", "s"}, {"undo", true}};
  const ValueMap open{{"path", "clean-up: c"}, {"open", true}};
  Signed run({planned("s", "a", {}), planned("clean-up: c", "c", {1}), planned("t", "b", {2})}, {undone, open});
  run.begin("clean-up: c");
  CHECK(run.send("c") == "sent");
  run.begin("s");
  CHECK(run.send("a") == "sent");  // a clean-up that ran early holds nothing back
  run.begin("u");
  CHECK(run.send("a") ==
        "the plan p.json has no change in the step \"u\", and this is bench.put(\"a\"); it was not sent");
  run.begin("undo: s");
  CHECK(run.send("x") == "sent");
  run.begin("clean-up: c");
  CHECK(run.send("x") == "sent");
  run.begin("undo: t");
  CHECK(run.send("x").find("has no change in the step") != std::string::npos);
}

TEST_CASE("the order of a plan with fan-outs") {
  PlanOrder order;
  using Numbers = std::vector<std::size_t>;
  CHECK(*order.add(1) == Numbers{});
  const auto outer = order.fork();
  order.begin_branch(outer);
  CHECK(*order.add(2) == Numbers{1});
  CHECK(*order.add(3) == Numbers{2});
  order.end_branch(outer);
  order.begin_branch(outer);
  CHECK(*order.add(4) == Numbers{1});
  const auto inner = order.fork();
  order.begin_branch(inner);
  order.end_branch(inner);
  order.join(inner);
  CHECK(*order.add(5) == Numbers{4});
  order.end_branch(outer);
  order.join(outer);
  CHECK(*order.add(6) == Numbers{3, 5});
  CHECK(*order.add(7) == Numbers{6});
}

}  // namespace opshost::gate
