#pragma once
// One channel of a session, closed by its destructor.
#include <functional>
#include <memory>
#include <string>
#include <utility>

#include "bindings/ssh/transport/session.hpp"

namespace opshost::ssh {

class Channel {
 public:
  Channel() = default;
  Channel(std::shared_ptr<Session> session, LIBSSH2_CHANNEL* raw) : session_(std::move(session)), raw_(raw) {}
  Channel(Channel&& other) noexcept : session_(std::move(other.session_)), raw_(std::exchange(other.raw_, nullptr)) {}
  Channel& operator=(Channel&& other) noexcept {
    if (this == &other) return *this;
    close();
    session_ = std::move(other.session_);
    raw_ = std::exchange(other.raw_, nullptr);
    return *this;
  }
  ~Channel() { close(); }

  [[nodiscard]] Session& session() const { return *session_; }
  [[nodiscard]] const std::shared_ptr<Session>& shared_session() const { return session_; }
  [[nodiscard]] LIBSSH2_CHANNEL* raw() const { return raw_; }
  explicit operator bool() const { return raw_ != nullptr; }
  /// Returns at once; does not wait for the server.
  void close() noexcept {
    if (raw_ != nullptr) session_->dispose(std::exchange(raw_, nullptr));
  }

 private:
  std::shared_ptr<Session> session_;
  LIBSSH2_CHANNEL* raw_ = nullptr;
};

/// Sends a request on a channel and waits for the answer. Returns libssh2's result. If the call is stopped, it throws
/// Error("cancelled") and empties `channel`: a late answer would otherwise be taken for the answer to the next request.
Awaitable<long> request_on(Channel& channel, std::function<long(LIBSSH2_CHANNEL*)> ask, StopToken& stop);
/// Sends the session's environment on a new channel for a command or subsystem. Throws like request_on. `host` is for
/// the warning about a refused variable.
Awaitable<void> send_environment(Channel& channel, std::string host, StopToken& stop);
/// Starts a command or a subsystem.
inline Awaitable<long> request_startup(Channel& channel, std::string kind, std::string line, StopToken& stop) {
  return request_on(
      channel,
      [kind = std::move(kind), line = std::move(line)](LIBSSH2_CHANNEL* raw) -> long {
        return libssh2_channel_process_startup(raw, kind.data(), static_cast<unsigned>(kind.size()), line.data(),
                                               static_cast<unsigned>(line.size()));
      },
      stop);
}

}  // namespace opshost::ssh
