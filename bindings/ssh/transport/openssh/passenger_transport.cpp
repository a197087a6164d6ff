// Plays the server's part of RFC 4254 for libssh2, and turns each channel into a request to the user's master.
#include <algorithm>
#include <cerrno>
#include <map>
#include <utility>

#include "bindings/ssh/transport/openssh/passenger.hpp"
#include "host/runtime/base/error.hpp"
#include "host/runtime/base/text/output_text.hpp"
#include "host/runtime/log/log.hpp"

namespace opshost::ssh {

namespace {

/// The master opens a session only together with its command, when a refusal can no longer make the call wait. So we
/// stay below sshd's default MaxSessions of 10, which the user's own sessions share.
constexpr std::size_t kMostPassengerSessions = 6;
constexpr std::uint32_t kProhibited = 1;  // reasons of RFC 4254
constexpr std::uint32_t kConnectFailed = 2;
constexpr std::uint32_t kNoEscapeCharacter = 0xffffffff;
constexpr const char* kMasterEnded = "the OpenSSH master has ended";

/// `kind`: "exec", "subsystem" or "shell".
std::string session_request(std::uint32_t number, std::string_view kind, std::string_view line,
                            const std::string& terminal, bool forwards_agent) {
  // The flags are 32 bits wide, although PROTOCOL.mux calls them bool.
  const auto flag = [](bool is_set) { return is_set ? 1U : 0U; };
  WireWriter request;
  request.uint32(mux::kNewSession).uint32(number).string("").uint32(flag(!terminal.empty()));
  request.uint32(flag(false)).uint32(flag(forwards_agent)).uint32(flag(kind == "subsystem"));
  request.uint32(kNoEscapeCharacter).string(terminal).string(line);
  return request.take();
}

class PassengerTransport final : public Transport, public std::enable_shared_from_this<PassengerTransport> {
 public:
  PassengerTransport(MuxSocket greeted, std::string path, bool forwards_agent)
      : idle_(std::make_shared<MuxSocket>(std::move(greeted))),
        path_(std::move(path)),
        forwards_agent_(forwards_agent) {}
  ~PassengerTransport() override { close(); }
  PassengerTransport(const PassengerTransport&) = delete;
  PassengerTransport& operator=(const PassengerTransport&) = delete;

  void watch_master() { begin_later(idle_->get_executor(), read_answers(weak_from_this(), idle_)); }

  std::ptrdiff_t receive(std::span<char> buffer) override {
    if (is_drained()) return has_ended_ ? 0 : -EAGAIN;
    const std::size_t size = packets_.copy(buffer.data(), buffer.size(), used_);
    used_ += size;
    if (used_ >= packets_.size() - used_) packets_.erase(0, std::exchange(used_, 0));
    return static_cast<std::ptrdiff_t>(size);
  }

  std::ptrdiff_t send(std::span<const char> bytes) override {
    if (has_ended_) return -ECONNRESET;
    WireReader reader(payload_of_packet(bytes));
    const std::uint8_t type = reader.byte();
    if (type == channel_message::kOpen) {
      open(reader);
    } else if (type >= channel_message::kWindowAdjust) {
      take(type, reader);
    }
    return static_cast<std::ptrdiff_t>(bytes.size());
  }

  void watch() override {
    is_watched_ = true;
    if (!is_drained() || has_ended_) tell_soon();
  }

  /// The windows of the channels limit what is buffered.
  [[nodiscard]] std::size_t unsent() const override { return 0; }
  [[nodiscard]] bool at_end() override { return has_ended_ && is_drained(); }
  [[nodiscard]] bool peer_has_closed() override { return has_ended_; }
  [[nodiscard]] std::string last_report() override { return why_ended_; }

  void close() override {
    has_ended_ = true;
    boost::system::error_code ignored;
    idle_->close(ignored);
    for (const auto& [number, passenger] : std::exchange(passengers_, {})) passenger->abort();
    for (const auto& probe : std::exchange(probes_, {})) probe->abort();
    after_this_check_.clear();
    after_next_check_.clear();
  }

 private:
  [[nodiscard]] bool is_drained() const { return used_ == packets_.size(); }

  void end(std::string why) {
    if (has_ended_) return;
    why_ended_ = std::move(why);
    close();
    is_watched_ = true;
    tell_soon();
  }

