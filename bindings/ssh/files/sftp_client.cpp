#include "bindings/ssh/files/sftp_client.hpp"

#include <algorithm>
#include <array>
#include <utility>

#include "bindings/net/call_with_timeout.hpp"
#include "bindings/ssh/errors.hpp"
#include "bindings/ssh/exec/command.hpp"
#include "bindings/ssh/exec/sudo_dialog.hpp"
#include "bindings/ssh/files/leftovers.hpp"
#include "host/runtime/base/text/output_text.hpp"

namespace opshost::ssh {

namespace {

using namespace sftp;

constexpr std::uint32_t kVersion = 3;
/// How long to wait for the answers to stopped calls, before a new SFTP channel is opened instead.
constexpr Duration kCatchUpTime = std::chrono::seconds(2);

constexpr std::size_t kMostJoined = 16U * 1024U;

constexpr std::uint32_t kHasSize = 1;
constexpr std::uint32_t kHasOwner = 2;
constexpr std::uint32_t kHasMode = 4;
constexpr std::uint32_t kHasTimes = 8;
constexpr std::uint32_t kHasExtended = 0x80000000U;

/// Only one call opens the SFTP client while the others wait: each would need a channel of its own, and the server
/// allows few.
class OpeningTurn {
 public:
  OpeningTurn(Call& call, Connection& connection, const std::optional<std::string>& user)
      : connection_(connection), user_(user), others_(std::make_shared<WaitList>(call.executor())) {
    connection.sftp_opening[user] = others_;
  }
  ~OpeningTurn() {
    connection_.sftp_opening.erase(user_);
    others_->wake_all();
  }
  OpeningTurn(const OpeningTurn&) = delete;
  OpeningTurn& operator=(const OpeningTurn&) = delete;

