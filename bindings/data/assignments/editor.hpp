#pragma once
// Edits the assignments at the top level of a shell script, or of a file such as /etc/default/NAME, and keeps every
// other byte.
#include <memory>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "host/runtime/declare/record.hpp"

namespace opshost::data::assignments {

struct Assignment;

struct ShellExpression {
  std::string expression{};
  friend bool operator==(const ShellExpression&, const ShellExpression&) = default;
};
OPSHOST_RECORD(ShellExpression, "A value that only the shell can compute",
               (expression, "one word of shell text, with its quotes: '\"$HOME/bin\"'", required))

/// A text, or what the shell computes.
using ShellValue = std::variant<std::string, ShellExpression>;

struct ShellAssignment {
  std::string name{};
  ShellValue value{};
  bool exported = false;
  std::uint64_t line = 0;
};
OPSHOST_RECORD(ShellAssignment, "An assignment in a shell text", (name, "the variable"),
               (value, "a string without its quotes; a ShellExpression if the shell computes it"),
               (exported, "it is written as `export NAME=value`"), (line, "its line number, from 1"))

struct AssignmentListOptions {
  bool commented = false;
};
OPSHOST_RECORD(AssignmentListOptions, "Which assignments to list",
               (commented, "list the commented-out assignments (# NAME=value) instead of the active ones"))

struct AssignmentOptions {
  std::optional<bool> exported{};
};
OPSHOST_RECORD(
    AssignmentOptions, "How to write an assignment",
    (exported,
     "write it as `export NAME=value`. By default a line stays as it is, and a new one is exported if all others are"))

/// A text that is being edited. After each edit the text is read again and compared with what was expected. An edit
/// that would change something else is refused (data.edit), and the text stays as it was.
class Editor {
 public:
  /// Throws Error as read_script (script.hpp) does.
  Editor(std::string text, std::string file);
  Editor(const Editor&) = delete;
  Editor& operator=(const Editor&) = delete;
  ~Editor();

  [[nodiscard]] std::string subject() const { return file_.empty() ? "shell text" : file_; }
  [[nodiscard]] std::string text() const;

  // A variable that something else than an assignment at the top level may set is refused: data.not_top_level.

  /// The value at the end of the script; of two assignments the last one counts.
  [[nodiscard]] std::optional<ShellValue> get(const std::string& name) const;
  /// Replaces the value, or adds a line: in front of the first command, else at the end, and always in front of what
  /// uses the variable. Throws Error data.duplicate_key for a variable that is assigned twice.
  void set(const std::string& name, const ShellValue& value, const AssignmentOptions& options = {});
  /// Deletes the assignment with its line, if there is one.
  void erase(const std::string& name);
  [[nodiscard]] std::vector<ShellAssignment> list(const AssignmentListOptions& options) const;

 private:
  struct Reading;

  /// The last assignment at the top level; nullptr: none. `is_empty`: the variable has, or gets, an empty value.
  [[nodiscard]] const Assignment* find(const std::string& name, std::optional<bool> is_empty) const;
  [[nodiscard]] const Assignment* find_only(const std::string& name, std::optional<bool> is_empty) const;
  void add(const std::string& name, const std::string& word, bool is_exported);
  void replace_if_right(std::string text, const std::vector<std::string>& expected, std::size_t offset);

  std::string file_;
  std::unique_ptr<const Reading> reading_;
};

}  // namespace opshost::data::assignments
