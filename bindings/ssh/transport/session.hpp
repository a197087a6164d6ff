#pragma once
// The only owner of one LIBSSH2_SESSION. Belongs to the loop's thread.
#include <libssh2.h>

#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "bindings/ssh/config/environment.hpp"
#include "bindings/ssh/transport/session_turns.hpp"
#include "bindings/ssh/transport/transport.hpp"
#include "bindings/ssh/transport/wait_list.hpp"

namespace opshost::ssh {

/// The target of a channel.
struct ChannelTarget {
  std::string tcp_host{};
  int tcp_port = 0;
  std::string unix_path{};

  /// True for a command or a subsystem, which has neither of the other targets.
  [[nodiscard]] bool is_session() const { return tcp_host.empty() && unix_path.empty(); }
};

/// True if libssh2 can open channels to Unix sockets of the host.
inline constexpr bool kHasUnixChannels = LIBSSH2_VERSION_NUM >= 0x010b00;

/// The server refused to open a channel.
struct ChannelRefused {
  std::string why;
};
/// Another opening has blocked the session for a while, and this one was not sent. libssh2 handles only one opening at
/// a time. If the server connects to a silent address for us, that may take minutes.
struct ChannelBusy {};
using OpenedChannel = std::variant<LIBSSH2_CHANNEL*, ChannelRefused, ChannelBusy>;

class Session : public std::enable_shared_from_this<Session> {
 public:
  Session(const asio::any_io_executor& executor, std::shared_ptr<Transport> transport);
  ~Session();
  Session(const Session&) = delete;
  Session& operator=(const Session&) = delete;

  [[nodiscard]] LIBSSH2_SESSION* raw() const { return raw_; }
  [[nodiscard]] const asio::any_io_executor& executor() const { return executor_; }

  /// libssh2's key exchange; pass it to `repeat`.
  [[nodiscard]] long handshake() const { return libssh2_session_handshake(raw_, stand_in_.get()); }
  /// The server's identification, such as "SSH-2.0-OpenSSH_9.2"; empty if it is unknown.
  [[nodiscard]] std::string_view banner() const {
    const char* const received = libssh2_session_banner_get(raw_);
    return received == nullptr ? std::string_view(logged_banner_) : received;
  }
  /// For a session whose handshake was done by a master of OpenSSH.
  void set_logged_banner(std::string banner) { logged_banner_ = std::move(banner); }
  /// The first bytes received. They identify a server that does not speak SSH, or has no algorithm in common with us.
  [[nodiscard]] std::string_view first_bytes() const { return first_bytes_; }
  void forget_first_bytes() {
    keeps_first_bytes_ = false;
    first_bytes_ = std::string();
  }
  /// The variables for each channel of a command or subsystem.
  std::vector<SentVariable>& environment() { return environment_; }
  /// The password for a keyboard-interactive login without a person, and the number of questions so far.
  struct Answer {
    std::optional<std::string> password{};  ///< nullopt: it was sent
    int questions = 0;
    std::string password_question{};  ///< the question that got the password
  };
  Answer& answer() { return answer_; }
  /// The server's answer to a login request that did not complete the login.
  struct Refusal {
    std::string methods;   ///< that can continue, separated by commas
    bool partial = false;  ///< the request was accepted, and the server requires another one
  };
  /// The last one since the previous call. libssh2 does not report it.
  std::optional<Refusal> take_refusal() { return std::exchange(refusal_, std::nullopt); }

  /// Sees the memory that libssh2 allocates and frees.
  class MemoryWatcher {
   public:
    MemoryWatcher() = default;
    MemoryWatcher(const MemoryWatcher&) = delete;
    MemoryWatcher& operator=(const MemoryWatcher&) = delete;
    virtual ~MemoryWatcher() = default;
    virtual void allocated(std::span<char> block) = 0;
    virtual void freeing(const void* block) = 0;
  };
  /// nullptr: none.
  void watch_memory(MemoryWatcher* watcher) { watcher_ = watcher; }

  /// Sends keep-alive requests while a call waits. The connection counts as lost when a request has no answer for four
  /// intervals.
  void keep_alive(Duration every);
  /// Instead of keep_alive, if a master of OpenSSH sends those requests. It relays none of ours, so a probe opens a
  /// channel.
  void keep_alive_by_openssh(Duration every) {
    alive_every_ = every;
    is_kept_by_openssh_ = true;
  }
  /// Call before a new request. If nothing was received for long, it sends a probe, and gives up the connection if
  /// there is no answer soon.
  void probe_if_idle();
  /// True while the probe has no answer.
  [[nodiscard]] bool is_probe_pending() const { return doubt_ && received_ == received_before_doubt_; }

