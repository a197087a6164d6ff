// A session of the prompt as a script.
#include "host/cli/repl/script.hpp"

#include <doctest/doctest.h>

using opshost::cli::ReplScript;

namespace {

const std::vector<std::string> kModules{"docker", "local", "ops"};

}  // namespace

TEST_CASE("variables are declared where they are first set, modules are required") {
  ReplScript script;
  script.add({.text = "local engine = docker.connect()"});
  script.add({.text = "function names() return list end"});
  script.add({.text = "list = engine:containers()"});
  script.add({.text = "for _, one in ipairs(list) do total = (total or 0) + 1 end"});
  script.add({.text = "local.read{\"uptime\"}.stdout", .is_expression = true, .values = 1});
  script.add({.text = "engin:containers()", .is_done = false});
  CHECK(script.text({"engine", "names", "list", "total"}, kModules) ==
        "local docker = require \"docker\"\n"
        "local ops = require \"ops\"\n"
        "\n"
        "local engine = docker.connect()\n"
        "local list, names\n"
        "function names() return list end\n"
        "list = engine:containers()\n"
        "local total\n"
        "for _, one in ipairs(list) do total = (total or 0) + 1 end\n"
        "ops.print((require(\"local\").read{\"uptime\"}.stdout))\n"
        "-- failed:\n"
        "--   engin:containers()\n");
}

TEST_CASE("the last value is kept where a later line uses it") {
  ReplScript script;
  script.add({.text = "f()  -- why", .is_expression = true, .values = 1});
  script.add({.text = "_.name, 2", .is_expression = true, .values = 2});
  script.add({.text = "return 5", .values = 1});
  CHECK(script.text({}, kModules) ==
        "local ops = require \"ops\"\n"
        "local _  -- the last value that was shown\n"
        "\n"
        "_ = f()  -- why\n\nops.print(_)\n"
        "print(_.name, 2)\n"
        "_ = 5\nops.print(_)\n");
}

TEST_CASE("a secret is asked for instead of being written") {
  ReplScript script;
  script.add({.text = "db = mysql.connect{host = \"db1\", password = \"hunter-two\"}"});
  script.add({.text = "x = 1 -- password='hunter-two'"});
  const auto text = script.text({"db", "x"}, kModules);
  CHECK(text.find("hunter") == std::string::npos);
  CHECK(
      text.find("local db = mysql.connect{host = \"db1\", password = require(\"ops\").secret.input(\"password\")}\n") !=
      std::string::npos);
  CHECK(text.find("-- left out, because it has a secret:\n--   x = 1 -- password='***'\n") != std::string::npos);
}

TEST_CASE("lines for the shell become commands, and comments if they failed") {
  ReplScript script;
  script.add_shell_line("df -h | grep \"/$\"", 0);
  script.add_shell_line("false", 1);
  CHECK(script.text({}, kModules) ==
        "io.write(require(\"local\").run(require(\"ops\").shell(\"df -h | grep \\\"/$\\\"\")).stdout)\n"
        "-- failed:\n"
        "--   !false\n");
}
