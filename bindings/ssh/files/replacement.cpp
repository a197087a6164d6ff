#include "bindings/ssh/files/replacement.hpp"

#include <utility>

#include "bindings/common/extended_attributes.hpp"
#include "bindings/ssh/exec/command_line.hpp"
#include "bindings/ssh/files/copied_file.hpp"
#include "bindings/ssh/files/file_attributes.hpp"
#include "bindings/ssh/files/leftovers.hpp"
#include "host/runtime/base/os/fault_point.hpp"
#include "host/runtime/declare/value_of.hpp"

namespace opshost::ssh {

namespace {

using namespace sftp;

/// The error if no temporary file can be created beside the target.
Error unwritable(const SftpClient& client, const std::string& path, const Reply& reply) {
  if (reply.status() == Status::no_such_file) {
    return Error("ssh.not_found",
                 client.name() + ": cannot write " + describe(Value(path), 300) + ": its directory does not exist")
        .on(client.name())
        .with(value_of(record_of(path, reply)));
  }
  return file_error(client, "write", path, reply);
}

}  // namespace

Awaitable<std::unique_ptr<Replacement>> Replacement::begin(Call& call, std::shared_ptr<Connection> connection,
                                                           std::shared_ptr<SftpClient> client, std::string path,
                                                           Wanted wanted) {
  std::unique_ptr<Replacement> replacement(new Replacement());  // NOLINT(cppcoreguidelines-owning-memory): private
  replacement->client_ = client;
  replacement->connection_ = std::move(connection);
  replacement->wanted_ = wanted;
  co_await replacement->find_target(call, path);
  const auto there = replacement->old_;
  const std::string& key = call.change_key();
  const std::string temporary = temporary_beside(replacement->target_, key.empty() ? random_token() : key);
  const std::uint32_t usual = there && there->mode ? *there->mode & place::kPermissions : wanted.new_file_mode;
  if (wanted.mode || !wanted.original_mode) {
    replacement->mode_ = wanted.mode.value_or(usual);
  } else {
    const std::string file = client->name() + ": " + describe(Value(path), 300);
    replacement->mode_ =
        there && there->mode ? mode_over_existing(*wanted.original_mode, usual, file) : *wanted.original_mode;
  }
  // If the call is stopped before the answer, the destructor still has to delete the file.
  replacement->temporary_ = temporary;
  co_await replacement->create(call, path);
  co_return replacement;
}

Awaitable<void> Replacement::find_target(Call& call, std::string path) {
  if (!connection_->runs_no_commands) attributes_channel_ = connection_->open_early_channel();
  SftpClient::Ticket real = client_->send(Request::realpath, path_body(path));
  SftpClient::Ticket link = client_->send(Request::readlink, path_body(path));
  old_ = co_await attributes_of_file(call, client_, path);
  SftpClient::Ticket& needed = old_ ? real : link;
  const Reply reply = co_await needed.answer(call);
  if (old_ && reply.answer == Answer::name) {
    WireReader reader(reply.body);
    reader.uint32();
    target_ = reader.string();
  } else if (!old_ && reply.answer != Answer::name) {
    target_ = path;
  } else {
    target_ = co_await written_path(call, client_, path, old_.has_value());
  }
  if (!old_) attributes_channel_.reset();
}

Awaitable<void> Replacement::create(Call& call, std::string path) {
  const std::string guess = client_->next_handle();
  // Nobody else may read the file before it has its final mode.
  SftpClient::Ticket opening =
      client_->send(Request::open, open_body(temporary_, kOpenWrite | kOpenCreate | kOpenExclusive, 0600U));
  SftpClient::Ticket fstat;
  SftpClient::Ticket writing;
  const bool writes = !guess.empty() && !wanted_.start.empty();
  if (!guess.empty()) fstat = client_->send(Request::fstat, path_body(guess));
  if (writes)
    writing = client_->send(Request::write, WireWriter().string(guess).uint64(0).string(wanted_.start).bytes());
  const Reply reply = co_await opening.answer(call);
  if (reply.answer != Answer::handle) {
    temporary_.clear();
    throw unwritable(*client_, path, reply);
  }
  handle_ = RemoteHandle(client_, std::string(WireReader(reply.body).string()));
  if (guess.empty() || handle() != guess) {
    fstat = client_->send(Request::fstat, path_body(handle()));
  } else if (writes) {
    Reply written = co_await writing.answer(call);
    co_await throw_unless_written(call, client_, path, temporary_, std::move(written));
    written_ = wanted_.start.size();
  }
  co_await set_owner(call, fstat);
}

Awaitable<void> Replacement::set_owner(Call& call, SftpClient::Ticket& fstat) {
  place::Owner& owner = wanted_.owner;
  const bool names_group = owner.gid.has_value();
  if (old_ && !owner.uid) owner.uid = old_->uid;
  if (old_ && !owner.gid) owner.gid = old_->gid;
  if (!owner.uid && !owner.gid) co_return;
  const Attributes now = co_await attributes(call, fstat);
  // SFTP sets both at once.
  Attributes given;
  given.uid = owner.uid ? owner.uid : now.uid;
  given.gid = owner.gid ? owner.gid : now.gid;
  if (given.uid == now.uid && given.gid == now.gid) co_return;
  try {
    SftpClient::Ticket setting = set(given);
    const Reply reply = co_await setting.answer(call);
    throw_unless_ok(*client_, "give its owner to", target_, reply);
  } catch (const Error& error) {
    if (error.code() != "ssh.permission" || given.uid != now.uid || names_group) throw;
    const std::string group = "its group " + std::to_string(given.gid.value_or(0));
    const std::string file = client_->name() + ": " + describe(Value(target_), 300);
    if (place::group_matters(mode_)) {
      throw Error(error.code(), file + " is unchanged, because it would lose " + group + ", of which " +
                                    client_->user().value_or("the login") +
                                    " is not a member: write it with as_user = \"root\", or name another `group`")
          .on(client_->name())
          .with(error.detail());
    }
    owner.gid.reset();
  }
}

Awaitable<void> Replacement::check_result(Call& call, SftpClient::Ticket& fstat) {
  const bool checks_mode = wanted_.mode || (old_ && !wanted_.original_mode);
  if (!checks_mode && !wanted_.owner.uid && !wanted_.owner.gid) co_return;
  const Attributes now = co_await attributes(call, fstat);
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
    co_return mounts.contains(entry + " r");  // "rw" or "ro" follows the mount point
  } catch (const Error&) {                    // the caller has an error to report anyway
    co_return false;
  }
}

