// Connects to a Unix socket on the host.
#include <array>
#include <utility>

#include "bindings/net/failure.hpp"
#include "bindings/ssh/errors.hpp"
#include "bindings/ssh/exec/command_line.hpp"
#include "bindings/ssh/exec/login_noise.hpp"
#include "bindings/ssh/exec/sudo_dialog.hpp"
#include "bindings/ssh/host.hpp"
#include "bindings/ssh/transport/channel_stream.hpp"
#include "host/runtime/base/text/output_text.hpp"

namespace opshost::ssh {

namespace {

/// Escapes the characters that are special in a socat address.
std::string for_socat(const std::string& path) {
  std::string text;
  for (const char letter : path) {
    if (std::string_view(":,!\"'\\(){}[]").contains(letter)) text += '\\';
    text += letter;
  }
  return text;
}

// For Python 2.6 and newer.
constexpr const char* kPythonRelay = R"(import os, socket, sys, threading
server = socket.socket(socket.AF_UNIX)
server.connect(sys.argv[1])
def send():
    for data in iter(lambda: os.read(0, 65536), b""): server.sendall(data)
    server.shutdown(socket.SHUT_WR)
threading.Thread(target=send).start()
try:
    for data in iter(lambda: server.recv(65536), b""):
        while data: data = data[os.write(1, data):]
finally: os._exit(0))";

// Fallback if libssh2 (before 1.11) cannot open Unix sockets, or sshd does not allow it: a program on the host forwards
// the bytes. It prints "ready" when it can start.
std::string helper_script(const std::string& path, const std::vector<std::string>& carrier) {
  const std::string socket = shell_word(path);
  // Preferred to the carrier, because Docker before 18.09 has no dial-stdio. `cd` keeps the login's files from being
  // imported.
  std::string others =
      "for python in python3 python; do if command -v $python >/dev/null; then echo ready >&2; cd /; "
      "exec $python -SEc " +
      shell_word(kPythonRelay) + " " + socket + "; fi; done\n";
  // Preferred to nc, because some versions of nc do not support Unix sockets.
  if (!carrier.empty()) {
    others += "if command -v " + shell_word(carrier.front()) + " >/dev/null; then echo ready >&2; exec";
    for (const auto& word : carrier) others += " " + shell_word(word);
    others += "; fi\n";
  }
  return "if [ ! -e " + socket + " ]; then echo absent >&2; exit 1; fi\n" + "if [ ! -w " + socket +
         " ]; then echo permission >&2; exit 1; fi\n" +
         "if command -v socat >/dev/null; then echo ready >&2; exec socat STDIO " +
         shell_word("UNIX-CONNECT:" + for_socat(path)) + "; fi\n" + others +
         "if command -v nc >/dev/null; then echo ready >&2; exec nc -U " + socket + "; fi\necho helper >&2; exit 1\n";
}

net::Failure unix_failure(const std::string& via, const std::string& path, const std::vector<std::string>& carrier,
                          const std::string& said, const std::optional<std::string>& user) {
  const std::string where = path + " on " + via;
  if (said == "absent") return {net::Obstacle::absent, where + " does not exist"};
  if (said == "permission")
    return {
        net::Obstacle::permission,
        where + ": " +
            (user ? *user + " cannot write to it"
                  : "the login cannot write to it (--sudo, or ssh_as_user=root in the inventory, opens it as root)")};
  if (said == "helper") {
    return {net::Obstacle::other, where + " needs socat, python" +
                                      (carrier.empty() ? " or nc" : ", nc or " + carrier.front()) +
                                      " there, to relay the connection, and none is installed: install one"};
  }
  return {net::Obstacle::other, where + ": " + one_line(said.empty() ? "the helper ended" : said, 200)};
}

/// Reads stdout up to the mark, and no byte more: the socket's server may speak first.
Awaitable<void> skip_login_noise(Call& call, Channel& channel, std::string mark) {
  LoginNoise noise(std::move(mark));
  char byte = 0;
  const auto attempt = [&]() -> long {
    const auto answer = libssh2_channel_read(channel.raw(), &byte, 1);
    return answer == 0 && libssh2_channel_eof(channel.raw()) == 0 ? LIBSSH2_ERROR_EAGAIN : answer;
  };
  while (!noise.is_over()) {
    const long answer = co_await channel.session().repeat(attempt, &call.stop());
    if (answer <= 0) co_return;
    noise.skip({&byte, 1});
  }
}

/// Reads the first line of stderr after the mark, or after sudo's dialog. Without a mark: what the login printed.
Awaitable<std::string> first_word(Call& call, Channel& channel, std::string mark, std::optional<SudoDialog> sudo) {
  LoginNoise noise(std::move(mark));
  std::string said;
  while (!said.contains('\n')) {
    std::array<char, 512> buffer{};
    const auto attempt = [&]() -> long {
      const auto answer = libssh2_channel_read_stderr(channel.raw(), buffer.data(), buffer.size());
      if (answer == 0 && libssh2_channel_eof(channel.raw()) == 0) return LIBSSH2_ERROR_EAGAIN;
      return answer;
    };
    const long answer = co_await channel.session().repeat(attempt, &call.stop());
    if (answer <= 0 && sudo) throw sudo->ended();
    if (answer <= 0) co_return noise.text() + said;
    const std::string_view bytes(buffer.data(), static_cast<std::size_t>(answer));
    if (sudo) {
      said = sudo->take(bytes, channel).value_or("");
    } else {
      said.append(noise.skip(bytes));
    }
  }
  co_return said.substr(0, said.find('\n'));
}

/// Reads and drops stderr: unread data would hide the end of the stream.
Awaitable<void> ignore_errors(Call& call, Channel& channel) {
  const auto attempt = [&]() -> long {
    return libssh2_channel_handle_extended_data2(channel.raw(), LIBSSH2_CHANNEL_EXTENDED_DATA_IGNORE);
  };
  co_await channel.session().repeat(attempt, &call.stop());
}

Awaitable<std::unique_ptr<net::ByteStream>> open_with_helper(Call& call, std::shared_ptr<Connection> connection,
                                                             const std::string& path,
                                                             const std::vector<std::string>& carrier,
                                                             std::optional<std::string> user) {
  RunOptions options;
  options.as_user = std::move(user);
  // Has a token of its own, so that kill_script does not take it for a command that has lost its token.
  const CommandToken token;
  const Command helper{{"/bin/sh", "-c", helper_script(path, carrier)}, {}};
  check_command(helper, options);
  const std::string line = command_line(helper, options, token, user_switch(*connection));
  std::optional<SudoDialog> sudo;
  if (options.as_user) sudo.emplace(*connection, *options.as_user, Secret(), token);
  Channel channel = co_await connection->open_channel(call);
  std::string output_mark = token.output_mark();
  std::string errors_mark = token.errors_mark();
  std::string said = "the server runs no commands";
  std::optional<Error> lost;
  try {
    const long answer = co_await request_startup(channel, "exec", line, call.stop());
    if (answer == 0) said = co_await first_word(call, channel, std::move(errors_mark), std::move(sudo));
    if (said == "ready") co_await skip_login_noise(call, channel, std::move(output_mark));
    if (said == "ready") co_await ignore_errors(call, channel);
  } catch (const Error& error) {
    if (error.code() != "ssh.lost") throw;
    lost = lost_error(connection->name(), Stage::channel, error.message()).retryable();
  }
  if (lost) throw Error(*lost);
  if (said != "ready") throw unix_failure(connection->name(), path, carrier, said, options.as_user);
  co_return make_channel_stream(std::move(channel), connection);
}

}  // namespace