  /// Starts reading from the transport. Call once, after a shared_ptr owns the session.
  void start();

  /// Calls a libssh2 function, unchanged, until it no longer returns EAGAIN. Throws Error("ssh.lost") if the connection
  /// is lost, Error("cancelled") if the call is stopped.
  template <class Attempt>
  Awaitable<long> repeat(Attempt attempt, StopToken* stop = nullptr) {
    for (;;) {
      throw_if_lost();
      left_some_ = false;
      const long answer = note(attempt());
      if (answer != LIBSSH2_ERROR_EAGAIN) co_return answer;
      if (left_some_) continue;
      if (stop != nullptr && stop->stopped()) throw_stopped();
      co_await wait_for_input(input_, stop);
    }
  }

  /// Like `repeat`, for a request on a channel. Workaround: if libssh2 reads the answer to another channel's request
  /// first, it reports a failure of this one (_libssh2_packet_requirev compares only the type, in 1.10 and 1.11). So
  /// all received packets are sorted to their channels before, and nothing is read meanwhile.
  template <class Attempt>
  Awaitable<long> repeat_request(LIBSSH2_CHANNEL* channel, Attempt attempt, StopToken* stop = nullptr) {
    return repeat(
        [this, channel, attempt = std::move(attempt)]() -> long {
          sort_input(channel);
          throw_if_lost();
          reads_nothing_ = true;
          const long answer = attempt();
          reads_nothing_ = false;
          return answer;
        },
        stop);
  }

  /// Like libssh2_channel_write, and `note`. libssh2 looks for input before each packet that it sends; this does so
  /// only if the server has to make room first.
  long write(LIBSSH2_CHANNEL* channel, std::string_view bytes);

  /// For callers that try several functions in turn: read `input()` before, and wait if none of them had an answer.
  [[nodiscard]] std::uint64_t input() const { return input_; }
  /// Call after a libssh2 function outside of `repeat`. Wakes other calls whose data it may have read, and detects a
  /// lost connection. Returns `answer`.
  long note(long answer);
  /// Lets the calls that wait for input look again.
  void wake() {
    ++input_;
    spread_input();
  }
  /// Waits until something was received after `seen` was read, the unsent bytes are out, or the session is lost.
  Awaitable<void> wait_for_input(std::uint64_t seen, StopToken* stop = nullptr);

  /// Opens a channel, or returns why the server refuses. Openings run one after the other, because libssh2 keeps their
  /// state in the session. If the call is stopped, the opening finishes on its own.
  Awaitable<OpenedChannel> open_channel(ChannelTarget target, StopToken& stop);
  /// True if the server has sent the exit status or signal of the channel.
  [[nodiscard]] bool told_end(LIBSSH2_CHANNEL* channel) const;
  /// True if the server closed the channel without an exit status. libssh2 reports exit code 0 then.
  [[nodiscard]] bool closed_untold(LIBSSH2_CHANNEL* channel) const;
  /// True if the server has closed the channel.
  [[nodiscard]] bool has_closed(LIBSSH2_CHANNEL* channel) const { return ending_of(channel).closed; }
  /// Closes and frees a channel. Continues in the background until the server has answered.
  void dispose(LIBSSH2_CHANNEL* channel);

  /// Limit for bytes that libssh2 has written and that are not sent yet. Writers pause at this limit.
  static constexpr std::size_t kMostUnsent = std::size_t{256} * 1024;
  [[nodiscard]] bool may_write() const { return transport_->unsent() < kMostUnsent; }

  [[nodiscard]] bool is_lost() const { return lost_.has_value(); }
  /// True if no new request can be answered. Open channels may still have output to read, so the session is not lost
  /// yet.
  [[nodiscard]] bool peer_has_closed() const { return transport_->peer_has_closed(); }
  [[nodiscard]] const std::string& why_lost() const { return *lost_; }
  /// True if the other side or the network ended the connection.
  [[nodiscard]] bool was_cut() const { return cut_; }
  /// The server's message when it ended the connection; empty: none.
  [[nodiscard]] const std::string& last_words() const { return last_words_; }
  void throw_if_lost() const;
  [[noreturn]] static void throw_stopped();
  /// Gives up the connection: every call on it ends with Error("ssh.lost").
  void lose(std::string why);
  /// Sends a disconnect message if that does not block, then closes.
  void close();
  /// Called at the end of the loop: nothing is resumed any more.
  void abandon();

