#pragma once
// A text of one or several lines with a cursor, and the commands that readline's users expect.
#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

namespace opshost {

/// Code points, as libedit has them.
std::wstring to_wide(std::string_view text);
std::string to_utf8(std::wstring_view text);

struct EditedText {
  std::wstring text{};
  std::size_t cursor = 0;

  bool operator==(const EditedText&) const = default;

  /// The bounds of the line that the cursor is in, without its line break.
  [[nodiscard]] std::size_t line_begin() const;
  [[nodiscard]] std::size_t line_end() const;
  /// The begin of the word before the cursor. `by_blanks`: words are what stands between blanks, as for Ctrl-W; else
  /// letters and digits, as for Alt-Backspace.
  [[nodiscard]] std::size_t word_begin(bool by_blanks) const;
  /// The end of the word at or behind the cursor: letters and digits.
  [[nodiscard]] std::size_t word_end() const;

  void insert(std::wstring_view inserted);
  /// Moves to the same column of the line above or below; false: there is none.
  bool move_up();
  bool move_down();
};

/// Deleted text that Ctrl-Y brings back. Deletions in a row count as one.
class KilledText {
 public:
  /// Deletes the text between the cursor and `to`.
  void kill(EditedText& edited, std::size_t to);
  [[nodiscard]] const std::wstring& text() const { return text_; }

 private:
  std::wstring text_;
  EditedText after_;  ///< the text that the last deletion left
};

/// The states of a text that Ctrl-_ goes back to. Letters that are typed in a row count as one change.
class UndoneText {
 public:
  void begin(const EditedText& edited);
  /// Call it before each key.
  void note(const EditedText& edited);
  /// The state before the last change; the current one if there is none.
  EditedText undo(const EditedText& edited);

 private:
  std::vector<EditedText> states_;
  EditedText last_;
  bool is_typing_ = false;
};

}  // namespace opshost
