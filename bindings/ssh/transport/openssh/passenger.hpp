#pragma once
// One channel through the user's master. The master gets descriptors for stdin, stdout and stderr, and this class
// translates between them and the packets of RFC 4254.
#include <array>
#include <boost/asio/posix/stream_descriptor.hpp>
#include <functional>
#include <optional>
#include <vector>

#include "bindings/ssh/transport/openssh/mux.hpp"
#include "bindings/ssh/transport/wait_list.hpp"
#include "bindings/ssh/transport/wire.hpp"

namespace opshost::ssh {

/// What a passenger needs from its transport. If the master has gone, the transport ends instead of calling `then`.
struct PassengerLinks {
  using RoundTrip = std::function<void(std::function<void()> then)>;
  std::function<void(std::string_view)> deliver = [](std::string_view) {};  ///< gets payloads for libssh2
  RoundTrip ask_master{};
  RoundTrip ask_host{};
};

class Passenger : public std::enable_shared_from_this<Passenger> {
 public:
  /// Bytes that libssh2 may send before the master has taken any.
  static constexpr std::uint32_t kWindow = 2U * 1024U * 1024U;
  static constexpr std::uint32_t kLargestData = 32768;

  /// `number`: libssh2's for the channel, and ours too. `window`: libssh2's.
  Passenger(const asio::any_io_executor& executor, std::uint32_t number, std::uint32_t window, bool is_session,
            PassengerLinks links);

  [[nodiscard]] bool is_session() const { return is_session_; }
  struct Terminal {
    std::string type{};  ///< empty: no terminal
    std::uint16_t columns = 0;
    std::uint16_t rows = 0;
  };
  Terminal& terminal() { return terminal_; }
  [[nodiscard]] bool has_terminal() const { return !terminal_.type.empty(); }
  /// "NAME=value"
  std::vector<std::string>& environment() { return environment_; }
  /// The start of a message about this channel.
  [[nodiscard]] WireWriter message(std::uint8_t type) const { return WireWriter().byte(type).uint32(number_); }

  /// Sends the request for a session or a forward. Returns the reason if it is refused. Throws Error("ssh.lost") if the
  /// master has gone or the channel was closed, Error("ssh.system") without free descriptors.
  Awaitable<std::optional<std::string>> request(std::string path, std::string request);
  /// Starts to deliver output, after the request has succeeded and libssh2 has been told so.
  void run();

  void add_window(std::uint32_t bytes);
  void write(std::string_view bytes);
  void end_input();
  /// libssh2 has closed the channel.
  void close();
  /// Closes everything at once, and delivers nothing more.
  void abort();
  [[nodiscard]] bool is_closed() const { return is_closed_; }

 private:
  using Stream = asio::posix::stream_descriptor;

  std::vector<Descriptor> make_streams();
  static Awaitable<void> read_output(std::shared_ptr<Passenger> self, std::size_t stream);
  static Awaitable<void> read_control(std::shared_ptr<Passenger> self);
  void write_pending();
  void deliver(const WireWriter& payload) const;
  void look_for_end();
  void confirm_silence(std::uint64_t activity, int trips);
  void deliver_exit_code();

  std::uint32_t number_;
  std::uint64_t window_;
  bool is_session_;
  PassengerLinks links_;
  MuxSocket control_;
  Stream input_;
  std::array<Stream, 2> outputs_;  ///< stdout and stderr; closed at their end
  asio::steady_timer timer_;
  WaitList window_grew_;
  std::string pending_;                     ///< input that the master has not taken yet
  std::uint32_t taken_ = 0;                 ///< input that it has taken since the last window adjustment
  std::optional<std::uint32_t> exit_code_;  ///< received, and not delivered yet
  std::uint64_t activity_ = 0;              ///< grows with each output and window adjustment after the exit code
  Terminal terminal_;
  std::vector<std::string> environment_;
  bool is_writing_ = false;
  bool input_ends_ = false;
  bool is_closed_ = false;  ///< nothing is delivered any more
};

}  // namespace opshost::ssh
