#include "bindings/ssh/files/file_commands.hpp"

#include <utility>

#include "bindings/ssh/exec/command.hpp"
#include "bindings/ssh/exec/command_line.hpp"
#include "bindings/ssh/files/remote_file.hpp"
#include "host/runtime/base/text/output_text.hpp"

namespace opshost::ssh {

namespace {

/// Opens the file with SFTP first, so that the usual errors apply: it does not exist, is a directory, or is not
/// readable.
Awaitable<void> check_readable(Call& call, std::shared_ptr<Connection> connection, std::string path,
                               AccessOptions access) {
  const auto client = co_await SftpClient::of(call, *connection, access);
  co_await attributes_of_file(call, client, path);
  const RemoteHandle handle = co_await open_file(call, client, path, sftp::kOpenRead, 0);
}

}  // namespace

Awaitable<std::string> checksum(Call& call, std::shared_ptr<Connection> connection, std::string path,
                                ChecksumOptions options) {
  check_path(path);
  co_await check_readable(call, connection, path, options);
  const std::string program = place::name_of(options.algorithm) + "sum";
  RunOptions how;
  how.as_user = options.as_user;
  how.as_user_password = options.as_user_password;
  how.accept = AnyExitCode::any;
  Command command{{program, "--", path == "-" ? "./-" : path}, {}};
  const CommandResult result = co_await run_quietly(call, connection, std::move(command), std::move(how));
  std::string digits = place::checksum_in(result.output);
  constexpr std::size_t kShortestChecksum = 32;  // MD5
  const bool is_checksum =
      digits.size() >= kShortestChecksum && digits.find_first_not_of("0123456789abcdef") == std::string::npos;
  if (result.exit_code != 0 || !is_checksum) {
    throw Error("ssh.checksum", connection->name() + ": " + program + " there gives none of " +
                                    describe(Value(path), 300) + what_it_wrote(result.output, result.errors))
        .on(connection->name());
  }
  co_return digits;
}

Awaitable<std::string> sha256_of_start(Call& call, std::shared_ptr<Connection> connection, std::string path,
                                       std::uint64_t size, AccessOptions access) {
  RunOptions how;
  how.as_user = access.as_user;
  how.as_user_password = access.as_user_password;
  how.accept = AnyExitCode::any;
  Command command{
      {"/bin/sh", "-c", R"({ head -c "$1" | sha256sum; } <"$2")", "opshost-checksum", std::to_string(size), path}, {}};
  const CommandResult result = co_await run_quietly(call, connection, std::move(command), std::move(how));
  co_return result.exit_code == 0 ? place::checksum_in(result.output) : std::string();
}

void check_temp_options(const TempOptions& options) {
  if (options.prefix.contains('/') || options.prefix.contains('\0')) {
    throw Error("usage.argument", "prefix is " + describe(Value(options.prefix)) +
                                      "; it must be the beginning of a file name, without a directory");
  }
  if (options.parent) check_path(*options.parent);
}

Awaitable<std::string> make_temp(Call& call, std::shared_ptr<Connection> connection, TempOptions options) {
  check_temp_options(options);
  const std::string parent = options.parent.value_or("/tmp");
  std::string path = (parent.ends_with('/') ? parent : parent + "/") + options.prefix + random_token();
  const auto client = co_await SftpClient::of(call, *connection, options);
  if (options.type == TempType::file) {
    const RemoteHandle handle =
        co_await open_file(call, client, path, sftp::kOpenWrite | sftp::kOpenCreate | sftp::kOpenExclusive, 0600);
    co_return path;
  }
  sftp::Attributes attributes;
  attributes.mode = 0700;
  WireWriter body;
  body.string(path);
  attributes.write(body);
  const sftp::Reply reply = co_await client->change(call, sftp::Request::mkdir, body.take());
  throw_unless_ok(*client, "make a temporary directory", path, reply);
  co_return path;
}

}  // namespace opshost::ssh
