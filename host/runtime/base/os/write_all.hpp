#pragma once
// Writes to descriptors whose reader may go away at any time.
#include <string_view>

namespace opshost {

/// Writes all of `text`; waits if the descriptor would block. Never raises SIGPIPE. Returns 0, or the errno of the
/// write that failed.
int write_all(int descriptor, std::string_view text) noexcept;

/// The same for a regular file, without waiting: a write that would block returns EAGAIN.
int write_file(int descriptor, std::string_view text) noexcept;

/// Writes what fits now, to a non-blocking descriptor, and removes it from `text`. Errors as in write_all.
int write_available(int descriptor, std::string_view& text) noexcept;

/// The same for a socket, which may be in blocking mode.
int send_available(int socket, std::string_view& text) noexcept;

}  // namespace opshost
