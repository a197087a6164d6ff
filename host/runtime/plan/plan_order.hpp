#pragma once
// Which changes of a plan come after which others. A plan runs the fibers of a fan-out one after the other; in the run
// they may overtake each other.
#include <cstddef>
#include <memory>
#include <vector>

namespace opshost::gate {

/// Numbers of changes. Behind a fan-out of many hosts, each change of the next one has the same list: so they share it.
using ChangeNumbers = std::shared_ptr<const std::vector<std::size_t>>;

class PlanOrder {
 public:
  /// A fan-out begins. Returns its number, for the functions below. Some calls may be missing: an error ends a fan-out
  /// early.
  std::size_t fork();
  /// One of its fibers begins or ends.
  void begin_branch(std::size_t fork);
  void end_branch(std::size_t fork);
  /// All its fibers have ended.
  void join(std::size_t fork);

  /// Adds the next change and returns those that come right before it.
  ChangeNumbers add(std::size_t change);

 private:
  struct Fork {
    std::vector<ChangeNumbers> outside;  ///< `last_` around the branches in progress, outermost first
    std::vector<std::size_t> ended;      ///< the last changes of its ended branches
  };
  std::vector<Fork> forks_;                                                  ///< those in progress, outermost first
  ChangeNumbers last_ = std::make_shared<const std::vector<std::size_t>>();  ///< the changes right before the next one
};

}  // namespace opshost::gate
