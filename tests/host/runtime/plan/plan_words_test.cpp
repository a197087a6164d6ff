// The words of changes: said by their declarations, checked against the arguments, derived where there are none.
#include <doctest/doctest.h>

#include <chrono>

#include "host/runtime/base/error.hpp"
#include "host/runtime/declare/convert.hpp"
#include "host/runtime/gate/words.hpp"

namespace opshost::gate {

namespace words_test {

struct Halting {
  Duration grace = std::chrono::seconds(10);
  std::optional<std::string> as_user{};
  bool force = false;
  Secret password{};
};
OPSHOST_RECORD(Halting, "How to halt it", (grace, "time to exit"), (as_user, "whose permissions"), (force, "by force"),
               (password, "for sudo"))

}  // namespace words_test

namespace {

FunctionInfo method(std::string says) {
  return {.module = "bench",
          .owner = "Thing",
          .name = "halt",
          .doc = "Halt it with a command: nothing else does",
          .says = std::move(says),
          .params = {{"command", "", &type_of<Command>()},
                     {"times", "", &type_of<std::optional<std::vector<std::int64_t>>>()},
                     {"options", "", &type_of<words_test::Halting>()}},
          .effect = Effect::change};
}

std::string say(const std::string& says, const ValueList& arguments) {
  return words_of(method(says), arguments, "host 10.0.0.7 (web1) > engine tcp://10.0.0.7:2376 > thing lamp").text;
}

std::string problem_of(const std::string& says) {
  try {
    check_words(method(says));
  } catch (const Error& error) {
    return error.message();
  }
  return "fine";
}

const ValueList kArguments{ValueList{"sh", "-c", "echo 1"}, ValueList{1, 2},
                           ValueMap{{"as_user", "root"}, {"force", true}, {"grace", "1m30s"}}};

}  // namespace

TEST_CASE("arguments, fields of options and the handle in the words of a change") {
  CHECK(say("halt the {kind} {self} with {command}", kArguments) == "halt the thing lamp with sh -c 'echo 1'");
  CHECK(say("halt {self}[ ({grace} to exit)][ as {as_user}][, {times} times]", kArguments) ==
        "halt lamp (1 min 30 s to exit) as root, 1, 2 times");
  CHECK(say("halt {self}[ ({grace} to exit)]", {Value("x"), {}, ValueMap{{"grace", 30}}}) ==
        "halt lamp (30 s to exit)");
}

TEST_CASE("a part with an argument that is not given is left out, also where the option has a default") {
  // The default in C++ need not be what happens: a container has its own time to exit.
  CHECK(say("halt {self}[ ({grace} to exit)][force?, by force]", {Value(ValueList{"true"})}) == "halt lamp");
  CHECK(say("halt {self}[force?, by force]", kArguments) == "halt lamp, by force");
  CHECK(say("halt {self}[force?, by force]", {{}, {}, ValueMap{{"force", false}}}) == "halt lamp");
}

TEST_CASE("a long or secret argument") {
  CHECK(say("run {command}", {Opaque{"<ops.shell ps aux | grep x>"}}) == "run ps aux | grep x");
  CHECK(say("run {command}", {Value(ValueList{"sh", "-c", "one\n\n\tthree\x1b\n"})}) ==
        "run sh -c <3 lines>\n| one\n| \n| \tthree\\x1b");
  CHECK(say("run {command}", {Value(ValueList{"x", "a\nb", "c\nd", "e\n"})}) ==
        "run x <2 lines> <2 lines> 'e\\n'\n| a\n| b\nand\n| c\n| d");
  CHECK(say("halt[ with {command} as {as_user}]", {Opaque{"<ops.shell a\nb>"}}) == "halt");
  CHECK(say("run {command}", {Value(ValueList{std::string(1000, 'x')})}) == "run " + std::string(1000, 'x'));
  const Secret secret("swordfish-1", "test");
  CHECK(say("run {command}", {Value(ValueList{"login", "--key=swordfish-1"})}) == "run login --key=***");
}

TEST_CASE("words that the arguments do not fit are refused") {
  const std::string words = "the words of Thing:halt, ";
  CHECK(problem_of("halt {self}[ ({grace} to exit)]") == "fine");
  CHECK(problem_of("halt [{grce}]") ==
        words + "\"halt [{grce}]\", name {grce}, which is none of its arguments; did you mean \"grace\"?");
  CHECK(problem_of("halt after {grace}") ==
        words +
            "\"halt after {grace}\", name {grace}, which may be absent; put it into an optional part: [ ({grace})]");
  CHECK(problem_of("halt[ with {password}]") ==
        words + "\"halt[ with {password}]\", name {password}, a secret, which nobody can read");
  CHECK(problem_of("halt[ {options}]") ==
        words + "\"halt[ {options}]\", name the record {options}; name one of its fields");
  CHECK(problem_of("halt[grace? late]") == words + "\"halt[grace? late]\", use grace as a flag, which is none");
  CHECK(problem_of("halt {self") == words + "\"halt {self\", have a { without its }");
  CHECK(problem_of("halt [x") == words + "\"halt [x\", have a [ without its ]");
  CHECK(problem_of("halt x]") == words + "\"halt x]\", have a ] without its [");
  auto reads = method("look at {self}");
  reads.effect = Effect::observe;
  CHECK_THROWS_WITH_AS(check_words(reads),
                       "the words of Thing:halt, \"look at {self}\", are never read, because it changes nothing",
                       Error);
}

TEST_CASE("without words, the description and the arguments say it") {
  CHECK(say("", {Value(ValueList{"true"})}) == "halt it with a command: thing lamp, true");
  const FunctionInfo function{.module = "bench", .name = "wipe_all", .effect = Effect::change};
  CHECK(words_of(function, {"/a"}, "the bench > /a").text == "wipe all: /a");
}

TEST_CASE("words tell whether they have all that the call does") {
  const auto has_all = [](const std::string& says, const ValueList& arguments) {
    return words_of(method(says), arguments, "the bench").has_all;
  };
  CHECK(has_all("halt it with {command}", {Value(ValueList{"true"})}));
  CHECK_FALSE(has_all("halt it", {Value(ValueList{"true"})}));
  const ValueList by_root{Value(ValueList{"true"}), {}, ValueMap{{"as_user", "root"}}};
  CHECK(has_all("halt it with {command}[ as {as_user}]", by_root));
  CHECK_FALSE(has_all("halt it with {command}", by_root));
  // Of how opshost makes the call, and of secrets, nobody has to know.
  CHECK(has_all("halt it with {command}",
                {Value(ValueList{"true"}), {}, ValueMap{{"grace", 30}, {"password", Opaque{"***"}}}}));
  CHECK(has_all("", by_root));
}

TEST_CASE("where a change happens") {
  CHECK(place_name("host 10.0.0.7 (web1) > engine tcp://10.0.0.7:2376 > container web") == "web1 (10.0.0.7)");
  CHECK(place_name("host 10.0.0.7 (port 2222)") == "10.0.0.7 (port 2222)");
  CHECK(place_name("host web1") == "web1");
  CHECK(place_name("this machine > /etc/hosts") == "this machine");
  CHECK(place_name("cluster prod > namespace shop in prod > deployment web") == "namespace shop in prod");
  CHECK(place_name("cluster prod > node n1 in prod") == "cluster prod");
  CHECK(place_name("mysql root@db1:3306") == "mysql root@db1:3306");
  CHECK(place_name("web server > https://example.com") == "");
}

}  // namespace opshost::gate