  /// libssh2's message for its last error.
  [[nodiscard]] std::string failure() const;
  /// Number of open channels for commands and subsystems, which MaxSessions limits.
  [[nodiscard]] std::size_t open_sessions() const { return open_sessions_; }
  /// True if no channel is open or being opened.
  [[nodiscard]] bool is_idle() const { return open_channels_ == 0 && openings_.empty(); }
  /// Wakes when a channel was closed.
  WaitList& channel_closed() { return channel_closed_; }

 private:
  struct Opening;

  static Awaitable<void> open_in_turn(std::shared_ptr<Session> self);
  static Awaitable<void> open_one(Session& self, Opening& opening);
  static Awaitable<void> bury(std::shared_ptr<Session> self, LIBSSH2_CHANNEL* channel, bool is_session);
  static Awaitable<void> open_and_close(std::shared_ptr<Session> self);
  void count_closed(bool is_session);
  void watch_front();
  void front_holds_up();
  void wake_openings();
  void abandon_openings();
  void ask_for_turn();
  void ready();
  void cut(std::string why);
  void spread_input();
  void sort_input(LIBSSH2_CHANNEL* channel);
  void look_alive(Duration every);
  /// False: it is too soon for another keep-alive request, and none was sent.
  bool ask_for_life();
  std::ptrdiff_t receive(std::span<char> buffer);
  void free_raw();

  /// What the server has reported about a channel's end.
  struct Ending {
    bool told = false;
    bool closed = false;
  };
  void look_at(std::string_view block);
  void note_refusal(std::string_view body);
  [[nodiscard]] Ending ending_of(LIBSSH2_CHANNEL* channel) const;

  static void* allocate(size_t size, void** self);
  static void* reallocate(void* block, size_t size, void** self);
  static void release(void* block, void** self);
  static ssize_t receive_callback(libssh2_socket_t, void* buffer, size_t size, int, void** self);
  static void disconnect_callback(LIBSSH2_SESSION*, int, const char* words, int size, const char*, int, void** self);
  static ssize_t send_callback(libssh2_socket_t, const void* bytes, size_t size, int, void** self);

  asio::any_io_executor executor_;
  std::shared_ptr<Transport> transport_;
  LIBSSH2_SESSION* raw_ = nullptr;
  Descriptor stand_in_;  ///< a descriptor for libssh2, which checks its flags
  std::optional<std::string> lost_;
  bool cut_ = false;
  std::string last_words_;
  std::uint64_t input_ = 0;   ///< grows with everything received
  std::uint64_t spread_ = 0;  ///< value of input_ that the waiting calls were last woken for
  std::size_t turn_ = 0;      ///< bytes received in this turn of the loop
  bool turn_posted_ = false;
  bool reads_nothing_ = false;
  bool left_some_ = false;  ///< libssh2 1.11 returns EAGAIN for half a packet before it has read the rest
  std::string logged_banner_;
  std::string first_bytes_;
  bool keeps_first_bytes_ = true;
  std::vector<SentVariable> environment_;
  Answer answer_;
  std::optional<Refusal> refusal_;
  MemoryWatcher* watcher_ = nullptr;
  std::optional<asio::steady_timer> alive_;
  std::uint64_t received_ = 0;  ///< in bytes
  std::uint64_t received_before_ = 0;
  TimePoint heard_ = Clock::now();
  Duration alive_every_{};
  bool is_kept_by_openssh_ = false;
  std::optional<asio::steady_timer> doubt_;  ///< timer of the probe; set while its answer is awaited
  std::uint64_t received_before_doubt_ = 0;
  std::optional<TimePoint> last_probe_;
  bool is_asked_ = false;  ///< a keep-alive request was sent since the silence began
  int unanswered_ = 0;
  WaitList waiting_;
  WaitList channel_closed_;
  std::deque<std::shared_ptr<Opening>> openings_;
  bool opening_ = false;
  bool held_up_ = false;  ///< the first opening blocks the others
  asio::steady_timer patience_;
  SessionTurns& turns_;
  std::size_t open_channels_ = 0;
  std::size_t open_sessions_ = 0;
  std::uint32_t opened_number_ = 0;  ///< our number of the channel opened last
  struct Number {
    std::uint32_t ours = 0;
    bool is_session = true;
  };
  std::map<LIBSSH2_CHANNEL*, Number> numbers_;
  std::map<std::uint32_t, Ending> endings_;
};

}  // namespace opshost::ssh
