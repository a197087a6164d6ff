// Opens a session through the installed OpenSSH client: joins the user's master, or starts one.
#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <cstdlib>
#include <set>
#include <utility>

#include "bindings/net/background_call.hpp"
#include "bindings/net/connect.hpp"
#include "bindings/net/failure.hpp"
#include "bindings/net/relay.hpp"
#include "bindings/ssh/auth/dialogue.hpp"
#include "bindings/ssh/config/tokens.hpp"
#include "bindings/ssh/transport/channel.hpp"
#include "bindings/ssh/transport/local_program.hpp"
#include "bindings/ssh/transport/opening.hpp"
#include "bindings/ssh/transport/openssh/arguments.hpp"
#include "bindings/ssh/transport/openssh/client_log.hpp"
#include "bindings/ssh/transport/openssh/mux.hpp"
#include "bindings/ssh/transport/wire.hpp"
#include "host/runtime/base/os/unnamed_file.hpp"
#include "host/runtime/base/text/base64.hpp"
#include "host/runtime/base/text/output_text.hpp"
#include "host/runtime/base/text/text.hpp"
#include "host/runtime/log/log.hpp"
#include "host/runtime/terminal/prompt.hpp"

namespace opshost::ssh {

namespace {

constexpr std::size_t kShownPrompt = 1000;

/// The log of a starting ssh, and a timer that each of its lines cancels.
struct WatchedLog {
  WatchedLog(const asio::any_io_executor& executor, bool has_proxy) : changed(executor), log(has_proxy) {}

  asio::steady_timer changed;
  ClientLog log;
};

/// Waits for a line of ssh, or briefly: its exit closes no descriptor that a ProxyCommand has inherited.
Awaitable<void> until_change(Call& call, asio::steady_timer& changed, Duration most) {
  changed.expires_after(most);
  boost::system::error_code cancelled;
  co_await changed.async_wait(asio::redirect_error(asio::use_awaitable, cancelled));
  if (call.stop().stopped()) Session::throw_stopped();
}

std::shared_ptr<LocalProgram> start_ssh(Call& call, const Progress& progress, LocalProgram::Start start) {
  try {
    return LocalProgram::start(call.executor(), std::move(start));
  } catch (const Error& error) {
    throw progress.failure(error.code(), "the transport is openssh, but " + error.message());
  }
}

std::shared_ptr<Session> session_without_handshake(Call& call, std::shared_ptr<Transport> transport) {
  auto session = std::make_shared<Session>(call.executor(), std::move(transport));
  session->start();
  session->forget_first_bytes();
  return session;
}

/// Carries the connection of ssh through a jump host, until the last owner of this object is gone.
class JumpRelay {
 public:
  JumpRelay(Call& call, std::unique_ptr<net::ByteStream> far, Descriptor near)
      : call_(std::make_shared<net::BackgroundCall>(call.executor(), call.blocking())) {
    auto stream = net::make_stream(MuxSocket(call.executor(), asio::local::stream_protocol(), near.release()));
    begin_later(call.executor(), run(call_, std::move(far), std::move(stream)));
  }
  ~JumpRelay() { call_->stop().stop(StopReason::cancelled); }
  JumpRelay(const JumpRelay&) = delete;
  JumpRelay& operator=(const JumpRelay&) = delete;

 private:
  static Awaitable<void> run(std::shared_ptr<net::BackgroundCall> call, std::unique_ptr<net::ByteStream> far,
                             std::unique_ptr<net::ByteStream> near) {
    co_await net::relay(*call, std::move(far), std::move(near));
  }

  std::shared_ptr<net::BackgroundCall> call_;
};

/// The login of a master that opshost starts.
class OwnMaster {
 public:
  /// `note` is added to the error of a refused login.
  OwnMaster(Call& call, const ConnectOptions& options, Progress& progress, Askpass& askpass, std::string note)
      : call_(call),
        options_(options),
        progress_(progress),
        note_(std::move(note)),
        watched_(std::make_shared<WatchedLog>(call.executor(), progress.plan.proxy.has_value())),
        log_(watched_->log),
        askpass_(askpass) {}

  /// `jump`: the connection to the server; nullptr: ssh connects.
  Awaitable<std::shared_ptr<Session>> open(std::unique_ptr<net::ByteStream> jump) {
    start(std::move(jump));
    MuxSocket socket(call_.executor());
    // ssh creates the socket after the login, and then logs a line.
    while (!connect_to_master(socket, askpass_.control_path())) {
      const bool has_exited = progress_.program->has_exited();
      const auto question = askpass_.next_question();
      if (has_exited || question) progress_.program->last_output();  // reads the log up to here
      progress_.stage = log_.stage();
      if (has_exited) {
        const Error failure = co_await log_.failure(call_, options_, progress_, note_);
        throw Error(failure);
      }
      if (question) {
        co_await answer(*question);
      } else {
        co_await until_change(call_, watched_->changed, std::chrono::milliseconds(50));
      }
    }
    progress_.stage = Stage::auth;
    // The master's proxy mode.
    if (log_.is_older_than(7, 4)) {
      throw progress_.failure("ssh.config", needs_newer_client("the transport openssh", "7.4"));
    }
    if (is_pinned(options_) && !saw_pinned_key_) {
      throw progress_.failure(
          "ssh.host_key_unknown",
          "ssh logged in without a host key, so host_key cannot be checked: set GSSAPIKeyExchange=no in `options`");
    }
    const auto reaction = call_.stop().on_stop([&socket] { shutdown(socket.native_handle(), SHUT_RDWR); });
    co_await greet_master(socket);
    auto transport = co_await enter_proxy_mode(socket, progress_.program, progress_.plan.forwards_agent);
    auto session = session_without_handshake(call_, std::move(transport));
    session->keep_alive_by_openssh(progress_.plan.keepalive);
    session->set_logged_banner(log_.banner());
    co_return session;
  }

