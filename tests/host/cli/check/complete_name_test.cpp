// What Tab finds behind what was typed.
#include "host/cli/check/complete/complete_name.hpp"

#include "tests/host/support/test_runtime.hpp"

using opshost::Completion;
using opshost::test::TestRuntime;

namespace {

class Prompt {
 public:
  Prompt() {
    test.runtime.vm().use_one_environment();
    REQUIRE(test.run("web = { alpha = 1, alphabet = 2, ['not a name'] = 3, beta = { gamma = 4 } }"
                     "box = bench.open('web-1')"
                     "trap = setmetatable({}, { __index = function() error('a script ran') end })")
                .empty());
  }

  /// The names, and before them what they go on from.
  std::string after(const std::string& text) {
    const auto found = opshost::lua::complete_name(test.runtime.vm(), text);
    std::string shown = text.substr(text.size() - found.typed) + "|";
    for (const auto& name : found.names) shown += " " + name;
    return shown;
  }

  TestRuntime test;
};

}  // namespace

TEST_CASE_FIXTURE(Prompt, "names of scripts, of Lua and of fields go on from what was typed") {
  CHECK(after("we") == "we| web");
  CHECK(after("x = toS") == "toS|");
  CHECK(after("print(tos") == "tos| tostring");
  CHECK(after("web.") == "| alpha alphabet beta");
  CHECK(after("1 + web.alpha") == "alpha| alpha alphabet");
  CHECK(after("web.beta.g") == "g| gamma");
  CHECK(after("\"a\"..web.beta") == "beta| beta");
  CHECK(after("web.alpha.x") == "x|");
  CHECK(after("nothing.there.x") == "x|");
}

TEST_CASE_FIXTURE(Prompt, "a handle's methods are found, and no code of a script runs") {
  CHECK(after("box:na") == "na| name");
  CHECK(after("trap.x") == "x|");
  CHECK(after("trap.x.y") == "y|");
}

TEST_CASE_FIXTURE(Prompt, "behind require stand modules") {
  CHECK(after("local b = require \"ben") == "ben| bench\"");
  CHECK(after("require('ops.proc") == "ops.proc| ops.procedure'");
  CHECK(after("x = ben") == "ben| bench");
  CHECK(after("print('ben") == "ben|");
  const auto found = opshost::lua::complete_module(test.runtime.vm(), "help ben");
  CHECK(found.typed == 3);
  CHECK(found.names == std::vector<std::string>{"bench"});
}

TEST_CASE_FIXTURE(Prompt, "a value is found in the help by the name of its type or module") {
  const auto documented = [this](const char* path) { return opshost::lua::documented_name(test.runtime.vm(), path); };
  CHECK(documented("box") == "Thing");
  CHECK(documented("web") == "");
  CHECK(documented("web.alpha") == "");
  CHECK(documented("nothing.there") == "");
  CHECK(documented("trap") == "");
  CHECK(documented("") == "");
}
