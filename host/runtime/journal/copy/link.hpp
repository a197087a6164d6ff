#pragma once
// The connection to `opshost journal-copy` on another machine, through the program ssh of this one. Calls block: the
// journal's writer has no event loop.
#include <sys/types.h>

#include <string>
#include <string_view>
#include <utility>

#include "host/runtime/base/os/descriptor.hpp"

namespace opshost::journal {

/// Begins each line of the receiver. Other lines are passed over, because a login shell may greet.
inline constexpr std::string_view kCopyAnswer = "opshost-copy ";

/// Every function throws Error("journal.copy_lost") with what was seen; the link is useless after that.
class CopyLink {
 public:
  /// `target`: "MACHINE", or "MACHINE:/path/of/opshost".
  CopyLink(std::string target, const std::string& run_id);
  /// Over pipes that exist already. `target` names their other end.
  CopyLink(std::string target, Descriptor to, Descriptor from)
      : target_(std::move(target)), to_(std::move(to)), from_(std::move(from)) {}
  /// Waits for the receiver's end, so that the run is unlocked there when this process has ended.
  ~CopyLink();
  CopyLink(const CopyLink&) = delete;
  CopyLink& operator=(const CopyLink&) = delete;

  [[nodiscard]] const std::string& target() const { return target_; }
  void send(std::string_view text);
  /// The next line of the receiver, without kCopyAnswer.
  std::string answer();
  /// `what` continues "the copy of the journal on MACHINE ".
  [[noreturn]] void fail(const std::string& what);

 private:
  void end_ssh();
  [[noreturn]] void fail_with_ssh();

  std::string target_;
  pid_t ssh_ = 0;
  Descriptor to_;
  Descriptor from_;
  Descriptor complaints_;  ///< stderr of ssh and of the receiver
  std::string received_;
};

}  // namespace opshost::journal
