#pragma once
// Reads the commands of a shell script, to know which assignments every run of it makes. commands.cpp has the simple
// commands and what connects them, compounds.cpp those that contain others.
#include <string>
#include <string_view>
#include <vector>

#include "bindings/data/assignments/script.hpp"
#include "bindings/data/assignments/words.hpp"

namespace opshost::data::assignments {

class ScriptReader {
 public:
  enum class Part {
    script,
    comment,   ///< a line behind its "#"
    commands,  ///< those of a $( ... ), up to its ")"
  };

  ScriptReader(const Source& source, std::size_t at, std::size_t depth, Part part)
      : source_(source), text_(source.text), words_(source, at, depth), part_(part) {}

  void run();

  [[nodiscard]] std::size_t at() const { return words_.at(); }
  [[nodiscard]] const Script& script() const { return script_; }
  Script take_script() && { return std::move(script_); }

 private:
  /// What connects a command with the next one.
  enum class Connection { none, condition, pipe, background };

  /// A command that contains others, up to its last word.
  struct Compound {
    std::string_view word{};  ///< "if"
    std::string_view end{};   ///< "fi"
    std::size_t begin = 0;
    Place place{};                 ///< of the assignments in it
    bool expects_pattern = false;  ///< only in `case`
  };

  struct HereDocument {
    std::string end{};
    bool has_tabs = false;  ///< its lines may be indented: <<-
  };

  /// The command that is being read.
  struct Command {
    bool is_begun = false;
    bool is_compound = false;  ///< its end was read: redirections, operators and further ends may follow
    std::string_view name{};   ///< empty: only assignments so far
    std::size_t begin = 0;
    std::size_t first = 0;  ///< position of its first assignment
    bool has_arguments = false;
    bool is_wrapped = false;    ///< its name stands behind `command` or `builtin`
    bool expects_name = false;  ///< the next argument is the variable of `printf -v`
  };

  [[noreturn]] void fail(std::size_t at, const std::string& problem) const {
    throw source_.error("data.syntax", at, problem);
  }
  [[nodiscard]] std::string_view text_from(std::size_t begin) const { return text_.substr(begin, at() - begin); }

  /// Counts a word, an operator or an assignment. Throws Error data.limit, and Interrupted.
  void count_part();
  void take_part(char c);
  void take_comment();
  void take_line_break();
  void skip_document(const HereDocument& document);
  void take_operator(char c);
  void take_redirection();

  /// Notes the place of a command at the top level, in front of which a line may be added.
  void note_begin();
  void begin_command(std::string_view name, std::size_t begin);
  void end_command(Connection next);
  void take_word();
  /// Notes the variables that an argument sets or deletes.
  void note_argument(std::string_view word);
  bool take_assignment();
  /// Why the value that ends here may continue for systemd; the top level if it does not.
  [[nodiscard]] Place place_before_semicolon() const;
  void leave_to_command(std::string_view command);

  /// Adds an assignment that cannot be edited.
  void note(std::string_view name, const Place& place);
  /// Notes lines that look like assignments and are text.
  void note_lines(std::size_t begin, std::size_t end, const char* where);
  /// Notes what is inside of the word that began there: defaults, and lines of its text.
  void note_inside(std::size_t begin);
  [[nodiscard]] Place place_by(std::string_view command) const;

  void open(std::string_view word, std::string_view end, std::size_t begin);
  void close(std::string_view end, std::size_t begin);
  bool take_keyword(std::string_view word);
  void take_loop_header();
  void take_case_header();
  void take_pattern();
  void expect_pattern(std::size_t begin);
  [[nodiscard]] bool is_pattern_next() const { return !open_.empty() && open_.back().expects_pattern; }
  void take_test(std::size_t begin);
  void take_bracket();
  void close_bracket(std::size_t begin);
  bool take_function(std::size_t name_begin);
  void skip_to_word();

  const Source& source_;
  std::string_view text_;
  WordScanner words_;
  const Part part_;
  const std::size_t begin_ = words_.at();
  bool is_done_ = false;
  Script script_;
  Command command_;
  Connection connection_ = Connection::none;
  std::size_t first_of_list_ = 0;  ///< position of the first assignment since a ";" or line break
  std::string_view function_;      ///< the name of the compound command that comes next
  std::vector<Compound> open_;
  std::vector<HereDocument> documents_;  ///< their texts begin in the next line
  std::size_t known_defaults_ = 0;
  std::size_t parts_ = 0;
};

}  // namespace opshost::data::assignments
