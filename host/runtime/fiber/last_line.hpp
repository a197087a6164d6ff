#pragma once
// The last output line of a running command, for a person who watches the run. Use it only on the loop's thread.
#include <array>
#include <string>
#include <string_view>

#include "host/runtime/fiber/call.hpp"

namespace opshost {

/// A client keeps it while the command runs.
class LastLine {
 public:
  /// Without `is_shown` it does nothing.
  LastLine(const Call& call, bool is_shown);
  ~LastLine() { hide(); }
  LastLine(const LastLine&) = delete;
  LastLine& operator=(const LastLine&) = delete;

  /// Only complete lines count, because half a secret would not be masked. A carriage return ends a line, too.
  void feed(std::string_view bytes, bool is_stderr);
  /// For an owner that outlives the call.
  void hide();

  /// Masked, and safe for a terminal; empty: the call has no such line.
  static std::string of(const Call& call);

  /// True while a live progress is drawn.
  static bool is_watched();
  static void set_watched(bool watched);

 private:
  const Call* call_;  ///< nullptr: not shown
  std::string line_;
  std::array<std::string, 2> unfinished_;  ///< of stdout and stderr
};

}  // namespace opshost
