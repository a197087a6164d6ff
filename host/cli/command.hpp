#pragma once
// Declares a subcommand: its options, arguments and function. parser.cpp makes the command line and its help from it.
#include <cstdint>
#include <functional>
#include <string>
#include <vector>

namespace opshost::cli {

/// Whether an option of opshost may also stand behind the name of a procedure or a plain script, among its flags.
enum class Behind : std::uint8_t {
  never,         ///< the session is open when the file is read
  plain_script,  ///< a procedure is loaded before its flags are known, and that is too late
  always,
  unless_flag,  ///< younger than some procedures: one with a parameter of this name gets what stands there
};

/// What goes wrong if a plain script gets the option as one of its own arguments, so that opshost does not follow it.
/// host/cli/run/script_options.cpp refuses that much.
enum class IfIgnored : std::uint8_t {
  harmless,
  wrong_changes,
  wrong_site,  ///< reads, too, would go to other hosts
};

struct Option {
  std::string name;                             ///< "--memory"
  std::string value_name;                       ///< "SIZE"; empty: a flag
  std::string doc;                              ///< empty: help and completion leave it out
  std::function<void(const std::string&)> set;  ///< gets "" for a flag; throws Error("usage.option") for a bad value
  Behind behind = Behind::never;
  IfIgnored if_ignored = IfIgnored::wrong_changes;
  bool is_for_procedures = false;  ///< it means nothing for a plain script
  std::string heading{};           ///< in --help, above this option and those after it
};

/// For options that a list of others is made of.
inline std::vector<Option> standing(Behind behind, std::vector<Option> options) {
  for (auto& option : options) option.behind = behind;
  return options;
}

/// Declares that it is harmless to ignore these options after the name of a plain script.
inline std::vector<Option> harmless(std::vector<Option> options) {
  for (auto& option : options) option.if_ignored = IfIgnored::harmless;
  return options;
}

/// Declares that these options mean nothing for a plain script.
inline std::vector<Option> for_procedures(std::vector<Option> options) {
  for (auto& option : options) option.is_for_procedures = true;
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
