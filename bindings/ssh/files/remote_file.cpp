#include "bindings/ssh/files/remote_file.hpp"

#include <utility>

#include "bindings/common/paths.hpp"
#include "host/runtime/declare/value_of.hpp"

namespace opshost::ssh {

namespace {

using namespace sftp;

const char* code_for(Status status) {
  switch (status) {
    case Status::no_such_file:
      return "ssh.not_found";
    case Status::permission_denied:
      return "ssh.permission";
    default:
      return "ssh.file";
  }
}

std::string reason(const SftpClient& client, const Reply& reply) {
  switch (reply.status()) {
    case Status::no_such_file:
      return "it does not exist";
    case Status::permission_denied:
      return client.user().value_or("the login") + " has no permission";
    case Status::failure:
      return "the server only says \"" + reply.message() + "\"";
    default:
      return "the server says \"" + reply.message() + "\"";
  }
}

void refuse_unless_file(const SftpClient& client, const std::string& path, const Attributes& attributes) {
  const FileType type = attributes.mode ? file_type(*attributes.mode) : FileType::file;
  if (type == FileType::file) return;
  throw Error("ssh.wrong_type", client.name() + ": " + describe(Value(path), 300) + " is " + words_for(type))
      .on(client.name());
}

}  // namespace

std::string open_body(const std::string& path, std::uint32_t flags, std::uint32_t mode) {
  WireWriter body;
  body.string(path).uint32(flags);
  Attributes attributes;
  if ((flags & kOpenCreate) != 0) attributes.mode = mode;
  attributes.write(body);
  return body.take();
}

RemoteHandle::~RemoteHandle() {
  if (!client_ || handle_.empty() || client_->is_lost()) return;
  const SftpClient::Ticket closing = client_->send(Request::close, path_body(handle_));
}

SftpClient::Ticket RemoteHandle::close() {
  return std::exchange(client_, nullptr)->send(Request::close, path_body(std::exchange(handle_, {})));
}

FileFailure record_of(const std::string& path, const Reply& reply) {
  return {.path = path, .status = static_cast<std::uint32_t>(reply.status()), .said = reply.message()};
}

Error file_error(const SftpClient& client, const std::string& doing, const std::string& path, const Reply& reply) {
  return Error(code_for(reply.status()),
               client.name() + ": cannot " + doing + " " + describe(Value(path), 300) + ": " + reason(client, reply))
      .on(client.name())
      .with(value_of(record_of(path, reply)));
}

void throw_unless_ok(const SftpClient& client, const std::string& doing, const std::string& path, const Reply& reply) {
  if (reply.answer == Answer::status && reply.status() != Status::ok) throw file_error(client, doing, path, reply);
}

Awaitable<void> throw_unless_written(Call& call, std::shared_ptr<SftpClient> client, std::string path,
                                     std::string place, Reply reply) {
  if (reply.answer != Answer::status || reply.status() == Status::ok) co_return;
  if (reply.status() == Status::failure && client->has("statvfs@openssh.com")) {
    std::string body = WireWriter().string("statvfs@openssh.com").string(place).take();
    const Reply answer = co_await client->ask(call, Request::extended, std::move(body));
    WireReader reader(answer.body);
    for (int skipped = 0; skipped < 4; ++skipped) reader.uint64();  // skip block sizes, total and free blocks
    const std::uint64_t available = reader.uint64();
    if (answer.answer == Answer::extended && reader.good() && available == 0) {
      throw Error("ssh.no_space", client->name() + ": cannot write " + describe(Value(path), 300) +
                                      ": the file system there is full: free some space")
          .on(client->name())
          .with(value_of(record_of(path, reply)));
    }
  }
  throw file_error(*client, "write", path, reply);
}

Awaitable<RemoteHandle> open_file(Call& call, std::shared_ptr<SftpClient> client, std::string path, std::uint32_t flags,
                                  std::uint32_t mode) {
  const Reply reply = co_await client->ask(call, Request::open, open_body(path, flags, mode));
  if (reply.answer != Answer::handle) throw file_error(*client, "open", path, reply);
  WireReader reader(reply.body);
  co_return RemoteHandle(client, std::string(reader.string()));
}

Awaitable<std::optional<Attributes>> attributes_of(Call& call, std::shared_ptr<SftpClient> client, std::string path,
                                                   bool follow) {
  const Reply reply = co_await client->ask(call, follow ? Request::stat : Request::lstat, path_body(path));
  if (reply.answer == Answer::status && reply.status() == Status::no_such_file) co_return std::nullopt;
  throw_unless_ok(*client, "look at", path, reply);
  WireReader reader(reply.body);
  co_return Attributes::read(reader);
}

Awaitable<std::optional<Attributes>> attributes_of_file(Call& call, std::shared_ptr<SftpClient> client,
                                                        std::string path) {
  const auto there = co_await attributes_of(call, client, path, true);
  if (there) refuse_unless_file(*client, path, *there);
  co_return there;
}

Awaitable<std::string> real_path(Call& call, std::shared_ptr<SftpClient> client, std::string path) {
  const Reply reply = co_await client->ask(call, Request::realpath, path_body(path));
  throw_unless_ok(*client, "follow", path, reply);
  WireReader reader(reply.body);
  reader.uint32();
  co_return std::string(reader.string());
}

Awaitable<std::optional<std::string>> link_target(Call& call, std::shared_ptr<SftpClient> client, std::string path) {
  const Reply reply = co_await client->ask(call, Request::readlink, path_body(path));
  if (reply.answer != Answer::name) co_return std::nullopt;
  WireReader reader(reply.body);
  reader.uint32();
  co_return std::string(reader.string());
}

Awaitable<std::string> written_path(Call& call, std::shared_ptr<SftpClient> client, std::string path, bool exists) {
  constexpr int kMostLinks = 40;  // as Linux
  if (exists) {
    auto real = co_await real_path(call, client, path);
    co_return real;
  }
  std::string end = path;
  for (int links = 0; links < kMostLinks; ++links) {
    const auto target = co_await link_target(call, client, end);
    if (!target) co_return end;
    end = target->starts_with('/') ? *target : end.substr(0, end.rfind('/') + 1) + *target;
  }
  throw Error("ssh.file", client->name() + ": cannot write " + describe(Value(path), 300) + ": its links form a loop")
      .on(client->name());
}

std::string temporary_prefix(const std::string& name) {
  constexpr std::size_t kLongestName = 200;  // of 255, with room for ours
  return "." + name.substr(0, kLongestName) + ".opshost-";
}

void check_path(const std::string& path) {
  if (path.empty() || path.contains('\0')) {
    throw Error("usage.argument", "path is " + describe(Value(path)) + ", which is not a valid path");
  }
  place::refuse_tilde(path, "a relative path starts at the login's home");
}

std::string words_for(FileType type) {
  if (type == FileType::directory) return "a directory";
  std::string name;
  opshost_enum_choices(&type, [&](FileType choice, const char* text) {
    if (choice == type) name = text;
  });
  return "not a regular file (" + name + ")";
}

}  // namespace opshost::ssh
