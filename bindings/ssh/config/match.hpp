#pragma once
// Evaluates the criteria of `Match` in ssh_config.
#include <string>
#include <vector>

#include "bindings/ssh/config/this_machine.hpp"
#include "bindings/ssh/config/tokens.hpp"

namespace opshost::ssh {

/// The values that criteria are compared with.
struct MatchSubject {
  TokenSource known;  ///< from the lines read so far
  std::string tag;
  bool last_pass = false;  ///< true during the second reading of the files, for the canonical name
};

struct MatchAnswer {
  bool applies = false;
  /// Why the criteria cannot be evaluated; `applies` is then true.
  std::string doubt;
};

/// Evaluates all criteria in order. The program of an `exec` runs only if those before it match.
MatchAnswer match(const std::vector<std::string>& criteria, const MatchSubject& subject, const ThisMachine& machine);
/// True if the files have to be read a second time.
bool asks_for_last_pass(const std::vector<std::string>& criteria);

}  // namespace opshost::ssh
