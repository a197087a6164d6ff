#pragma once
// A line editor for texts of one or several lines: readline's keys, history, Ctrl-R, completion, pasted text. libedit
// reads the keys, so that ~/.editrc and its vi mode apply; line_view.hpp draws the text.
#include <locale.h>
#include <termios.h>

#include <cstdio>
#include <exception>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <type_traits>
#include <vector>

#include "host/cli/repl/editor/edited_text.hpp"
#include "host/cli/repl/editor/line_history.hpp"
#include "host/cli/repl/editor/line_view.hpp"
#include "host/runtime/base/completion.hpp"

struct editline;
struct history;

namespace opshost {

class LineEditor {
 public:
  /// What Enter makes of a text.
  struct Entered {
    std::string text;
    bool is_whole = true;  ///< false: the person goes on typing
  };
  struct Hooks {
    /// Waits until the terminal has input, or shows something else (a new size). False: cancel the text.
    std::function<bool()> wait;
    std::function<Completion(std::string_view before_cursor)> complete;
    /// Receives all output.
    std::function<void(std::string_view text)> show;
    /// `is_pasted`: more input is waiting, so the text has its own indentation. Empty: every text is whole.
    std::function<Entered(std::string text, bool is_pasted)> enter{};
    /// The text in colours. Empty: none.
    std::function<std::vector<StyledText>(std::string_view text)> paint{};
  };

  /// `input` and `output` must be terminals, and stay open.
  LineEditor(int input, int output, Hooks hooks);
  ~LineEditor();
  LineEditor(const LineEditor&) = delete;
  LineEditor& operator=(const LineEditor&) = delete;

  /// Returns the text without its last line break. nullopt: Ctrl-D on an empty line, a closed terminal, or a cancelled
  /// text.
  std::optional<std::string> read_line(const std::string& prompt, Style style = Style::plain);

  /// Adds an entry to the history; repeated entries are added once.
  void remember(const std::string& entry);

  /// Call it when the process goes on after Ctrl-Z: the shell has changed the terminal's mode and what it shows.
  void come_back();

 private:
  using Command = unsigned char (LineEditor::*)();
  // Callbacks for libedit.
  static int next_character(editline* editor, wchar_t* character);
  static char* prompt_of(editline* editor);
  static LineEditor& of(editline* editor);
  template <Command Method>
  static unsigned char call(editline* editor, int key);

  void bind_keys();
  void bind(const wchar_t* key, const wchar_t* command);

  [[nodiscard]] std::optional<char> next_byte();
  [[nodiscard]] std::optional<wchar_t> next_key();
  [[nodiscard]] int waiting_bytes() const;

  [[nodiscard]] EditedText edited() const;
  void set(const EditedText& edited);
  [[nodiscard]] LineView::Picture picture(const EditedText& edited) const;
  void draw();
  void finish(const std::string& text);

  // Commands of keys; they return what libedit does next.
  unsigned char enter();
  unsigned char break_line();
  unsigned char go_up();
  unsigned char go_down();
  unsigned char go_to_begin();
  unsigned char go_to_end();
  unsigned char kill_to_begin();
  unsigned char kill_to_end();
  unsigned char kill_blank_word();
  unsigned char kill_word_before();
  unsigned char kill_word();
  unsigned char yank();
  unsigned char undo();
  unsigned char insert_last_word();
  unsigned char search();
  unsigned char paste();
  unsigned char clear_screen();
  unsigned char complete();

  unsigned char change(const EditedText& edited);
  unsigned char kill(std::size_t (*target)(const EditedText& edited));
  unsigned char go_in_history(std::optional<std::wstring> entry);
  void list(const Completion& found);

  int input_;
  Hooks hooks_;
  bool draws_;  ///< false: a terminal without cursor movements, on which libedit draws
  std::string prompt_;
  Style prompt_style_ = Style::plain;
  std::string note_;
  int typed_ahead_ = -1;        ///< bytes typed before the prompt; -1: not counted yet
  std::exception_ptr failure_;  ///< exception of a hook, kept because it must not pass through libedit
  termios mode_{};
  bool marks_pastes_ = false;  ///< pasted text can be told from typed text
  bool takes_pastes_ = false;  ///< the terminal was told to mark it
  LineView view_;
  LineHistory entries_;
  KilledText killed_;
  UndoneText undone_;
  bool has_listed_ = false;     ///< the last key was a Tab that listed names
  std::size_t words_back_ = 0;  ///< of insert_last_word
  EditedText with_last_word_;   ///< the text that insert_last_word left
  std::function<void(std::string_view)> libedit_output_;
  std::unique_ptr<std::remove_pointer_t<locale_t>, void (*)(locale_t)> utf8_;
  std::unique_ptr<FILE, int (*)(FILE*)> in_;
  std::unique_ptr<FILE, int (*)(FILE*)> out_;
  std::unique_ptr<struct history, void (*)(struct history*)> history_;
  std::unique_ptr<editline, void (*)(editline*)> editor_;
};

}  // namespace opshost