Awaitable<std::unique_ptr<net::ByteStream>> Host::open_unix(Call& call, const std::string& path,
                                                            const std::vector<std::string>& carrier) {
  const auto connection = open_connection();
  if constexpr (kHasUnixChannels) {
    try {
      Channel direct = co_await connection->open_unix_channel(call, path);
      co_return make_channel_stream(std::move(direct), connection);
    } catch (const Error& error) {
      if (error.code() != "ssh.channel") throw;
      // sshd does not say whether the socket is missing, not accessible, or forwarding is disabled. The helper does.
    }
  }
  // At most three attempts: as the login, through sudo, and through sudo with a terminal.
  while (true) {
    const TerminalRetry retry(*connection);
    std::optional<std::string> user = connection->sudo_sockets.contains(path) ? socket_user_ : std::nullopt;
    const bool may_try_sudo = socket_user_ && !user;
    try {
      auto stream = co_await open_with_helper(call, connection, path, carrier, std::move(user));
      co_return stream;
    } catch (const net::Failure& failure) {
      if (!may_try_sudo || failure.obstacle() != net::Obstacle::permission) throw;
      connection->sudo_sockets.insert(path);
    } catch (const Error& error) {
      if (!retry.may_help(error)) throw;
    }
  }
}

Awaitable<std::unique_ptr<net::ByteStream>> Host::open_unix_as(Call& call, const std::string& path,
                                                               const std::string& user) {
  // Static, because the coroutines receive it by reference.
  static const std::vector<std::string> kNoCarrier;
  const auto connection = open_connection();
  co_await connection->session(call);
  const std::string name = connection->name();
  const std::string login = name.substr(0, name.find(' '));  // without a jump host
  if (login.substr(0, login.rfind('@')) == user) co_return co_await open_unix(call, path, kNoCarrier);
  const std::optional<std::string> as_user = user;
  while (true) {
    const TerminalRetry retry(*connection);
    try {
      auto stream = co_await open_with_helper(call, connection, path, kNoCarrier, as_user);
      co_return stream;
    } catch (const Error& error) {
      if (!retry.may_help(error)) throw;
    }
  }
}

}  // namespace opshost::ssh
