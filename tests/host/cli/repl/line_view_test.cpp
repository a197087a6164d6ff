// What a person sees while a text is edited, on wide and narrow terminals.
#include "host/cli/repl/editor/line_view.hpp"

#include <doctest/doctest.h>

#include "tests/host/support/terminal_screen.hpp"

using opshost::LineView;
using opshost::test::TerminalScreen;

namespace {

using Lines = std::vector<std::string>;

struct Sheet {
  explicit Sheet(std::size_t columns, std::size_t rows = 24) : size{columns, rows}, screen(columns, rows) {}

  /// Returns what was sent.
  std::string draw(const std::string& text, std::size_t cursor, const std::string& note = {}) {
    const auto sent = view.draw(
        {.prompt = {{.text = "> "}}, .continuation = ">> ", .text = {{.text = text}}, .cursor = cursor, .note = note},
        size);
    screen.write(sent);
    return sent;
  }
  std::string draw(const std::string& text) { return draw(text, text.size()); }

  LineView::Size size;
  TerminalScreen screen;
  LineView view{false};
};

}  // namespace

TEST_CASE("a text is shown behind its prompt, and only what changed is sent") {
  Sheet sheet(80);
  CHECK(sheet.draw("x = 1") == "> x = 1");
  CHECK(sheet.draw("x = 12") == "2");
  CHECK(sheet.draw("x = 12", 0) == "\x1b[6D");
  CHECK(sheet.draw("y = 12", 1) == "y");
  CHECK(sheet.draw("y = 1", 5) == "\x1b[4C\x1b[K");
  CHECK(sheet.draw("y = 1", 5).empty());
  CHECK(sheet.screen.shown() == Lines{"> y = 1"});
}

TEST_CASE("each line has its row, and the cursor goes where it belongs") {
  Sheet sheet(80);
  sheet.draw("for i = 1, 2 do\n  print(i)\nend");
  CHECK(sheet.screen.shown() == Lines{"> for i = 1, 2 do", ">>   print(i)", ">> end"});
  CHECK(sheet.screen.row() == 2);
  sheet.draw("for i = 1, 2 do\n  print(i)\nend", 18);
  CHECK(sheet.screen.row() == 1);
  CHECK(sheet.screen.column() == 5);
  sheet.draw("for i = 1, 2 do end");
  CHECK(sheet.screen.shown() == Lines{"> for i = 1, 2 do end"});
  sheet.screen.write(sheet.view.leave());
  CHECK(sheet.screen.row() == 1);
  CHECK(sheet.screen.column() == 0);
}

TEST_CASE("a text wraps at the width, also where a wide character does not fit") {
  Sheet sheet(10);
  sheet.draw("12345678");
  CHECK(sheet.screen.shown() == Lines{"> 12345678"});
  CHECK(sheet.screen.row() == 1);  // the next character belongs there
  sheet.draw("123456789");
  CHECK(sheet.screen.shown() == Lines{"> 12345678", "9"});
  sheet.draw("1234567主机", 7);
  CHECK(sheet.screen.shown() == Lines{"> 1234567", "主机"});
  CHECK(sheet.screen.row() == 0);
  CHECK(sheet.screen.column() == 9);
  sheet.draw("主机 x", 6);
  CHECK(sheet.screen.shown() == Lines{"> 主机 x"});
  CHECK(sheet.screen.column() == 6);
  sheet.draw("e\u0301te");
  CHECK(sheet.screen.shown() == Lines{"> e\u0301te"});
  CHECK(sheet.screen.column() == 5);
}

TEST_CASE("control characters cannot play with the terminal, tabs stay tabs") {
  Sheet sheet(40);
  sheet.draw("a\x1b[2Jb\tc");
  CHECK(sheet.screen.shown() == Lines{"> a\\x1b[2Jb     c"});
}

TEST_CASE("of a text with more rows than the terminal the rows around the cursor are shown") {
  Sheet sheet(20, 4);
  sheet.draw("1\n2\n3\n4\n5\n6");
  CHECK(sheet.screen.shown() == Lines{">> 3", ">> 4", ">> 5", ">> 6"});
  CHECK(sheet.view.is_cut());
  sheet.draw("1\n2\n3\n4\n5\n6", 2);
  CHECK(sheet.screen.shown() == Lines{">> 2", ">> 3", ">> 4", ">> 5"});
  sheet.draw("1\n2\n3\n4\n5\n6", 0);
  CHECK(sheet.screen.shown() == Lines{"> 1", ">> 2", ">> 3", ">> 4"});
  sheet.draw("1");
  CHECK(sheet.screen.shown() == Lines{"> 1"});
}

TEST_CASE("a note stands below the text, cut to the width, and goes") {
  Sheet sheet(16);
  sheet.draw("docker", 6, "search: docker.connect");
  CHECK(sheet.screen.shown() == Lines{"> docker", "search: docker\u2026"});
  CHECK(sheet.screen.row() == 0);
  sheet.draw("docker");
  CHECK(sheet.screen.shown() == Lines{"> docker"});
}

TEST_CASE("a note stays in sight of a text with more rows than the terminal") {
  Sheet sheet(20, 3);
  sheet.draw("1\n2\n3\n4", 7, "found");
  CHECK(sheet.screen.shown() == Lines{">> 3", ">> 4", "found"});
}

TEST_CASE("a terminal that becomes narrower has wrapped the rows anew") {
  Sheet sheet(20);
  sheet.screen.write("before\n");
  sheet.draw("1234567890123456\n2");
  // As terminals do it: the first row now takes two.
  Sheet narrow(10);
  narrow.view = sheet.view;
  narrow.screen.write("before\n> 12345678\n90123456\n>> 2");
  narrow.draw("1234567890123456\n2");
  CHECK(narrow.screen.shown() == Lines{"before", "> 12345678", "90123456", ">> 2"});
}

TEST_CASE("colours take no columns and are sent once for each run of a style") {
  LineView view(true);
  const std::vector<opshost::StyledText> text{{.text = "end", .style = opshost::Style::strong}, {.text = " x"}};
  const auto sent =
      view.draw({.prompt = {{.text = "north> ", .style = opshost::Style::bad}}, .text = text, .cursor = 5}, {80, 24});
  CHECK(sent == "\x1b[31mnorth> \x1b[0m\x1b[1mend\x1b[0m x");
}
