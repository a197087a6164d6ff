#pragma once
// Declares a subcommand: its options, arguments and function. parser.cpp makes the command line and its help from it.
#include <cstdint>
#include <functional>
#include <string>
#include <vector>

namespace opshost::cli {

/// Whether an option of opshost may also stand behind the name of a procedure, among the procedure's flags.
enum class Behind : std::uint8_t {
  never,
  always,
  unless_flag,  ///< younger than some procedures: one with a parameter of this name gets what stands there
};

struct Option {
  std::string name;                             ///< "--memory"
  std::string value_name;                       ///< "SIZE"; empty: a flag
  std::string doc;                              ///< empty: help and completion leave it out
  std::function<void(const std::string&)> set;  ///< gets "" for a flag; throws Error("usage.option") for a bad value
  Behind behind = Behind::never;
  std::string heading{};  ///< in --help, above this option and those after it
};

/// For options that a list of others is made of.
inline std::vector<Option> standing(Behind behind, std::vector<Option> options) {
  for (auto& option : options) option.behind = behind;
  return options;
}

struct Command {
  std::string name;
  std::string summary;
  std::string arguments;  ///< "SCRIPT [ARGUMENT...]", for usage lines
  std::size_t required_arguments = 0;
  /// All words after the first argument are passed to the script, including options.
  bool arguments_are_the_scripts = false;
  std::vector<Option> options{};
  std::function<int(const std::vector<std::string>& arguments)> run{};  ///< returns the exit code
};

/// Runs the command named by the arguments and returns the exit code. Usage errors go to stderr, with the nearest name.
int run_command_line(const std::vector<Command>& commands, int argc, const char* const* argv);

}  // namespace opshost::cli