Awaitable<Attributes> Replacement::attributes(Call& call, SftpClient::Ticket& fstat) {
  const Reply reply = co_await fstat.answer(call);
  throw_unless_ok(*client_, "look at", temporary_, reply);
  WireReader reader(reply.body);
  co_return Attributes::read(reader);
}

SftpClient::Ticket Replacement::set(const Attributes& attributes) {
  WireWriter body;
  body.string(handle());
  attributes.write(body);
  return client_->send(Request::fsetstat, body.bytes());
}

Replacement::~Replacement() {
  if (!client_ || temporary_.empty() || client_->is_lost()) return;
  const SftpClient::Ticket removing = client_->send(Request::remove, path_body(temporary_));
}

Awaitable<void> Replacement::complete(Call& call) {
  // Last, because changing the owner and each write clear capabilities and the setuid and setgid bits.
  if (old_) {
    AttributeCopy copy{.access = wanted_.access,
                       .target = target_,
                       .replacement = temporary_,
                       .channel = std::move(attributes_channel_)};
    co_await copy_attributes(call, connection_, std::move(copy));
  }
  Attributes attributes;
  attributes.mode = mode_;
  // A server handles the requests for one file in order, so these share a round trip.
  const bool syncs = client_->has("fsync@openssh.com");
  SftpClient::Ticket setting = set(attributes);
  SftpClient::Ticket fstat = client_->send(Request::fstat, path_body(handle()));
  SftpClient::Ticket syncing;
  if (syncs)
    syncing = client_->send(Request::extended, WireWriter().string("fsync@openssh.com").string(handle()).bytes());
  SftpClient::Ticket closing = handle_.close();
  const Reply mode_set = co_await setting.answer(call);
  throw_unless_ok(*client_, "give its mode to", target_, mode_set);
  co_await check_result(call, fstat);
  if (syncs) {
    Reply reply = co_await syncing.answer(call);
    co_await throw_unless_written(call, client_, target_, temporary_, std::move(reply));
  }
  Reply closed = co_await closing.answer(call);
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

}  // namespace opshost::ssh
