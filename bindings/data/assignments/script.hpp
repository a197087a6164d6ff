#pragma once
// The assignments of a shell script, with their places in the text.
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "bindings/data/in_place.hpp"

namespace opshost::data::assignments {

/// Whether an assignment that is not at the top level may change a variable that also has one at the top level.
enum class Effect { never, if_empty, if_later, always };

/// Why an assignment cannot be edited: { "is set in the function", "start" }.
struct Place {
  const char* text = nullptr;  ///< nullptr: at the top level
  std::string_view name{};
  Effect effect = Effect::if_later;
  bool is_before_words = false;  ///< NAME=a b: a command for the shell, one value for systemd
};

struct Assignment {
  std::string_view name{};
  std::size_t begin = 0;        ///< of the name
  std::size_t value_begin = 0;  ///< behind the "="
  std::size_t value_end = 0;
  bool is_exported = false;  ///< an argument of `export`
  Place place{};
};

struct Script {
  std::vector<Assignment> assignments{};  ///< in the order of the text; first those of a command, then what is in them
  std::vector<Assignment> commented{};    ///< lines such as "# NAME=value"
  std::size_t first_command = std::string_view::npos;  ///< the first one that is no assignment
  std::vector<std::size_t> lines{};  ///< where commands and assignments at the top level begin, if alone in their line
};

/// Reads a script for bash or a POSIX shell. What follows `exit` or `exec` at the top level never runs and is not read.
/// Throws Error as WordScanner does, and data.syntax for a word such as "fi" without its beginning, and data.limit
/// beyond the limits of limits.hpp.
Script read_script(const Source& source);

}  // namespace opshost::data::assignments