  /// The master only answers our checks on this socket, and closes it when it exits.
  static Awaitable<void> read_answers(std::weak_ptr<PassengerTransport> weak, std::shared_ptr<MuxSocket> socket) {
    try {
      for (;;) {
        co_await read_from_master(*socket);
        const auto self = weak.lock();
        if (!self) co_return;
        for (const auto& then : std::exchange(self->after_this_check_, {})) then();
        self->send_check();
      }
    } catch (const Error&) {
      if (const auto self = weak.lock()) self->end(kMasterEnded);
    }
  }

  void ask_master(std::function<void()> then) {
    if (has_ended_) return;
    after_next_check_.push_back(std::move(then));
    send_check();
  }

  /// One at a time, so that it fits into the socket's buffer.
  void send_check() {
    if (!after_this_check_.empty() || after_next_check_.empty()) return;
    after_this_check_.swap(after_next_check_);
    try {
      send_to_master(*idle_, WireWriter().uint32(mux::kAliveCheck).uint32(0).bytes());
    } catch (const Error&) {
      end(kMasterEnded);
    }
  }

  /// Only the request for a session reaches the host. A refusal is an answer too.
  static Awaitable<void> ask_host(std::weak_ptr<PassengerTransport> weak, std::shared_ptr<Passenger> probe,
                                  std::string path, std::function<void()> then) {
    std::string request = session_request(0, "subsystem", "sftp", "", false);
    std::optional<Error> failed;
    try {
      co_await probe->request(std::move(path), std::move(request));
    } catch (const Error& error) {
      failed = error;
    }
    probe->abort();
    const auto self = weak.lock();
    if (!self || self->has_ended_) co_return;
    std::erase(self->probes_, probe);
    if (failed) {
      self->end(failed->message());
    } else {
      then();
    }
  }

  PassengerLinks links() {
    PassengerLinks links;
    links.deliver = [weak = weak_from_this()](std::string_view payload) {
      if (const auto self = weak.lock()) self->deliver(payload);
    };
    links.ask_master = [weak = weak_from_this()](std::function<void()> then) {
      if (const auto self = weak.lock()) self->ask_master(std::move(then));
    };
    links.ask_host = [weak = weak_from_this()](std::function<void()> then) {
      const auto self = weak.lock();
      if (!self || self->has_ended_) return;
      const asio::any_io_executor executor = self->idle_->get_executor();
      const auto probe = std::make_shared<Passenger>(executor, 0U, 0U, true, PassengerLinks());
      self->probes_.push_back(probe);
      begin_later(executor, ask_host(weak, probe, self->path_, std::move(then)));
    };
    return links;
  }

  void tell_soon() {
    if (!is_watched_ || std::exchange(is_telling_, true)) return;
    asio::post(idle_->get_executor(), [weak = weak_from_this()] {
      const auto self = weak.lock();
      if (!self) return;
      self->is_watched_ = self->is_telling_ = false;
      self->tell();
    });
  }

  void deliver(std::string_view payload) {
    append_packet(packets_, payload);
    tell_soon();
  }

  void confirm(const Passenger& passenger, std::uint32_t number) {
    WireWriter opened = passenger.message(channel_message::kOpened);
    deliver(opened.uint32(number).uint32(Passenger::kWindow).uint32(Passenger::kLargestData).bytes());
  }

  void refuse(const Passenger& passenger, std::uint32_t reason) {
    deliver(passenger.message(channel_message::kOpenFailure).uint32(reason).string("").string("").bytes());
  }

  void open(WireReader& reader) {
    const std::string_view kind = reader.string();
    const std::uint32_t number = reader.uint32();
    const std::uint32_t window = reader.uint32();
    reader.uint32();  // libssh2 takes packets of kLargestData
    auto passenger = std::make_shared<Passenger>(idle_->get_executor(), number, window, kind == "session", links());
    const auto sessions = std::ranges::count_if(passengers_, [](const auto& one) { return one.second->is_session(); });
    if (kind == "session" && std::cmp_less(sessions, kMostPassengerSessions)) {
      confirm(*passenger, number);
    } else if (kind == "direct-tcpip") {
      const std::string_view host = reader.string();
      WireWriter request;
      request.uint32(mux::kNewStdioForward).uint32(number).string("").string(host).uint32(reader.uint32());
      begin_later(idle_->get_executor(), start(weak_from_this(), passenger, number, path_, request.take()));
    } else {
      // For a Unix socket, a program on the host then relays the bytes.
      return refuse(*passenger, kProhibited);
    }
    passengers_[number] = std::move(passenger);
  }