 private:
  Connection& connection_;
  std::optional<std::string> user_;
  std::shared_ptr<WaitList> others_;
};

/// Starts sftp-server as another user: sshd runs its own only as the login. The server's output begins after the
/// token's `began`, because the files that a shell reads at its start may write something too.
std::string server_line(const RunOptions& options, const CommandToken& token, const UserSwitch& how) {
  const Command command{{"/bin/sh", "-c",
                         "for folder in /usr/lib/openssh /usr/libexec/openssh /usr/libexec /usr/lib/ssh "
                         "/usr/lib64/misc /usr/lib/misc /usr/local/libexec; do\n"
                         "  [ ! -x $folder/sftp-server ] || { echo " +
                             token.began() + "; exec $folder/sftp-server 2>/dev/null; }\ndone"},
                        {}};
  check_command(command, options);
  return command_line(command, options, token, how);
}

/// Returns when the output of server_line has reached the server's. Throws Error("ssh.as_user"), and
/// Error("ssh.channel") if the host has no such program.
Awaitable<void> until_server_runs(Call& call, const Connection& connection, Channel& channel, SudoDialog sudo,
                                  std::string began) {
  static thread_local std::array<char, 4096> buffer;
  Session& session = channel.session();
  bool is_over = false;  // sudo
  std::string output;
  while (!output.ends_with(began)) {
    const std::uint64_t seen = session.input();
    if (session.is_lost()) throw Error("ssh.lost", session.why_lost());
    const long said = session.note(libssh2_channel_read_stderr(channel.raw(), buffer.data(), buffer.size()));
    if (said > 0 && !is_over) is_over = sudo.take({buffer.data(), static_cast<std::size_t>(said)}, channel).has_value();
    const long size = session.note(libssh2_channel_read(channel.raw(), buffer.data(), buffer.size()));
    if (size > 0) output.append(buffer.data(), static_cast<std::size_t>(size));
    if (said > 0 || size > 0) continue;
    if (call.stop().stopped()) Session::throw_stopped();
    if (libssh2_channel_eof(channel.raw()) != 0) {
      if (!is_over) throw sudo.ended();
      throw Error("ssh.channel", connection.name() +
                                     ": channel: the host has no sftp-server, which as_user needs for files: install "
                                     "openssh-sftp-server")
          .on(connection.name());
    }
    co_await session.wait_for_input(seen, &call.stop());
  }
}

/// Throws Error("ssh.shell") if the login starts no command, for example with an expired password. sshd drops the
/// stderr of a subsystem, so only a command shows the reason.
Awaitable<void> throw_unless_login_works(Call& call, Connection& connection) {
  Command command{{"true"}, {}};
  RunOptions how;
  try {
    co_await run_quietly(call, connection.shared_from_this(), std::move(command), std::move(how));
  } catch (const Error& error) {
    // For other errors the caller has its own.
    if (error.code() == "ssh.shell") throw Error(error).maybe_applied(false);
  }
}

}  // namespace

void sftp::Attributes::write(WireWriter& writer) const {
  writer.uint32((size ? kHasSize : 0) | (uid && gid ? kHasOwner : 0) | (mode ? kHasMode : 0));
  if (size) writer.uint64(*size);
  if (uid && gid) writer.uint32(*uid).uint32(*gid);
  if (mode) writer.uint32(*mode);
}

sftp::Attributes sftp::Attributes::read(WireReader& reader) {
  Attributes attributes;
  const std::uint32_t flags = reader.uint32();
  if ((flags & kHasSize) != 0) attributes.size = reader.uint64();
  if ((flags & kHasOwner) != 0) {
    attributes.uid = reader.uint32();
    attributes.gid = reader.uint32();
  }
  if ((flags & kHasMode) != 0) attributes.mode = reader.uint32();
  if ((flags & kHasTimes) != 0) {
    reader.uint32();
    attributes.modified = reader.uint32();
  }
  if ((flags & kHasExtended) != 0) {
    for (std::uint32_t left = reader.uint32(); left > 0 && reader.good(); --left) {
      reader.string();
      reader.string();
    }
  }
  return attributes;
}

sftp::Status sftp::Reply::status() const { return static_cast<Status>(WireReader(body).uint32()); }

std::string sftp::Reply::message() const {
  WireReader reader(body);
  reader.uint32();
  return std::string(reader.string());
}

Awaitable<std::shared_ptr<SftpClient>> SftpClient::of(Call& call, Connection& connection, AccessOptions access) {
  refuse_unused_password(access.as_user, access.as_user_password);
  auto client = co_await ready(call, connection, access);
  // The deletion may have been given up with requests in flight.
  if (co_await delete_expected_leftovers(call, connection, client)) client = co_await ready(call, connection, access);
  co_return client;
}

Awaitable<std::shared_ptr<SftpClient>> SftpClient::ready(Call& call, Connection& connection, AccessOptions access) {
  for (;;) {
    if (const auto found = connection.sftp.find(access.as_user); found != connection.sftp.end()) {
      // The server answers requests in order. If one hangs, on a named pipe or a dead disk, abandon this client and
      // open another.
      const auto known = found->second;
      const bool alive = !known->is_lost() && co_await known->is_alive(call);
      if (alive && co_await known->has_caught_up(call)) co_return known;
      std::erase_if(connection.sftp, [&known](const auto& client) { return client.second == known; });
    }
    const auto opening = connection.sftp_opening.find(access.as_user);
    if (opening == connection.sftp_opening.end()) break;
    const auto others = opening->second;
    call.saw(connection.name() + ": channel: the host had not answered");
    co_await others->wait(&call.stop());
    if (call.stop().stopped()) Session::throw_stopped();
    call.saw("");
  }
  const OpeningTurn turn(call, connection, access.as_user);
  for (;;) {
    const TerminalRetry retry(connection);
    try {
      auto result = co_await open(call, connection, access);
      co_return result;
    } catch (const Error& error) {
      if (!retry.may_help(error)) throw;
    }
  }
}

Awaitable<std::shared_ptr<SftpClient>> SftpClient::open(Call& call, Connection& connection, AccessOptions access) {
  const CommandToken token;
  RunOptions how;
  how.as_user = access.as_user;
  std::string line =
      access.as_user ? server_line(how, token, user_switch(connection, access.as_user_password)) : "sftp";
  std::string kind = access.as_user ? "exec" : "subsystem";
  std::optional<SudoDialog> sudo;
  if (access.as_user) sudo.emplace(connection, *access.as_user, access.as_user_password, token);
  Channel channel = co_await connection.open_channel(call);
  long answer = 0;
  std::optional<Error> lost;
  try {
    answer = co_await request_startup(channel, std::move(kind), std::move(line), call.stop());
    if (answer == 0 && sudo) {
      std::string began = token.began() + "\n";
      co_await until_server_runs(call, connection, channel, std::move(*sudo), std::move(began));
    }
  } catch (const Error& error) {
    if (error.code() != "ssh.lost") throw;
    lost = lost_error(connection.name(), Stage::channel, error.message()).retryable();
  }
  if (lost) throw Error(*lost);
  if (answer != 0) {
    throw Error("ssh.channel", connection.name() + ": channel: the host offers no file transfer (Subsystem sftp)")
        .on(connection.name());
  }
  auto client = std::make_shared<SftpClient>(std::move(channel), connection.name(), access.as_user);
  try {
    co_await client->start(call);
  } catch (const Error& error) {
    if (error.code() != "ssh.lost" || client->channel_.session().is_lost()) throw;
    lost = error;
  }
  if (lost) {
    client.reset();  // frees its channel
    co_await throw_unless_login_works(call, connection);
    throw Error(*lost);
  }
  connection.sftp[access.as_user] = client;
  // Calls that wait for a channel can have this one, which is closed on request when idle.
  client->channel_.session().channel_closed().wake_all();
  co_return client;
}

Awaitable<bool> SftpClient::is_alive(Call& call) {
  const auto self = shared_from_this();
  Session& session = channel_.session();
  // Nobody reads an idle connection: the end of the file server, or of the connection, may be waiting there.
  read_packets();
  if (is_lost() || session.told_end(channel_.raw()) || session.peer_has_closed()) co_return false;
  session.probe_if_idle();
  while (session.is_probe_pending() && !is_lost() && !call.stop().stopped()) {
    const std::uint64_t seen = session.input();
    read_packets();
    if (session.is_probe_pending()) co_await session.wait_for_input(seen, &call.stop());
  }
  co_return !is_lost();
}

Awaitable<bool> SftpClient::has_caught_up(Call& call) {
  if (given_up_.empty()) co_return true;
  const auto self = shared_from_this();
  const net::CallWithTimeout part(call, gave_up_ + kCatchUpTime - Clock::now());
  while (!given_up_.empty() && !is_lost() && !part.call().stop().stopped()) {
    const std::uint64_t seen = channel_.session().input();
    flush();
    read_packets();
    if (!given_up_.empty()) co_await channel_.session().wait_for_input(seen, &part.call().stop());
  }
  co_return given_up_.empty() && !is_lost();
}

Awaitable<void> SftpClient::start(Call& call) {
  output_.push_back(WireWriter().uint32(5).byte(static_cast<std::uint8_t>(Request::init)).uint32(kVersion).take());
  const auto self = shared_from_this();
  while (!versioned_) {
    const std::uint64_t seen = channel_.session().input();
    pump(false);
    if (versioned_) co_return;
    if (call.stop().stopped()) Session::throw_stopped();
    co_await channel_.session().wait_for_input(seen, &call.stop());
  }
}

// The banner alone is not enough: sshd may run another program as its subsystem.
bool SftpClient::is_openssh() const {
  return !is_lost() && channel_.session().banner().starts_with("SSH-2.0-OpenSSH") && has("fstatvfs@openssh.com") &&
         has("fsync@openssh.com");
}

void SftpClient::append(Request request, std::uint32_t id, std::string_view body) {
  // Small requests that wait for each other are sent as one packet.
  if (output_.empty() || output_.back().size() + body.size() > kMostJoined) output_.emplace_back();
  const auto size = static_cast<std::uint32_t>(body.size() + 5);
  output_.back() += WireWriter().uint32(size).byte(static_cast<std::uint8_t>(request)).uint32(id).take();
  output_.back().append(body);
}

SftpClient::Ticket SftpClient::send(Request request, std::string_view body, bool changes) {
  if (request == Request::open || request == Request::opendir) next_handle_.clear();
  if (request == Request::close && is_openssh()) next_handle_ = WireReader(body).string();
  const std::uint32_t id = next_id_++;
  append(request, id, body);
  flush();
  return {shared_from_this(), id, changes};
}

SftpClient::Ticket SftpClient::read(std::string_view handle, std::uint64_t at, std::uint32_t size,
                                    SftpInput::Buffer buffer) {
  const std::uint32_t id = next_id_++;
  input_.expect(id, std::move(buffer), size);
  append(Request::read, id, WireWriter().string(handle).uint64(at).uint32(size).bytes());
  return {shared_from_this(), id, false};
}

std::vector<SftpClient::Ticket> SftpClient::write(WriteRequests requests) {
  std::vector<Ticket> tickets;
  const std::uint32_t first = next_id_;
  next_id_ += static_cast<std::uint32_t>(requests.sizes().size());
  for (std::uint32_t id = first; id != next_id_; ++id) tickets.emplace_back(shared_from_this(), id, false);
  output_.push_back(requests.take(first));
  flush();
  return tickets;
}

Awaitable<std::size_t> SftpClient::most_content(Call& call, std::size_t usual) {
  if (!most_content_ && !has("limits@openssh.com")) most_content_ = usual;
  if (most_content_) co_return *most_content_;
  std::string body = WireWriter().string("limits@openssh.com").take();
  const Reply reply = co_await ask(call, Request::extended, std::move(body));
  WireReader reader(reply.body);
  reader.uint64();  // the largest packet
  // Zero means that the server does not tell.
  constexpr std::uint64_t kMost = 255U * 1024U;
  const std::uint64_t most = std::min({reader.uint64(), reader.uint64(), kMost});
  const bool told = reply.answer == Answer::extended && reader.good() && most > 0;
  most_content_ = told ? static_cast<std::size_t>(most) : usual;
  co_return *most_content_;
}

Awaitable<Reply> SftpClient::ask(Call& call, Request request, std::string body) {
  Ticket ticket = send(request, body);
  Reply reply = co_await ticket.answer(call);
  co_return reply;
}

Awaitable<Reply> SftpClient::change(Call& call, Request request, std::string body) {
  Ticket ticket = send(request, body, true);
  Reply reply = co_await ticket.answer(call);
  co_return reply;
}

Awaitable<Reply> SftpClient::Ticket::answer(Call& call) {
  const auto client = client_;
  Session& session = client->channel_.session();
  for (;;) {
    const std::uint64_t seen = session.input();
    // What was read together is answered together: looking for more after each answer would cost system calls.
    if (!client->answers_.contains(id_)) client->pump(changes_);
    if (const auto found = client->answers_.find(id_); found != client->answers_.end()) {
      Reply reply = std::move(found->second);
      client->answers_.erase(found);
      client_.reset();
      co_return reply;
    }
    if (call.stop().stopped()) {
      if (client->given_up_.empty()) client->gave_up_ = Clock::now();
      client->given_up_.insert(id_);
      if (call.seen().empty()) call.saw(client->name_ + ": channel: the host had not answered");
      throw Error("cancelled", client->name_ + ": channel: stopped while the host had not answered")
          .on(client->name_)
          .maybe_applied(changes_);
    }
    co_await session.wait_for_input(seen, &call.stop());
  }
}

Awaitable<void> SftpClient::exchange_until(Call& call, std::function<bool()> enough) {
  const auto self = shared_from_this();
  Session& session = channel_.session();
  while (!enough() && !call.stop().stopped()) {
    const std::uint64_t seen = session.input();
    pump(false);
    if (!enough()) co_await session.wait_for_input(seen, &call.stop());
  }
}

void SftpClient::pump(bool changes) {
  const Session& session = channel_.session();
  if (!session.is_lost()) {
    flush();
    read_packets();
  }
  if (session.is_lost()) throw lost(session.why_lost(), changes);
  if (ended_ && !versioned_ && !greeting_.empty()) {
    throw Error("ssh.shell", name_ +
                                 ": channel: the login did not start sftp-server: check the user's login shell, its "
                                 "startup files, and ForceCommand" +
                                 what_it_wrote(greeting_, ""))
        .on(name_);
  }
  if (ended_) throw lost("the server ended its file transfer", changes);
}

Error SftpClient::lost(const std::string& why, bool changes) const {
  Error error = lost_error(name_, Stage::channel, why);
  if (!changes) return std::move(error).retryable();
  return Error(error.code(), error.message() + "; the request had been sent: it may have been executed")
      .on(name_)
      .maybe_applied();
}

void SftpClient::flush() {
  Session& session = channel_.session();
  while (!output_.empty() && session.may_write() && !session.is_lost()) {
    const long answer = session.write(channel_.raw(), std::string_view(output_.front()).substr(written_));
    if (answer == LIBSSH2_ERROR_EAGAIN || answer == 0) return;
    if (answer < 0) {
      ended_ = true;
      return;
    }
    written_ += static_cast<std::size_t>(answer);
    if (written_ < output_.front().size()) continue;
    output_.pop_front();
    written_ = 0;
  }
}

void SftpClient::read_packets() {
  Session& session = channel_.session();
  while (!ended_) {
    const std::span<char> room = input_.room();
    const long answer = session.note(libssh2_channel_read(channel_.raw(), room.data(), room.size()));
    if (answer <= 0) {
      ended_ = (answer != LIBSSH2_ERROR_EAGAIN && answer < 0) || libssh2_channel_eof(channel_.raw()) != 0;
      break;
    }
    input_.filled(skip_greeting(room.first(static_cast<std::size_t>(answer))));
    while (const auto packet = input_.next()) take_packet(*packet);
    ended_ = ended_ || input_.is_invalid();
  }
}

// sshd starts an external sftp-server with the login shell, which may print text first. A packet starts with a zero
// byte.
std::size_t SftpClient::skip_greeting(std::span<char> bytes) {
  if (greeted_) return bytes.size();
  const auto start = std::ranges::find(bytes, '\0');
  greeted_ = start != bytes.end();
  if (greeting_.size() < kMostJoined) greeting_.append(bytes.begin(), start);
  std::shift_left(bytes.begin(), bytes.end(), start - bytes.begin());
  return static_cast<std::size_t>(bytes.end() - start);
}

void SftpClient::take_packet(const SftpInput::Packet& packet) {
  const auto answer = static_cast<Answer>(packet.type);
  if (answer == Answer::version) {
    versioned_ = true;
    WireReader reader(packet.body);
    while (!reader.rest().empty() && reader.good()) {
      extensions_.insert(std::string(reader.string()));
      reader.string();
    }
    if (is_openssh()) next_handle_ = WireWriter().uint32(0).take();
    return;
  }
  given_up_.erase(packet.id);
  if (forgotten_.erase(packet.id) != 0) {
    // The call was stopped, so nobody knows this handle: close it on the server.
    if (answer == Answer::handle) {
      const Ticket closing = send(Request::close, packet.body);
    }
    return;
  }
  answers_[packet.id] = {answer, std::string(packet.body), packet.buffered};
}

void SftpClient::forget(std::uint32_t id) {
  input_.forget(id);
  if (answers_.erase(id) == 0) forgotten_.insert(id);
}

}  // namespace opshost::ssh
