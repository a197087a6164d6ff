// What procedures cost the disk: many steps share their syncs.
#include <doctest/doctest.h>

#include "host/cli/run/procedure_run.hpp"
#include "host/runtime/journal/run_journal.hpp"
#include "host/runtime/natives/ops_module.hpp"

using namespace opshost;

namespace {

Awaitable<void> touch(Call&, std::string) { co_return; }

void declare(lua::Module& module) {
  module.change("touch", touch, {{"what", "what"}}, "Answer at once", lua::Repeatable{});
  module.change("count", touch, {{"what", "what"}}, "Answer at once, and do not be repeatable");
}

class ProcedureRun {
 public:
  ProcedureRun() : runtime_({}, {{"quick", "Answers at once", declare}, {"ops", "", lua::declare_ops}}) {}

  /// The exit code of a procedure whose `run` is that text.
  int run(const std::string& body) {
    cli::ProcedureSlot slot;
    const auto loaded = runtime_.run_text(
        "local quick = require 'quick'\n"
        "return require('ops.procedure').define { summary = 'x', uses = { quick = 'change' }, run = "
        "function(ctx)\n" +
            body + "\nend }",
        "=procedure.lua", {}, slot.keeper());
    REQUIRE(loaded.returned);
    REQUIRE(slot.is_procedure());
    return cli::run_procedure(runtime_, slot, {{"mode", "run"}, {"name", "p"}, {"arguments", ValueList()}}, {}, {});
  }
  [[nodiscard]] journal::RunJournal& journal() { return *runtime_.vm().context().run; }

 private:
  Runtime runtime_;
};

}  // namespace

TEST_CASE("200 parallel steps of one change that answers at once take at most 10 syncs") {
  ProcedureRun procedure;
  CHECK(procedure.run("local list = {} for i = 1, 200 do list[i] = 'item ' .. i end\n"
                      "ctx:each(list, { parallel = 200 }, function(item)\n"
                      "  ctx:step('touch', { run = function() quick.touch(item) end })\n"
                      "end)") == 0);
  CHECK(procedure.journal().history().steps().size() == 200);
  CHECK(procedure.journal().history().changes().size() == 200);
  MESSAGE("syncs: " << procedure.journal().syncs());
  CHECK(procedure.journal().syncs() <= 10);
}

TEST_CASE("a step of one change is four durable records, one after the other") {
  ProcedureRun procedure;
  CHECK(procedure.run("ctx:step('touch', { run = function() quick.count('x') end })") == 0);
  // start; intent, outcome, acted, end; result
  CHECK(procedure.journal().syncs() == 6);
}

TEST_CASE("the outcome of a repeatable change is synced with the next record") {
  ProcedureRun procedure;
  CHECK(procedure.run("ctx:step('touch', { run = function() quick.touch('x') end })") == 0);
  CHECK(procedure.journal().syncs() == 5);
}

TEST_CASE("checks and the ends of built-in repeatable steps are synced with the next intent") {
  ProcedureRun procedure;
  // The name of the chunk makes the function a built-in one. A site's function may set variables, and is synced.
  CHECK(procedure.run("local touch = load([[require('quick').touch('x')]], '=[library]')\n"
                      "for i = 1, 20 do\n"
                      "  ctx:require('check ' .. i, function() return true end)\n"
                      "  ctx:step('touch ' .. i, { repeatable = true, run = touch })\n"
                      "end") == 0);
  // The start, 20 intents and the result; each pause of a busy machine may add one. Synced singly they would be 82.
  CHECK(procedure.journal().syncs() >= 22);
  CHECK(procedure.journal().syncs() <= 42);
}
