#include "bindings/ssh/files/remote_file.hpp"

#include <utility>

#include "bindings/common/extended_attributes.hpp"
#include "bindings/ssh/exec/command_line.hpp"
#include "bindings/ssh/files/file_attributes.hpp"
#include "bindings/ssh/files/leftovers.hpp"
#include "host/runtime/base/os/fault_point.hpp"
#include "host/runtime/declare/value_of.hpp"
#include "host/runtime/log/log.hpp"

namespace opshost::ssh {

namespace {

using namespace sftp;

constexpr std::uint32_t kNewFileMode = 0644;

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

std::string reason(const SftpClient& client, const std::string& path, const Reply& reply) {
  switch (reply.status()) {
    case Status::no_such_file:
      if (path.starts_with("~")) return "\"~\" is not expanded; a relative path starts at the login's home";
      return "it does not exist";
    case Status::permission_denied:
      return client.user().value_or("the login") + " has no permission";
    case Status::failure:
      return "the server only says \"" + reply.message() + "\"";
    default:
      return "the server says \"" + reply.message() + "\"";
  }
}

FileFailure record_of(const std::string& path, const Reply& reply) {
  return {.path = path, .status = static_cast<std::uint32_t>(reply.status()), .said = reply.message()};
}

void refuse_unless_file(const SftpClient& client, const std::string& path, const Attributes& attributes) {
  const FileType type = attributes.mode ? file_type(*attributes.mode) : FileType::file;
  if (type == FileType::file) return;
  throw Error("ssh.wrong_type", client.name() + ": " + describe(Value(path), 300) + " is " + words_for(type))
      .on(client.name());
}

std::string open_body(const std::string& path, std::uint32_t flags, std::uint32_t mode) {
  WireWriter body;
  body.string(path).uint32(flags);
  Attributes attributes;
  if ((flags & kOpenCreate) != 0) attributes.mode = mode;
  attributes.write(body);
  return body.take();
}

/// The error if no temporary file can be created beside the target.
Error unwritable(const SftpClient& client, const std::string& path, const Reply& reply) {
  if (reply.status() == Status::no_such_file && !path.starts_with("~")) {
    return Error("ssh.not_found",
                 client.name() + ": cannot write " + describe(Value(path), 300) + ": its directory does not exist")
        .on(client.name())
        .with(value_of(record_of(path, reply)));
  }
  return file_error(client, "write", path, reply);
}

}  // namespace

RemoteHandle::~RemoteHandle() {
  if (!client_ || handle_.empty() || client_->is_lost()) return;
  const SftpClient::Ticket closing = client_->send(Request::close, path_body(handle_));
}

Awaitable<Reply> RemoteHandle::close(Call& call) {
  const auto client = std::exchange(client_, nullptr);
  std::string body = path_body(std::exchange(handle_, {}));
  Reply reply = co_await client->ask(call, Request::close, std::move(body));
  co_return reply;
}

Error file_error(const SftpClient& client, const std::string& doing, const std::string& path, const Reply& reply) {
  return Error(code_for(reply.status()), client.name() + ": cannot " + doing + " " + describe(Value(path), 300) + ": " +
                                             reason(client, path, reply))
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
                                      ": the file system there is full: make room")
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

Awaitable<std::unique_ptr<Replacement>> Replacement::begin(Call& call, std::shared_ptr<Connection> connection,
                                                           std::shared_ptr<SftpClient> client, std::string path,
                                                           Wanted wanted) {
  const auto there = co_await attributes_of_file(call, client, path);
  std::unique_ptr<Replacement> replacement(new Replacement());  // NOLINT(cppcoreguidelines-owning-memory): private
  replacement->client_ = client;
  replacement->connection_ = std::move(connection);
  replacement->wanted_ = wanted;
  replacement->old_ = there;
  replacement->target_ = co_await written_path(call, client, path, there.has_value());
  const std::string& key = call.change_key();
  const std::string temporary = temporary_beside(replacement->target_, key.empty() ? random_token() : key);
  const std::uint32_t usual = there && there->mode ? *there->mode & place::kPermissions : kNewFileMode;
  replacement->mode_ = wanted.mode.value_or(wanted.default_mode.value_or(usual));
  // If the call is stopped before the answer, the destructor still has to delete the file.
  replacement->temporary_ = temporary;
  // Nobody else may read the file before it has its final mode.
  std::string body = open_body(temporary, kOpenWrite | kOpenCreate | kOpenExclusive, 0600U);
  const Reply reply = co_await client->ask(call, Request::open, std::move(body));
  if (reply.answer != Answer::handle) {
    replacement->temporary_.clear();
    throw unwritable(*client, path, reply);
  }
  replacement->handle_ = RemoteHandle(client, std::string(WireReader(reply.body).string()));
  co_await replacement->set_owner(call);
  co_return replacement;
}

Awaitable<void> Replacement::set_owner(Call& call) {
  place::Owner& owner = wanted_.owner;
  const bool names_group = owner.gid.has_value();
  if (old_ && !owner.uid) owner.uid = old_->uid;
  if (old_ && !owner.gid) owner.gid = old_->gid;
  if (!owner.uid && !owner.gid) co_return;
  const Attributes now = co_await attributes(call);
  // SFTP sets both at once.
  Attributes given;
  given.uid = owner.uid ? owner.uid : now.uid;
  given.gid = owner.gid ? owner.gid : now.gid;
  if (given.uid == now.uid && given.gid == now.gid) co_return;
  try {
    co_await set(call, "give its owner to", given);
  } catch (const Error& error) {
    if (error.code() != "ssh.permission" || given.uid != now.uid || names_group) throw;
    const std::string group = "its group " + std::to_string(given.gid.value_or(0));
    const std::string file = client_->name() + ": " + describe(Value(target_), 300);
    if (place::group_matters(mode_)) {
      throw Error(error.code(), file + " is unchanged, because it would lose " + group + ", of which " +
                                    client_->user().value_or("the login") +
                                    " is no member: write it with as_user = \"root\", or name another `group`")
          .on(client_->name())
          .with(error.detail());
    }
    log(Level::warn, file + " loses " + group + ", which has the same permissions as all others");
    owner.gid.reset();
  }
}

Awaitable<void> Replacement::check_result(Call& call) {
  const bool checks_mode = wanted_.mode || (old_ && !wanted_.default_mode);
  if (!checks_mode && !wanted_.owner.uid && !wanted_.owner.gid) co_return;
  const Attributes now = co_await attributes(call);
  const auto differs = [](std::optional<std::uint32_t> seen, std::optional<std::uint32_t> wanted) {
    return seen && wanted && seen != wanted;
  };
  std::string wrong;
  if (checks_mode && now.mode && (*now.mode & place::kPermissions) != mode_) {
    wrong = "mode " + mode_text(*now.mode) + " instead of " + mode_text(mode_);
  } else if (differs(now.uid, wanted_.owner.uid) || differs(now.gid, wanted_.owner.gid)) {
    wrong = "owner " + std::to_string(now.uid.value_or(0)) + ":" + std::to_string(now.gid.value_or(0));
  }
  if (wrong.empty()) co_return;
  throw Error("ssh.attributes", client_->name() + ": " + describe(Value(target_), 300) +
                                    " is unchanged, because it would get " + wrong +
                                    ": use a mode and an owner that this user can set on its file system")
      .on(client_->name());
}

Awaitable<bool> Replacement::is_mount_point(Call& call) {
  ReadFileOptions how;
  static_cast<AccessOptions&>(how) = wanted_.access;
  std::string table = "/proc/self/mountinfo";
  std::string entry = " ";
  for (const char letter : target_) entry += letter == ' ' ? "\\040" : std::string(1, letter);
  try {
    const std::string mounts = co_await read_file(call, connection_, std::move(table), std::move(how));
    co_return mounts.find(entry + " r") != std::string::npos;  // "rw" or "ro" follows the mount point
  } catch (const Error&) {                                     // the caller has an error to report anyway
    co_return false;
  }
}

Awaitable<Attributes> Replacement::attributes(Call& call) {
  std::string body = path_body(handle());
  const Reply reply = co_await client_->ask(call, Request::fstat, std::move(body));
  throw_unless_ok(*client_, "look at", temporary_, reply);
  WireReader reader(reply.body);
  co_return Attributes::read(reader);
}

Awaitable<void> Replacement::set(Call& call, std::string doing, Attributes attributes) {
  WireWriter body;
  body.string(handle());
  attributes.write(body);
  const Reply reply = co_await client_->ask(call, Request::fsetstat, body.take());
  throw_unless_ok(*client_, doing, target_, reply);
}

Replacement::~Replacement() {
  if (!client_ || temporary_.empty() || client_->is_lost()) return;
  const SftpClient::Ticket removing = client_->send(Request::remove, path_body(temporary_));
}

Awaitable<void> Replacement::complete(Call& call) {
  // Last, because changing the owner and each write clear capabilities and the setuid and setgid bits.
  if (old_) co_await copy_attributes(call, connection_, wanted_.access, target_, temporary_);
  Attributes attributes;
  attributes.mode = mode_;
  co_await set(call, "give its mode to", attributes);
  co_await check_result(call);
  if (client_->has("fsync@openssh.com")) {
    std::string body = WireWriter().string("fsync@openssh.com").string(handle()).take();
    Reply reply = co_await client_->ask(call, Request::extended, std::move(body));
    co_await throw_unless_written(call, client_, target_, temporary_, std::move(reply));
  }
  Reply closed = co_await handle_.close(call);
  co_await throw_unless_written(call, client_, target_, temporary_, std::move(closed));
}

Awaitable<void> Replacement::put_in_place(Call& call) {
  fault_point("ssh.file_complete", [this] { return target_; });
  if (client_->has("posix-rename@openssh.com")) {
    std::string body = WireWriter().string("posix-rename@openssh.com").string(temporary_).string(target_).take();
    const Reply reply = co_await client_->change(call, Request::extended, std::move(body));
    if (reply.status() == Status::failure) {
      const bool is_mounted = co_await is_mount_point(call);
      if (is_mounted) {
        throw Error("ssh.file",
                    client_->name() + ": cannot replace " + describe(Value(target_), 300) +
                        ": it is a mount point; change the file that is mounted there, or write into it with tee")
            .on(client_->name())
            .with(value_of(record_of(target_, reply)));
      }
    }
    throw_unless_ok(*client_, "replace", target_, reply);
  } else {
    // SFTP version 3 has no rename that replaces a file, so for a moment the file does not exist.
    const Reply removed = co_await client_->change(call, Request::remove, path_body(target_));
    if (removed.status() != Status::no_such_file) throw_unless_ok(*client_, "replace", target_, removed);
    std::string body = WireWriter().string(temporary_).string(target_).take();
    const Reply reply = co_await client_->change(call, Request::rename, std::move(body));
    throw_unless_ok(*client_, "replace", target_, reply);
  }
  temporary_.clear();
}

void check_path(const std::string& path) {
  if (path.empty() || path.find('\0') != std::string::npos) {
    throw Error("usage.argument", "path is " + describe(Value(path)) + ", which is no path");
  }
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
