#pragma once
// Finds what is typed at the cursor of a command line, by the declarations of the commands.
#include <string>
#include <vector>

#include "host/cli/command.hpp"

namespace opshost::cli {

struct Position {
  const Command* command = nullptr;      ///< nullptr: its name is typed, or it is unknown
  const Option* option = nullptr;        ///< the option whose value is typed
  std::vector<std::string> arguments{};  ///< before the cursor; behind a script's name also its options
  std::string word{};                    ///< what is typed of the word at the cursor, behind "--option="
  std::string before{};                  ///< "--option=", or ""
  std::string inventory{};               ///< the value of --inventory; "": none
};

/// `words` begins behind "opshost" and ends with the word at the cursor, which may be empty.
Position position_in(const std::vector<Command>& commands, const std::vector<std::string>& words);

/// What may stand at that place by the command's `arguments`: lower-case words are typed as they are ("scan", "diff"),
/// upper-case ones name a kind of value ("RUN", "SCRIPT").
std::vector<std::string> expected_arguments(const Position& position);

}  // namespace opshost::cli
