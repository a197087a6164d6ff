// The text under a person's hands: movements, deletions, undo, earlier entries.
#include "host/cli/repl/editor/edited_text.hpp"

#include <doctest/doctest.h>

#include "host/cli/repl/editor/line_history.hpp"

using opshost::EditedText;
using opshost::KilledText;
using opshost::LineHistory;
using opshost::UndoneText;

TEST_CASE("Up and Down keep the column where the line has it") {
  EditedText edited{.text = L"first line\nab\nlast line", .cursor = 8};
  CHECK(edited.move_down());
  CHECK(edited.cursor == 13);
  CHECK(edited.move_down());
  CHECK(edited.cursor == 16);
  CHECK_FALSE(edited.move_down());
  CHECK(edited.move_up());
  CHECK(edited.move_up());
  CHECK(edited.cursor == 2);
  CHECK_FALSE(edited.move_up());
}

TEST_CASE("words end at blanks for Ctrl-W, at signs for Alt-Backspace") {
  const EditedText edited{.text = L"engine:container(\"web-1\") ", .cursor = 26};
  CHECK(edited.word_begin(true) == 0);
  CHECK(edited.word_begin(false) == 22);
  CHECK(EditedText{.text = L"a.bc d", .cursor = 1}.word_end() == 4);
}

TEST_CASE("what is deleted in a row comes back as one") {
  KilledText killed;
  EditedText edited{.text = L"one two three", .cursor = 13};
  killed.kill(edited, edited.word_begin(true));
  killed.kill(edited, edited.word_begin(true));
  CHECK(edited.text == L"one ");
  CHECK(killed.text() == L"two three");
  edited.cursor = 0;
  killed.kill(edited, edited.line_end());
  CHECK(killed.text() == L"one ");
}

TEST_CASE("letters typed in a row are undone together") {
  UndoneText undone;
  undone.begin({});
  EditedText edited;
  for (const wchar_t letter : std::wstring(L"ab cd")) {
    undone.note(edited);
    edited.insert(std::wstring(1, letter));
  }
  edited = undone.undo(edited);
  CHECK(edited.text == L"ab ");
  edited = undone.undo(edited);
  CHECK(edited.text == L"ab");
  edited = undone.undo(edited);
  CHECK(edited.text.empty());
  CHECK(undone.undo(edited).text.empty());
}

TEST_CASE("the way through earlier entries keeps what was changed on it") {
  LineHistory history(3);
  for (const auto* entry : {L"dropped", L"one", L"two\nlines", L"two\nlines", L"three"}) history.remember(entry);
  CHECK(history.size() == 3);
  history.begin();
  CHECK(history.older(L"new text") == L"three");
  CHECK(history.older(L"three changed") == L"two\nlines");
  CHECK(history.newer(L"two\nlines") == L"three changed");
  CHECK(history.newer(L"three changed") == L"new text");
  CHECK(history.newer(L"new text") == std::nullopt);
  history.begin();
  CHECK(history.older(L"") == L"three");
}

TEST_CASE("entries are found by any part of them, without regard to case unless it has capitals") {
  LineHistory history(10);
  for (const auto* entry : {L"docker.connect()", L"Docker", L"x = 1"}) history.remember(entry);
  const auto found = history.find_older(L"dock", history.size());
  REQUIRE(found);
  CHECK(found->entry == 1);
  CHECK(history.find_older(L"conn", found->entry)->offset == 7);
  CHECK(history.find_older(L"Dock", history.size())->entry == 1);
  CHECK_FALSE(history.find_older(L"Dock", 1));
  CHECK(history.last_word(0) == L"1");
  CHECK(history.last_word(2) == L"docker.connect()");
  CHECK(history.last_word(3) == std::nullopt);
}
