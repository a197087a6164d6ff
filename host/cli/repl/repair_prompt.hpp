#pragma once
// --on-failure repl: a prompt at the failed step, in the middle of the run.
// stdlib/internal/operator/questions/repair.lua says what can be done there.
#include "host/cli/session.hpp"

namespace opshost::cli {

class RepairPrompt {
 public:
  /// Failed steps open it while this lives. Throws Error("usage.option") without a terminal.
  RepairPrompt(Runtime& runtime, SessionOptions session);
  ~RepairPrompt();
  RepairPrompt(const RepairPrompt&) = delete;
  RepairPrompt& operator=(const RepairPrompt&) = delete;

 private:
  class Lines;

  void add_natives();
  void talk();

  Runtime& runtime_;
  SessionOptions session_;
  Lines* open_ = nullptr;  ///< while a person decides
};

}  // namespace opshost::cli
