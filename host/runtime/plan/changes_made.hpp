#pragma once
// Which changes of a signed plan a run has made, and which ones would come too late because of them.
#include <cstddef>
#include <functional>
#include <optional>
#include <vector>

namespace opshost::gate {

class ChangesMade {
 public:
  /// Adds the next change of the plan. `before`: the indices of the changes right before it. What puts things back runs
  /// early after a failure: it is never late, and makes no other change late.
  void add(std::vector<std::size_t> before, bool puts_back);
  /// Adds one that comes right after the same changes as an earlier one.
  void add_beside(std::size_t other, bool puts_back);

  void make(std::size_t change);
  /// The change may be made again.
  void forget(std::size_t change);
  /// Increases with each change that is forgotten.
  [[nodiscard]] std::size_t forgotten() const { return forgotten_; }

  [[nodiscard]] bool is_made(std::size_t change) const { return changes_[change].is_made; }
  /// True if a change that comes after this one was made.
  [[nodiscard]] bool is_late(std::size_t change);
  /// One of the changes that come before this one and `is_open`; nullopt: none is. What was found not to be open is
  /// never asked about again.
  std::optional<std::size_t> find_open_before(std::size_t change, const std::function<bool(std::size_t)>& is_open);

 private:
  struct Known {
    std::size_t join;  ///< index in `joins_`: what comes right before it
    bool puts_back;
    bool is_made = false;
    bool is_late = false;
  };
  struct Join {
    std::vector<std::size_t> changes;
    bool is_passed = false;  ///< a change behind it was made
    bool is_over = false;    ///< nothing before it is open any more
  };
  void pass_what_is_before(std::size_t change);

  std::vector<Known> changes_;
  std::vector<Join> joins_;
  std::size_t forgotten_ = 0;
  bool is_outdated_ = false;  ///< `is_late` and `is_passed` have to be found again
};

}  // namespace opshost::gate
