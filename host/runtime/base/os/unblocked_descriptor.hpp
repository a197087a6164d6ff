#pragma once
// Non-blocking writes to a pipe, terminal or socket. The descriptor's own blocking mode is not changed, because other
// processes may share it.
#include <string_view>

#include "host/runtime/base/os/descriptor.hpp"

namespace opshost {

class UnblockedDescriptor {
 public:
  /// Does not own `descriptor`, and must not outlive it.
  explicit UnblockedDescriptor(int descriptor);

  /// The descriptor to poll for writability. -1: a file, which never blocks, or a terminal that we may not open.
  [[nodiscard]] int to_wait_for() const { return socket_ >= 0 ? socket_ : opened_.get(); }
  /// Writes as much of `text` as the reader takes now and removes it from `text`; to a file, all of it. Returns 0 or
  /// the errno. Never raises SIGPIPE.
  int write(std::string_view& text) const noexcept;

 private:
  int given_;
  int socket_ = -1;
  Descriptor opened_;
};

}  // namespace opshost
