// Keys, history and completion at a terminal.
#include "host/cli/repl/editor/line_editor.hpp"

#include <doctest/doctest.h>

#include <algorithm>
#include <stdexcept>

#include "tests/host/support/pseudo_terminal.hpp"

using opshost::Completion;
using opshost::LineEditor;
using opshost::test::PseudoTerminal;
using opshost::test::WithVariable;

namespace {

const std::string kUp = "\x1b[A";

struct Desk {
  PseudoTerminal terminal;
  std::string keys;
  std::string shown;
  std::string asked;
  std::vector<std::string> names;
  std::vector<std::string> notes;
  std::string about;
  std::function<bool(const std::string& text)> is_whole;
  bool goes_on = true;
  bool pastes = false;  ///< all keys at once
  LineEditor editor{terminal.program(), terminal.program(),
                    LineEditor::Hooks{.wait = [this] { return press_keys(); },
                                      .complete = [this](std::string_view text) { return complete(text); },
                                      .show = [this](std::string_view text) { shown += text; },
                                      .enter = [this](std::string text, bool) { return entered(std::move(text)); }}};

  /// Not before the editor waits for them: until then the terminal itself would edit the line.
  bool press_keys() {
    const std::size_t now = pastes ? keys.size() : std::min<std::size_t>(keys.size(), 1);
    terminal.type(keys.substr(0, now));
    keys.erase(0, now);
    return goes_on;
  }
  Completion complete(std::string_view text) {
    asked = text;
    return {.typed = 2, .names = names, .notes = notes, .about = about};
  }
  [[nodiscard]] LineEditor::Entered entered(std::string text) const {
    if (!is_whole || is_whole(text)) return {.text = std::move(text)};
    return {.text = text + "\n", .is_whole = false};
  }
  std::optional<std::string> read(const std::string& typed) {
    keys = typed;
    return editor.read_line("> ");
  }
};

class LineEditing {
 public:
  const WithVariable terminal_type{"TERM", "xterm"};
  const WithVariable home{"HOME", nullptr};  // no ~/.editrc of whoever runs the tests
  Desk desk;
};

}  // namespace

TEST_CASE_FIXTURE(LineEditing, "a line is what its keys made of it") {
  CHECK(desk.read("plain\n") == "plain");
  CHECK(desk.shown.starts_with("> "));
  CHECK(desk.read("ac\x02"
                  "b\n") == "abc");
  CHECK(desk.read("dropped\x15kept\n") == "kept");
  CHECK(desk.read("Gr\xc3\xb6\xc3\x9f"
                  "e\x7f\x7f\n") == "Gr\xc3\xb6");
  CHECK(desk.read("caf\xe9\" x\n") == "caf\" x");
  CHECK(desk.read(std::string("\0x\n", 3)) == "x");
  CHECK(desk.read("\n") == "");
  CHECK(desk.read("\x04") == std::nullopt);
}

TEST_CASE_FIXTURE(LineEditing, "a line that is given up is none, and the next one is whole") {
  desk.goes_on = false;
  CHECK(desk.editor.read_line("> ") == std::nullopt);
  desk.goes_on = true;
  CHECK(desk.read("next\n") == "next");
}

TEST_CASE_FIXTURE(LineEditing, "what was remembered comes back") {
  desk.editor.remember("first");
  desk.editor.remember("second \xc3\xa4");
  desk.editor.remember("second \xc3\xa4");
  CHECK(desk.read(kUp + "\n") == "second \xc3\xa4");
  CHECK(desk.read(kUp + kUp + "\n") == "first");
}

TEST_CASE_FIXTURE(LineEditing, "readline's keys do what hands know") {
  desk.editor.remember("!systemctl status nginx");
  CHECK(desk.read("one two\x17three\n") == "one three");             // Ctrl-W
  CHECK(desk.read("one two\x17\x17\x19\n") == "one two");            // Ctrl-Y
  CHECK(desk.read("kept dropped\x1b\x7f\x1f\n") == "kept dropped");  // Alt-Backspace, Ctrl-_
  CHECK(desk.read("bc\x01"
                  "a\x05"
                  "d\n") == "abcd");                      // Ctrl-A, Ctrl-E
  CHECK(desk.read("end\x1b[Hbegin \x0b\n") == "begin ");  // Home, Ctrl-K
  CHECK(desk.read("cat \x1b.\n") == "cat nginx");         // Alt-.
}

