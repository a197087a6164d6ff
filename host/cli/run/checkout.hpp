#pragma once
// Finds the checkout in which a run continues. A journal has absolute paths, but a run belongs to its files: the
// workspace of a CI job may be deleted, or hold another commit. stdlib/internal/inputs/checkout.lua does the rest.
#include <string>
#include <vector>

#include "host/cli/run/procedure_run.hpp"
#include "host/runtime/journal/store/run_store.hpp"

namespace opshost::cli {

struct Checkout {
  struct Move {
    std::string from;
    std::string to;
  };
  std::vector<Move> moves;  ///< all of the run, in their order
  bool is_new = false;      ///< this process makes the last one
  /// For a fetched journal: the top of the operator's checkout. No recorded path leads out of it.
  std::optional<std::string> bound{};
  std::optional<std::string> project{};  ///< with `bound`: the project file of --checkout

  /// False for a path that only a fetched journal vouches for.
  [[nodiscard]] bool may_use(const std::string& path) const;
  /// Where a recorded path is now. Other texts, such as the name of a module, stay as they are.
  [[nodiscard]] std::string here(std::string path) const;
  /// Fields for the request of procedure/main.lua; none if the run has never moved.
  [[nodiscard]] ValueMap request() const;
};

/// The run stays where it is as long as its files there are intact. Otherwise it moves to the checkout around the
/// working directory, whose files the caller must still compare. --checkout overrides both. Throws Error.
Checkout choose_checkout(const journal::RunFolder& run, const SessionOptions& session, const RunOptions& options);

/// --checkout. `options` must outlive it.
Option checkout_option(RunOptions& options);

/// "/a/b" for "/a/./b/", and for "b" in /a.
std::string absolute_path(const std::string& path);

}  // namespace opshost::cli
