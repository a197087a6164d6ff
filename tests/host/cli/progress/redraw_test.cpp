#include "host/cli/progress/redraw.hpp"

#include <doctest/doctest.h>

#include "tests/host/support/screen_of_text.hpp"

using opshost::progress::Drawn;
using opshost::progress::redraw;
using opshost::progress::starts_new_page;
using opshost::test::ScreenOfText;

namespace {

constexpr opshost::Screen kSmall{.width = 20, .height = 8};

/// Draws on a terminal as a run does, and counts the bytes.
struct Terminal {
  opshost::Screen size = kSmall;
  ScreenOfText screen{size.height, size.width};
  Drawn drawn{.lines = {}, .columns = size.width};
  std::size_t sent = 0;

  std::string show(const std::vector<std::string>& lines, std::string_view text = {}) {
    const Drawn next{.lines = lines, .columns = size.width};
    const auto bytes = redraw(drawn, next, text, size);
    sent = bytes.size();
    screen.write(bytes);
    drawn = next;
    CHECK(screen.column() == 0);
    return screen.text();
  }
};

}  // namespace

TEST_CASE("only what changed is sent") {
  Terminal terminal;
  CHECK(terminal.show({"one", "copy the file   1s"}) == "one\ncopy the file   1s");
  CHECK(terminal.show({"one", "copy the file   1s"}) == "one\ncopy the file   1s");
  CHECK(terminal.sent == 0);
  CHECK(terminal.show({"one", "copy the file   2s"}) == "one\ncopy the file   2s");
  CHECK(terminal.sent < 40);
  CHECK(terminal.show({"one", "copy the file   2s", "three"}) == "one\ncopy the file   2s\nthree");
  CHECK(terminal.show({"one"}) == "one");
  CHECK(terminal.show({}).empty());
}

TEST_CASE("text scrolls above the lines, which are not sent again") {
  Terminal terminal;
  const std::vector<std::string> lines{"first line", "second line", "third line"};
  terminal.show(lines);
  std::string text;
  for (int i = 0; i < 12; ++i) {
    const auto line = "said " + std::to_string(i) + "\n";
    text += line;
    CHECK(terminal.show(lines, line) == text + "first line\nsecond line\nthird line");
    CHECK(terminal.sent < 60);
  }
  CHECK(terminal.show({"first line", "2nd line"}, "more\n") == text + "more\nfirst line\n2nd line");
}

TEST_CASE("long lines of ASCII and Chinese lines that fit do not erase the lines below") {
  for (const std::string& text :
       {std::string(40, 'a') + "\n", std::string(41, 'a') + "\nb\n", std::string("停止容器停止容器\n")}) {
    Terminal terminal;
    terminal.show({"one", "two"});
    CHECK(redraw(terminal.drawn, terminal.drawn, text, kSmall).find("two") == std::string::npos);
    ScreenOfText alone(kSmall.height, kSmall.width);
    alone.write(text);
    CHECK(terminal.show({"one", "two"}, text) == alone.text() + "\none\ntwo");
  }
}

TEST_CASE("long text, wide text and text that moves the cursor are followed by all lines") {
  for (const std::string text :
       {"a line 数据库 that is longer than the terminal\n", "a\rb\n", "1\n2\n3\n4\n5\n6\n7\n8\n9\n"}) {
    Terminal terminal;
    terminal.show({"one", "two"});
    ScreenOfText alone(kSmall.height, kSmall.width);
    alone.write(text);
    CHECK(terminal.show({"one", "two"}, text) == alone.text() + "\none\ntwo");
  }
}

TEST_CASE("wide characters and colours before a change") {
  Terminal terminal;
  terminal.show({"\x1b[31m停止容器\x1b[0m  1s"});
  CHECK(terminal.show({"\x1b[31m停止容器\x1b[0m  2s"}) == "停止容器  2s");
  terminal.show({"停止容器  2s"});
  CHECK(terminal.show({"停止 container"}) == "停止 container");
}

TEST_CASE("a time behind wide characters and colours is sent without them") {
  Terminal terminal;
  terminal.show({"\x1b[31m停止容器…\x1b[0m      9s"});
  CHECK(terminal.show({"\x1b[31m停止容器…\x1b[0m     10s"}) == "停止容器…     10s");
  CHECK(terminal.sent < 40);
  const Drawn red{.lines = {"\x1b[31m停止      1s\x1b[0m"}, .columns = 20};
  const Drawn later{.lines = {"\x1b[31m停止      2s\x1b[0m"}, .columns = 20};
  CHECK(redraw(red, later, {}, kSmall).find(later.lines.front()) != std::string::npos);
}

// Some terminals wrap old lines anew when they become narrower, others cut them off.
TEST_CASE("in a narrower window a new page begins, and no text is lost") {
  for (const std::string left : {"said\none\na line of\n18 bytes\n", "said\none\na line of \n"}) {
    Terminal terminal;
    terminal.show({"one", "a line of 18 bytes"});
    terminal.size = {.width = 10, .height = 8};
    CHECK(starts_new_page(terminal.drawn, terminal.size));
    terminal.screen = ScreenOfText(8, 10);
    terminal.screen.write(left);
    CHECK(terminal.show({"one", "short"}, "said\n").starts_with("said\none\n"));
    CHECK(terminal.screen.visible() == "said\none\nshort");
  }
}

TEST_CASE("in a wider window, and in a narrower one with room for all lines, the lines are changed where they are") {
  for (const std::size_t width : {15U, 40U}) {
    Terminal terminal;
    terminal.show({"one", "2nd line"}, "said\n");
    terminal.size.width = width;
    CHECK(!starts_new_page(terminal.drawn, terminal.size));
    CHECK(terminal.show({"one", "3rd line"}) == "said\none\n3rd line");
  }
}

TEST_CASE("in a lower window the lines that scrolled out are not missed") {
  Terminal terminal;
  terminal.show({"1", "2", "3", "4", "5", "6"});
  terminal.size.height = 4;
  terminal.screen = ScreenOfText(4, kSmall.width);
  terminal.screen.write("4\n5\n6\n");
  CHECK(terminal.show({"one", "two"}) == "one\ntwo");
}

TEST_CASE("each Enter leaves one empty line") {
  Terminal terminal;
  terminal.show({"", "one", "two"});
  terminal.screen.write("\n");
  terminal.drawn.disturbed = true;
  CHECK(terminal.show({"", "one", "two"}) == "\n\none\ntwo");
}