 private:
  void start(std::unique_ptr<net::ByteStream> jump) {
    LocalProgram::Start start;
    start.argv = master_arguments(options_, progress_.plan, askpass_, jump != nullptr);
    start.environment = {"SSH_ASKPASS=" + askpass_.script(), "SSH_ASKPASS_REQUIRE=force"};
    // Before 8.4, ssh uses SSH_ASKPASS only with a display. A ProxyCommand might try to open a browser on it.
    if (!progress_.plan.proxy && std::getenv("DISPLAY") == nullptr) start.environment.emplace_back("DISPLAY=none");
    std::shared_ptr<JumpRelay> relay;
    if (jump) {
      auto [ours, theirs] = socket_pair();
      start.stream = std::move(theirs);
      relay = std::make_shared<JumpRelay>(call_, std::move(jump), std::move(ours));
    }
    start.on_line = [weak = std::weak_ptr(watched_), relay](std::string_view line) {
      const auto watched = weak.lock();
      if (!watched) return ClientLog::is_for_users(line);
      watched->changed.cancel();
      return watched->log.take(line);
    };
    progress_.program = start_ssh(call_, progress_, std::move(start));
  }

  Awaitable<void> answer(Askpass::Question question) {
    std::string& text = question.text;
    if (question.kind == kHostKeyQuestion) {
      const std::string line = co_await known_line_for(text);
      askpass_.answer(line);
    } else if (question.kind == "none") {  // "Confirm user presence for key ..."
      progress_.wait_for_person();
      log(Level::warn, progress_.name() + ": " + one_line(text, kShownPrompt));
    } else if (question.kind == "confirm" || text.contains("(yes/no")) {
      askpass_.answer("no");
    } else if (const auto secret = secret_for(text)) {
      askpass_.answer(*secret);
    } else {
      text.erase(text.find_last_not_of(": ") + 1);
      std::string shown = one_line(text, kShownPrompt);
      if (!Prompter::open()) {
        throw progress_.failure("ssh.auth", "ssh asks \"" + shown +
                                                "\", and there is no terminal to answer: log in with ssh first, with "
                                                "ControlMaster and ControlPath in ssh_config" +
                                                note_);
      }
      if (log_.method() == "publickey") {
        log_.note_typed_passphrase();
      } else {
        log_.note_answer();
      }
      const std::string typed = co_await ask_in_turn(call_, progress_, std::move(shown));
      askpass_.answer(typed);
    }
  }

  /// ssh first asks without a key, to choose its algorithms.
  Awaitable<std::string> known_line_for(std::string encoded) {
    HostKey shown;
    shown.key = base64_decoded(encoded).value_or("");
    shown.type = key_type(shown.key);
    if (shown.type.empty()) co_return std::string();
    shown.fingerprint = fingerprint(shown.key);
    progress_.stage = Stage::host_key;
    co_await check_host_key(call_, options_, shown, progress_);
    saw_pinned_key_ = true;
    co_return "* " + shown.type + " " + encoded;
  }

  /// nullopt: a person has to answer. ssh puts the login before each question of a server. So a server cannot ask for
  /// the passphrase, and an ssh inside a ProxyCommand does not get this host's password.
  std::optional<std::string> secret_for(const std::string& text) {
    if (text.starts_with("Enter passphrase for key ") && log_.method() == "publickey") {
      if (!options_.passphrase.empty()) return asked_.insert(text).second ? options_.passphrase.reveal() : "";
      return Prompter::open() ? std::nullopt : std::optional<std::string>("");  // skips the key
    }
    const std::string login = lower_case(progress_.plan.user + "@" + progress_.plan.principal);
    const bool is_password = lower_case(text).starts_with(login + "'s password");
    // Before 8.5 a question lacks the login. Without a ProxyCommand, only this host can have sent it.
    const bool is_of_host =
        lower_case(text).starts_with("(" + login + ") ") || (log_.is_older_than(8, 5) && !progress_.plan.proxy);
    const bool is_first = log_.method() == "keyboard-interactive" && is_of_host;
    if (options_.password.empty() || !(is_password || is_first)) return std::nullopt;
    if (is_first && sent_password_) return std::nullopt;
    // Two failures could lock the account.
    if (password_was_tested_) throw log_.refusal(options_, progress_, note_);
    sent_password_ = true;
    password_was_tested_ = is_password || asks_for_password(text);
    log_.note_answer();
    return options_.password.reveal();
  }

