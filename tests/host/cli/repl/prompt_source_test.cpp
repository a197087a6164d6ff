// Lua as it is typed at the prompt.
#include "host/cli/repl/prompt_source.hpp"

#include <doctest/doctest.h>

using opshost::indentation;
using opshost::painted_source;
using opshost::prompt_source;
using opshost::Style;

TEST_CASE("a local outside of blocks stays for the next lines") {
  CHECK(prompt_source("local x = 1") == "x = 1");
  CHECK(prompt_source("local  a, b = f()") == "a, b = f()");
  CHECK(prompt_source("local x") == "x = nil");
  CHECK(prompt_source("local x, y x = 1") == "x, y = nil x = 1");
  CHECK(prompt_source("local function f() local y = 1 return y end") == "function f() local y = 1 return y end");
  CHECK(prompt_source("for i = 1, 2 do local z = i end local w = 2") == "for i = 1, 2 do local z = i end w = 2");
  CHECK(prompt_source("print('local x = 1') -- local y") == "print('local x = 1') -- local y");
  CHECK(prompt_source("local x = 'open") == "x = 'open");
}

TEST_CASE("the module local can be used by its name") {
  CHECK(prompt_source("local.read{\"ls\"}") == "require(\"local\").read{\"ls\"}");
  CHECK(prompt_source("x = local.read({'a'}).stdout") == "x = require(\"local\").read({'a'}).stdout");
  CHECK(prompt_source("local x = local.exists('a')") == "x = require(\"local\").exists('a')");
}

TEST_CASE("lines are indented by the lines that opened something") {
  CHECK(indentation("for i = 1, 2 do\n") == 2);
  CHECK(indentation("ops.each(list, {}, function(x)\n") == 2);
  CHECK(indentation("ops.each(list, {}, function(x)\n  if x then\n") == 4);
  CHECK(indentation("if x then\n  y()\nelse") == 0);
  CHECK(indentation("ops.each(list, {}, function(x)\n  end)") == 0);
  CHECK(indentation("x = {\n  1,\n}") == 0);
  CHECK(indentation("x = 1\n") == 0);
  CHECK(indentation("x = [[\n") == std::nullopt);
}

TEST_CASE("a string in quotes cannot go on below") {
  CHECK(opshost::ends_in_quotes("x = \"open"));
  CHECK_FALSE(opshost::ends_in_quotes("x = \"open\\"));
  CHECK_FALSE(opshost::ends_in_quotes("x = 'a'"));
  CHECK_FALSE(opshost::ends_in_quotes("x = [[open"));
}

TEST_CASE("keywords, strings and comments are told apart by their style, and every byte is kept") {
  const std::string text = "local x = 'a' -- why\nif x == \"b";
  std::string all;
  std::vector<Style> styles;
  for (const auto& part : painted_source(text)) {
    all += part.text;
    if (part.text == "local" || part.text == "'a'" || part.text == "\"b") styles.push_back(part.style);
  }
  CHECK(all == text);
  CHECK(styles == std::vector{Style::strong, Style::good, Style::warning});
}
