#pragma once
// The prompt of a terminal: Lua, lines for the shell ("!df -h"), short commands (":sql db1 ...") and help.
// repair_prompt.cpp has the one in the middle of a run.
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "host/cli/repl/consent.hpp"
#include "host/cli/repl/editor/line_editor.hpp"
#include "host/cli/repl/history.hpp"
#include "host/cli/repl/site.hpp"
#include "host/runtime/terminal/prompt.hpp"

namespace opshost::cli {

class ReplPrompt {
 public:
  /// `what`: stands in the prompt beside the site's name.
  ReplPrompt(const SessionOptions& options, Runtime& runtime, const std::string& what = "");
  virtual ~ReplPrompt();
  ReplPrompt(const ReplPrompt&) = delete;
  ReplPrompt& operator=(const ReplPrompt&) = delete;

  /// Returns the exit code.
  int run();
  /// Ends it behind the current line.
  void close() { end_ = 0; }

 protected:
  virtual void greet();
  /// True after Ctrl-C, and if the process has to end.
  [[nodiscard]] virtual bool is_interrupted() const;
  /// The prompt goes on after Ctrl-C. False: it has to end.
  virtual bool forget_interrupt();
  /// False for calls that no line of this prompt makes.
  [[nodiscard]] virtual bool is_typed(const Call& /*call*/) const { return true; }
  /// Called before a line for the shell runs. False: it must not run, and the person was told why.
  virtual bool admit_shell_line(const std::string& /*line*/) { return true; }
  virtual void after_entry() {}
  [[nodiscard]] bool is_production() const { return site_.is_production; }

 private:
  void open_editor();

  // What is typed.
  std::optional<std::string> read_entry();
  std::optional<std::string> edit_entry();
  std::optional<std::string> read_plainly();
  bool wait_at_terminal();
  Completion complete(std::string_view text);
  LineEditor::Entered entered(std::string text, bool is_pasted);

  /// The parts of an entry that run one after the other. The last one is unfinished if `needs_more`.
  struct Parts {
    std::vector<std::string> texts;
    bool needs_more = false;
  };
  [[nodiscard]] bool needs_more(const std::string& part);
  [[nodiscard]] std::string shown_name() const;
  [[nodiscard]] Parts parts_of(const std::string& entry);

  // What runs it. False: it failed.
  void run_entry(const std::string& entry);
  bool run_part(const std::string& part);
  /// `is_private`: the record of an incident does not get its text.
  bool run_recorded_part(const std::string& part, bool is_private);
  bool run_lua(const std::string& text);
  bool run_shell_line(const std::string& line);
  bool confirm_shell_line(const std::string& line);
  bool run_word(const std::string& text);
  /// A short command, or a line in a mode (stdlib/internal/prompt/commands.lua).
  bool run_command(const std::string& text);
  bool show_help(const std::string& words);
  bool quit();
  bool save(const std::string& file);

  /// After each line: gets the mode, and notes for `:save` whether the line has sent a change.
  void read_state(std::size_t lines_before);
  void keep_last(lua_State* thread, int count);
  /// Calls stdlib/internal/FILE.lua. Reports its error and returns null then, because the prompt must continue.
  Value call_helper(const char* file, const ValueList& arguments);
  /// After Ctrl-C the session goes on; other signals and a second Ctrl-C end it.
  void end_unless_forgotten();

  const SessionOptions& options_;
  Runtime& runtime_;
  Site site_;
  std::string name_;
  bool is_in_run_;
  std::string mode_;  ///< of the SQL or shell mode, as the prompt shows it; empty: lines are Lua
  LineConsent consent_;
  std::unique_ptr<LineEditor> editor_;  ///< nullptr: stderr leads elsewhere
  /// From the first Tab to the end of the entry, because its requests continue while the person types.
  std::optional<NoQuestions> while_completing_;
  ReplHistory history_;
  ValueList lines_;           ///< prompt.Line of stdlib/internal/prompt/script.lua
  ValueList changing_lines_;  ///< the numbers of those that have sent a change, from 1
  ValueList saved_;           ///< files that this session wrote
  std::optional<int> end_;    ///< exit code of a line that ended the session
};

}  // namespace opshost::cli