  Call& call_;
  const ConnectOptions& options_;
  Progress& progress_;
  std::string note_;
  std::shared_ptr<WatchedLog> watched_;
  ClientLog& log_;
  Askpass& askpass_;
  std::set<std::string> asked_;  ///< questions for a passphrase
  bool sent_password_ = false;
  bool password_was_tested_ = false;  ///< false if it has only answered a question for a code
  bool saw_pinned_key_ = false;
};

/// Asks ssh, because the meaning of %C depends on its version. Empty: none.
Awaitable<std::string> users_control_path(Call& call, const ConnectOptions& options, const Progress& progress,
                                          const Askpass& askpass) {
  const Descriptor output = unnamed_file();
  LocalProgram::Start start;
  start.argv = query_arguments(options, progress.plan, askpass);
  start.stream = Descriptor(dup(output.get()));
  const auto program = start_ssh(call, progress, std::move(start));
  asio::steady_timer timer(call.executor());
  while (!program->has_exited()) co_await until_change(call, timer, std::chrono::milliseconds(5));
  std::string text(64U * 1024U, '\0');
  text.resize(static_cast<std::size_t>(std::max<ssize_t>(pread(output.get(), text.data(), text.size(), 0), 0)));
  constexpr std::string_view kKeyword = "\ncontrolpath ";
  const std::size_t at = text.find(kKeyword);
  if (at == std::string::npos) co_return std::string();
  text.erase(0, at + kKeyword.size());
  co_return text.substr(0, text.find('\n'));
}

/// The option that the user's master would bypass; nullptr: none. The master does not report its host's key.
const char* option_against_master(const ConnectOptions& options) {
  if (is_pinned(options)) return "host_key";
  if (options.known_hosts) return "known_hosts";
  return options.via ? "via" : nullptr;
}

Awaitable<std::shared_ptr<Session>> join_master(Call& call, MuxSocket socket, std::string path, Progress& progress) {
  progress.stage = Stage::channel;
  {
    const auto reaction = call.stop().on_stop([&socket] { shutdown(socket.native_handle(), SHUT_RDWR); });
    co_await greet_master(socket);
  }
  auto transport = make_passenger_transport(std::move(socket), std::move(path), progress.plan.forwards_agent);
  auto session = session_without_handshake(call, std::move(transport));
  // The master may have outlived its connection. Find that out now, while no change can be in doubt.
  const OpenedChannel opened = co_await session->open_channel(ChannelTarget(), call.stop());
  Channel channel(session, std::get<LIBSSH2_CHANNEL*>(opened));
  co_await request_startup(channel, "subsystem", "sftp", call.stop());
  co_return session;
}

Awaitable<std::shared_ptr<Session>> join_or_start(Call& call, const ConnectOptions& options,
                                                  std::shared_ptr<net::Route> route, Progress& progress) {
  const Plan& plan = progress.plan;
  std::string note;
  std::string path;
  Askpass askpass;
  if (plan.has_control_path) path = co_await users_control_path(call, options, progress, askpass);
  if (MuxSocket socket(call.executor()); !path.empty() && connect_to_master(socket, path)) {
    const char* const option = option_against_master(options);
    if (option == nullptr) {
      auto session = co_await join_master(call, std::move(socket), std::move(path), progress);
      co_return session;
    }
    note = "; the open master at " + path + " was not used, because `" + option + "` cannot be checked through it";
  }
  // ssh would skip such a key, and try others.
  if (plan.key_problem && text_field(plan.key_problem->detail(), "reason") == "unreadable") {
    throw Error(*plan.key_problem);
  }
  progress.stage = Stage::connect;
  std::unique_ptr<net::ByteStream> jump;
  if (route != net::direct_route()) jump = co_await route->open_tcp(call, plan.host, plan.port, plan.connect_timeout);
  OwnMaster master(call, options, progress, askpass, std::move(note));
  auto session = co_await master.open(std::move(jump));
  co_return session;
}

}  // namespace

Awaitable<std::shared_ptr<Session>> open_with_openssh(Call& call, const ConnectOptions& options,
                                                      std::shared_ptr<net::Route> route, Progress& progress) {
  // ssh would take a user or a port from such a host, and inserts both names into the commands of ssh_config.
  if (!is_plain_host(options.host) || options.host.find_first_of("@/") != std::string::npos ||
      !is_plain_user(progress.plan.user)) {
    throw progress.failure("ssh.config",
                           "the name of the host or user has a character that ssh or a shell would interpret");
  }
  try {
    auto session = co_await join_or_start(call, options, std::move(route), progress);
    co_return session;
  } catch (const net::Failure& failure) {
    throw progress.failure("ssh.unreachable", failure.message()).retryable();
  } catch (const Error& error) {
    if (error.code() == "ssh.system" && error.target().empty()) throw progress.failure(error.code(), error.message());
    if (error.code() != "ssh.lost" || !error.target().empty()) throw;
    throw progress.failure("ssh.unreachable", error.message()).retryable();
  }
}

}  // namespace opshost::ssh