  void take(std::uint8_t type, WireReader& reader) {
    const std::uint32_t number = reader.uint32();
    const auto found = passengers_.find(number);
    if (found == passengers_.end()) return;
    const auto passenger = found->second;
    if (type == channel_message::kWindowAdjust) passenger->add_window(reader.uint32());
    if (type == channel_message::kData) passenger->write(reader.string());
    if (type == channel_message::kEof) passenger->end_input();
    if (type == channel_message::kRequest) take_request(passenger, number, reader);
    if (type != channel_message::kClose) return;
    passenger->close();
    passengers_.erase(found);
  }

  void take_request(const std::shared_ptr<Passenger>& passenger, std::uint32_t number, WireReader& reader) {
    const std::string_view kind = reader.string();
    const bool wants_reply = reader.byte() != 0;
    if (kind == "exec" || kind == "subsystem" || kind == "shell") {
      const std::string_view line = kind == "shell" ? "" : reader.string();
      std::string request = session_request(number, kind, line, passenger->terminal().type, forwards_agent_);
      for (const std::string& variable : passenger->environment()) request += WireWriter().string(variable).bytes();
      begin_later(idle_->get_executor(), start(weak_from_this(), passenger, number, path_, std::move(request)));
      return;
    }
    if (kind == "pty-req") {
      Passenger::Terminal& terminal = passenger->terminal();
      terminal.type = reader.string();
      terminal.columns = static_cast<std::uint16_t>(reader.uint32());
      terminal.rows = static_cast<std::uint16_t>(reader.uint32());
    }
    if (kind == "env") {
      const std::string name(reader.string());
      passenger->environment().push_back(name + "=" + std::string(reader.string()));
    }
    if (!wants_reply) return;
    const bool is_known = kind == "pty-req" || kind == "env";
    deliver(passenger->message(is_known ? channel_message::kSuccess : channel_message::kFailure).bytes());
  }

  static Awaitable<void> start(std::weak_ptr<PassengerTransport> weak, std::shared_ptr<Passenger> passenger,
                               std::uint32_t number, std::string path, std::string request) {
    std::optional<std::string> refusal;
    try {
      refusal = co_await passenger->request(std::move(path), std::move(request));
    } catch (const Error& error) {
      if (const auto self = weak.lock(); self && !passenger->is_closed()) self->end(error.message());
      co_return;
    }
    if (const auto self = weak.lock(); self && !passenger->is_closed()) self->answer(*passenger, number, refusal);
  }

  void answer(Passenger& passenger, std::uint32_t number, const std::optional<std::string>& refusal) {
    if (passenger.is_session()) {
      deliver(passenger.message(refusal ? channel_message::kFailure : channel_message::kSuccess).bytes());
    } else if (refusal) {
      refuse(passenger, kConnectFailed);
      passengers_.erase(number);
    } else {
      confirm(passenger, number);
    }
    if (!refusal) return passenger.run();
    if (!passenger.is_session()) return;
    constexpr std::size_t kShownRefusal = 200;
    log(Level::warn, "the OpenSSH master at " + path_ + " opened no session: " + one_line(*refusal, kShownRefusal) +
                         "; close other sessions through it, or raise MaxSessions on the host");
  }

  std::shared_ptr<MuxSocket> idle_;
  std::vector<std::function<void()>> after_this_check_;
  std::vector<std::function<void()>> after_next_check_;
  std::vector<std::shared_ptr<Passenger>> probes_;
  std::string path_;
  bool forwards_agent_;
  std::map<std::uint32_t, std::shared_ptr<Passenger>> passengers_;
  std::string packets_;  ///< for libssh2
  std::size_t used_ = 0;
  std::string why_ended_;
  bool has_ended_ = false;
  bool is_watched_ = false;
  bool is_telling_ = false;
};

}  // namespace

std::shared_ptr<Transport> make_passenger_transport(MuxSocket greeted, std::string path, bool forwards_agent) {
  auto transport = std::make_shared<PassengerTransport>(std::move(greeted), std::move(path), forwards_agent);
  transport->watch_master();
  return transport;
}

}  // namespace opshost::ssh
