#include "bindings/docker/container/log_lines.hpp"

#include <doctest/doctest.h>

#include <vector>

using namespace opshost::docker;

namespace {

const std::string kOne = "2026-12-21T03:46:33.123456789Z";
const std::string kTwo = "2026-12-21T03:46:33.123456999Z";

/// What comes of it, as "TIME|length of the text|text", the last only of short ones.
std::vector<std::string> lines_of(LogLines& lines) {
  std::vector<std::string> seen;
  while (const auto line = lines.next()) {
    const std::string text = line->text.size() < 100 ? line->text : "";
    seen.push_back(line->time.value_or("-") + "|" + std::to_string(line->text.size()) + "|" + text);
  }
  return seen;
}

/// Fed in pieces of `step` bytes; each of `parts` begins one of the engine's.
std::vector<std::string> fed(bool terminal, std::size_t step, const std::vector<std::string>& parts) {
  LogLines lines(true, terminal);
  for (const auto& part : parts) {
    for (std::size_t i = 0; i < part.size(); i += step) {
      lines.feed(std::string_view(part).substr(i, step), i == 0 && !terminal);
    }
  }
  lines.finish();
  return lines_of(lines);
}

}  // namespace

TEST_CASE("a line that the engine cuts is one line with one time") {
  const std::string part(16384, 'x');
  const std::vector<std::string> expected = {kOne + "|40000|", kTwo + "|4|next", kTwo + "|0|", kOne + "|16384|"};
  const std::vector<std::string> parts = {
      kOne + " " + part, kOne + " " + part, kTwo + " " + std::string(7232, 'x') + "\n", kTwo + " next\n", kTwo + " \n",
      kOne + " " + part, kOne + " \n"};
  for (const bool terminal : {false, true}) {
    for (const std::size_t step : {std::size_t{1}, std::size_t{7}, std::size_t{16384}, std::size_t{1000000}}) {
      CAPTURE(terminal);
      CAPTURE(step);
      CHECK(fed(terminal, step, parts) == expected);
    }
  }
}

TEST_CASE("what only stands where a time could is text") {
  const std::string part(16384, 'x');
  for (const std::string rest :
       {" a word", "\nb", "2026-12-21 and", "yyyyyyyyyyyyyyyyyyyyyyyyyyyyyyyyyyyyyyyyyyyy z"}) {
    CAPTURE(rest);
    LogLines lines(true, true);
    lines.feed(kOne + " " + part + rest + "\n", false);
    std::string text;
    while (const auto line = lines.next()) text += line->text + (line->time ? "" : "!") + "\n";
    const bool two = rest.front() == '\n';
    CHECK(text == part + rest + (two ? "!" : "") + "\n");
  }
}

TEST_CASE("without times every byte is text") {
  LogLines lines(false, false);
  lines.feed(kOne + " a\n" + std::string(16384, 'x'), true);
  lines.feed(kOne + " b", true);
  lines.finish();
  CHECK(lines_of(lines) == std::vector<std::string>{"-|32|" + kOne + " a", "-|16416|"});
}