TEST_CASE_FIXTURE(LineEditing, "Ctrl-R finds an earlier entry, Enter runs it, other keys edit it") {
  for (const char* entry : {"docker.connect()", "x = 1", "dock = 2"}) desk.editor.remember(entry);
  CHECK(desk.read("\x12"
                  "dock\n") == "dock = 2");
  CHECK(desk.shown.find("search: ") != std::string::npos);
  CHECK(desk.read("\x12"
                  "dock\x12\n") == "docker.connect()");
  CHECK(desk.read("\x12"
                  "dock\x05"
                  "5\n") == "dock = 25");
  CHECK(desk.read("mine\x12"
                  "dock\x07"
                  "!\n") == "mine!");
}

TEST_CASE_FIXTURE(LineEditing, "a text of several lines is one entry, edited as a whole and recalled as a whole") {
  desk.is_whole = [](const std::string& text) { return text.ends_with("end"); };
  const std::string loop = "do\nx\nend";
  CHECK(desk.read("do\nx\nend\n") == loop);
  CHECK(desk.shown.find(">> ") != std::string::npos);
  desk.editor.remember(loop);
  CHECK(desk.read(kUp + "\n") == loop);
  // Up goes through its lines first.
  CHECK(desk.read(kUp + kUp + "yz\n") == "do\nxyz\nend");
  CHECK(desk.read(kUp + "\x1b\n" + "end\n") == loop + "\nend");  // Alt-Enter
}

TEST_CASE_FIXTURE(LineEditing, "pasted text is inserted as it is, and runs when a person says so") {
  std::string lines;
  for (int i = 0; i < 100; ++i) lines += "line" + std::to_string(i) + "\r";
  const auto pasted = desk.read("\x1b[200~" + lines + "\x1b[201~!\n");
  REQUIRE(pasted);
  CHECK(std::count(pasted->begin(), pasted->end(), '\n') == 99);
  CHECK(pasted->starts_with("line0\nline1\n"));
  CHECK(pasted->ends_with("\nline99!"));
  CHECK(desk.read("\x1b[200~\ta\x07"
                  "b\x1b[201~\n") == "\tab");
}

TEST_CASE_FIXTURE(LineEditing, "what is typed here is explained where nothing can be completed") {
  desk.about = "connect(endpoint)  Open an engine";
  CHECK(desk.read("connect(\t)\n") == "connect()");
  CHECK(desk.shown.find("\nconnect(endpoint)  Open an engine\n") != std::string::npos);
  desk.names = {"all", "any"};
  desk.notes = {"every one", "one of them"};
  CHECK(desk.read("xx\t\n") == "xx");
  CHECK(desk.shown.find("\nall  every one\nany  one of them\n") != std::string::npos);
}

TEST_CASE_FIXTURE(LineEditing, "Tab adds what all names have in common, and then lists them") {
  desk.names = {"restart"};
  CHECK(desk.read("web:re\t()\n") == "web:restart()");
  CHECK(desk.asked == "web:re");
  desk.names = {"read_file", "read"};
  CHECK(desk.read("re\t\n") == "read");
  desk.names = {"re", "read"};
  desk.shown.clear();
  CHECK(desk.read("re\t\n") == "re");
  CHECK(desk.shown.find("\nre    read\n") != std::string::npos);
  desk.names = {};
  CHECK(desk.read("re\t\n") == "re");
}

TEST_CASE_FIXTURE(LineEditing, "an indentation and text that is pasted keep their tabs") {
  desk.names = {"restart"};
  CHECK(desk.read("\tx\n") == "\tx");
  desk.pastes = true;
  CHECK(desk.read("re\t= 5\n") == "re\t= 5");
}

TEST_CASE("what a hook throws comes out where the line was asked for") {
  const WithVariable terminal_type("TERM", "xterm");
  const PseudoTerminal terminal;
  LineEditor editor(terminal.program(), terminal.program(),
                    {.wait = []() -> bool { throw std::runtime_error("the loop broke"); },
                     .complete = [](std::string_view) { return Completion{}; },
                     .show = [](std::string_view) {}});
  CHECK_THROWS_WITH(editor.read_line("> "), "the loop broke");
}
