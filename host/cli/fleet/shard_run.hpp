#pragma once
// Runs one shard of a fleet in its pod: an ordinary run or resume, whose journal has its copy on the coordinator.
#include "host/cli/binding.hpp"
#include "host/runtime/base/os/descriptor.hpp"
#include "host/runtime/journal/fleet/messages.hpp"

namespace opshost::cli {

/// What the coordinator sends before `begin`. Files get the paths that they have there.
class ShardSupplies {
 public:
  /// Clears what an earlier shard has left in the pod. All functions throw Error.
  ShardSupplies();
  /// False: it was `begin`, the last one.
  bool take(const journal::Message& message);
  /// Returns the exit code. `to` and `from`: the link for the journal's copy.
  int run(const Modules& modules, Descriptor to, Descriptor from);

 private:
  void begin(const std::string& json);

  ValueMap secrets_;
  std::vector<journal::Message> journal_;
  Value assignment_;
};

}  // namespace opshost::cli
