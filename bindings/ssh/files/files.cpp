#include "bindings/ssh/files/files.hpp"

#include <algorithm>
#include <deque>
#include <utility>

#include "bindings/common/accounts.hpp"
#include "bindings/ssh/files/owner_names.hpp"
#include "bindings/ssh/files/remote_file.hpp"
#include "bindings/ssh/files/remote_stream.hpp"
#include "bindings/ssh/files/replacement.hpp"

namespace opshost::ssh {

namespace {

using namespace sftp;

std::string last_part(const std::string& path) {
  const std::size_t end = path.find_last_not_of('/');
  if (end == std::string::npos) return "/";
  const std::size_t slash = path.rfind('/', end);
  const std::size_t begin = slash == std::string::npos ? 0 : slash + 1;
  return path.substr(begin, end + 1 - begin);
}

FileInfo info_of(std::string path, const Attributes& attributes) {
  FileInfo info;
  info.name = last_part(path);
  info.path = std::move(path);
  info.type = file_type(attributes.mode.value_or(0));
  info.size = attributes.size.value_or(0);
  info.mode = mode_text(attributes.mode.value_or(0));
  info.uid = attributes.uid.value_or(0);
  info.gid = attributes.gid.value_or(0);
  info.modified = attributes.modified.value_or(0);
  return info;
}

Error too_large(const SftpClient& client, const std::string& path, const std::string& what) {
  return Error("ssh.too_large", client.name() + ": " + describe(Value(path), 300) + " " + what).on(client.name());
}

Error missing(const SftpClient& client, const std::string& path) {
  return Error("ssh.not_found", client.name() + ": " + describe(Value(path), 300) + " does not exist")
      .on(client.name());
}

Awaitable<std::string> read_all(Call& call, std::shared_ptr<SftpClient> client, std::string path, std::uint64_t limit) {
  const auto there = co_await attributes_of_file(call, client, path);
  // The size is no reason to refuse: files in /sys claim more than they have.
  const std::uint64_t expected = std::min(there ? there->size.value_or(0) : 0, limit);
  const std::string guess = there ? client->next_handle() : "";
  SftpClient::Ticket opening = client->send(Request::open, open_body(path, kOpenRead, 0));
  RemoteReader reader(client, guess, path, expected, kPiece);
  if (!guess.empty()) reader.ask_ahead();
  const Reply opened = co_await opening.answer(call);
  if (opened.answer != Answer::handle) throw file_error(*client, "open", path, opened);
  const RemoteHandle handle(client, std::string(WireReader(opened.body).string()));
  if (handle.text() != guess) reader = RemoteReader(client, handle.text(), path, expected, kPiece);
  std::string content;
  while (content.size() <= limit) {
    const Piece piece = co_await reader.next(call);
    if (piece.size == 0) co_return content;
    content.append(piece.view());
  }
  throw too_large(*client, path, "has more than " + format_size(Size{limit}) + " (max_size)");
}

constexpr std::uint64_t kMostAccounts = 64U << 20U;

Awaitable<place::Owner> find_owner(Call& call, std::shared_ptr<SftpClient> client, std::optional<std::string> owner,
                                   std::optional<std::string> group) {
  place::Accounts accounts{
      .read = [client](Call& reading,
                       std::string path) { return read_all(reading, client, std::move(path), kMostAccounts); },
      .place = client->name(),
      .target = client->name(),
      .unknown_code = "ssh.user_unknown"};
  co_return co_await place::find_owner(call, std::move(owner), std::move(group), std::move(accounts));
}

Awaitable<void> make_one_directory(Call& call, std::shared_ptr<SftpClient> client, std::string path,
                                   std::optional<std::uint32_t> mode) {
  Attributes attributes;
  attributes.mode = mode.value_or(0755);
  WireWriter body;
  body.string(path);
  attributes.write(body);
  const Reply reply = co_await client->change(call, Request::mkdir, body.take());
  if (reply.status() != Status::ok) {
    const auto there = co_await attributes_of(call, client, path, true);
    if (!there) throw file_error(*client, "make the directory", path, reply);
    if (file_type(there->mode.value_or(0)) != FileType::directory) {
      throw Error("ssh.wrong_type",
                  client->name() + ": " + describe(Value(path), 300) + " exists and is not a directory")
          .on(client->name());
    }
  }
  if (!mode) co_return;
  // Needed for a new directory too, because the server applies its umask.
  WireWriter setting;
  setting.string(path);
  attributes.write(setting);
  const Reply set = co_await client->change(call, Request::setstat, setting.take());
  throw_unless_ok(*client, "set the mode of", path, set);
}

Awaitable<void> make_parents(Call& call, std::shared_ptr<SftpClient> client, std::string path) {
  std::string parent = path_body(path.substr(0, path.rfind('/') + 1) + ".");
  const Reply found = co_await client->ask(call, Request::stat, std::move(parent));
  WireReader reader(found.body);
  if (found.answer == Answer::attrs && file_type(Attributes::read(reader).mode.value_or(0)) == FileType::directory)
    co_return;
  for (std::size_t slash = path.find('/', 1); slash != std::string::npos; slash = path.find('/', slash + 1)) {
    std::string above = path.substr(0, slash);
    co_await make_one_directory(call, client, std::move(above), std::nullopt);
  }
}

Awaitable<void> set_owner(Call& call, std::shared_ptr<SftpClient> client, std::string path, place::Owner owner) {
  if (!owner.uid && !owner.gid) co_return;
  const auto before = co_await attributes_of(call, client, path, true);
  // SFTP sets both at once.
  Attributes wanted;
  wanted.uid = owner.uid ? owner.uid : before ? before->uid : std::nullopt;
  wanted.gid = owner.gid ? owner.gid : before ? before->gid : std::nullopt;
  WireWriter body;
  body.string(path);
  wanted.write(body);
  const Reply reply = co_await client->change(call, Request::setstat, body.take());
  throw_unless_ok(*client, "set the owner of", path, reply);
}

Awaitable<std::vector<FileInfo>> entries_of(Call& call, std::shared_ptr<SftpClient> client, std::string path,
                                            std::size_t limit) {
  const Reply opened = co_await client->ask(call, Request::opendir, path_body(path));
  if (opened.answer != Answer::handle) {
    const auto there = co_await attributes_of(call, client, path, true);
    if (there && file_type(there->mode.value_or(0)) != FileType::directory) {
      throw Error("ssh.wrong_type", client->name() + ": " + describe(Value(path), 300) + " is not a directory")
          .on(client->name());
    }
    throw file_error(*client, "list", path, opened);
  }
  WireReader handle_reader(opened.body);
  const RemoteHandle handle(client, std::string(handle_reader.string()));
  const std::string before = path.ends_with('/') ? path : path + "/";
  std::vector<FileInfo> entries;
  for (;;) {
    const Reply reply = co_await client->ask(call, Request::readdir, path_body(handle.text()));
    if (reply.answer == Answer::status && reply.status() == Status::eof) co_return entries;
    throw_unless_ok(*client, "list", path, reply);
    WireReader reader(reply.body);
    for (std::uint32_t left = reader.uint32(); left > 0 && reader.good(); --left) {
      const std::string name(reader.string());
      reader.string();  // the line in "ls -l" format, for people
      const Attributes attributes = Attributes::read(reader);
      if (name == "." || name == "..") continue;
      if (entries.size() >= limit) throw too_large(*client, path, "has more entries than max_entries");
      entries.push_back(info_of(before + name, attributes));
    }
  }
}

/// Limit where max_entries does not apply: entries that are deleted, or not listed.
constexpr std::size_t kMostEntries = 1'000'000;

Awaitable<bool> has_entries(Call& call, std::shared_ptr<SftpClient> client, std::string path) {
  try {
    const auto entries = co_await entries_of(call, client, path, 1);
    co_return !entries.empty();
  } catch (const Error& error) {
    if (error.code() != "ssh.too_large") throw;
  }
  co_return true;
}

/// The entries of a directory below the listed one; none if it was deleted meanwhile.
Awaitable<std::vector<FileInfo>> entries_below(Call& call, std::shared_ptr<SftpClient> client, std::string path) {
  try {
    auto entries = co_await entries_of(call, client, path, kMostEntries);
    co_return entries;
  } catch (const Error& error) {
    if (error.code() != "ssh.not_found") throw;
  }
  co_return std::vector<FileInfo>();
}

/// What `options` selects of these entries, and of everything below them.
Awaitable<std::vector<FileInfo>> select(Call& call, std::shared_ptr<SftpClient> client, std::string path,
                                        std::vector<FileInfo> entries, ListOptions options) {
  std::vector<FileInfo> found;
  std::deque<std::pair<std::string, std::string>> folders;  ///< path, and name relative to the listed directory
  std::string below;
  for (;;) {
    for (FileInfo& entry : entries) {
      const bool is_wanted = place::is_listed(options, entry.name);
      entry.name = below + entry.name;
      if (options.recursive && entry.type == FileType::directory) folders.emplace_back(entry.path, entry.name + "/");
      if (is_wanted) found.push_back(std::move(entry));
    }
    if (found.size() > options.max_entries) throw too_large(*client, path, "has more entries than max_entries");
    if (folders.empty()) co_return found;
    std::string folder = std::move(folders.front().first);
    below = std::move(folders.front().second);
    folders.pop_front();
    entries = co_await entries_below(call, client, std::move(folder));
  }
}

Awaitable<void> delete_tree(Call& call, std::shared_ptr<SftpClient> client, std::string path) {
  const auto entries = co_await entries_of(call, client, path, kMostEntries);
  for (const FileInfo& entry : entries) {
    if (entry.type == FileType::directory) {
      co_await delete_tree(call, client, entry.path);
      continue;
    }
    const Reply reply = co_await client->change(call, Request::remove, path_body(entry.path));
    if (reply.status() != Status::no_such_file) throw_unless_ok(*client, "delete", entry.path, reply);
  }
  const Reply reply = co_await client->change(call, Request::rmdir, path_body(path));
  if (reply.status() != Status::no_such_file) throw_unless_ok(*client, "delete", path, reply);
}

}  // namespace

Awaitable<std::string> read_file(Call& call, std::shared_ptr<Connection> connection, std::string path,
                                 ReadFileOptions options) {
  check_path(path);
  const auto client = co_await SftpClient::of(call, *connection, options);
  auto content = co_await read_all(call, client, path, options.max_size.bytes);
  co_return content;
}

Awaitable<void> write_file(Call& call, std::shared_ptr<Connection> connection, std::string path, std::string content,
                           WriteFileOptions options) {
  check_path(path);
  const auto mode = options.mode ? std::optional(parse_mode(*options.mode)) : std::nullopt;
  const auto client = co_await SftpClient::of(call, *connection, options);
  const auto owner = co_await find_owner(call, client, options.owner, options.group);
  if (options.parents) co_await make_parents(call, client, path);
  const Replacement::Wanted wanted{.access = options,
                                   .mode = mode,
                                   .new_file_mode = options.new_file_mode,
                                   .owner = owner,
                                   .start = std::string_view(content).substr(0, kPiece)};
  const auto replacement = co_await Replacement::begin(call, connection, client, path, wanted);
  RemoteWriter writer(client, path, replacement->temporary());
  const WriteTarget target{replacement->handle(), kPiece};
  std::size_t at = replacement->written();
  const auto copy = [&content, &at](std::span<char> room) {
    const std::size_t size = content.copy(room.data(), room.size(), at);
    at += size;
    return size;
  };
  while (at < content.size() || !writer.is_done()) {
    if (at < content.size() && !writer.is_full()) {
      writer.send(WriteRequests(target, at, kPiece, copy));
    } else {
      co_await writer.answer(call);
    }
  }
  co_await replacement->complete(call);
  co_await replacement->put_in_place(call);
}

Awaitable<void> append_file(Call& call, std::shared_ptr<Connection> connection, std::string path, std::string content,
                            AppendOptions options, std::uint32_t new_file_mode) {
  check_path(path);
  const std::uint32_t mode = options.mode ? parse_mode(*options.mode) : new_file_mode;
  const auto client = co_await SftpClient::of(call, *connection, options);
  if (options.parents) co_await make_parents(call, client, path);
  const auto before = co_await attributes_of_file(call, client, path);
  RemoteHandle handle = co_await open_file(call, client, path, kOpenWrite | kOpenAppend | kOpenCreate, mode);
  if (!before) {
    // The server has applied its umask.
    Attributes attributes;
    attributes.mode = mode;
    WireWriter setting;
    setting.string(handle.text());
    attributes.write(setting);
    const Reply set = co_await client->ask(call, Request::fsetstat, setting.take());
    if (options.mode) throw_unless_ok(*client, "set the mode of", path, set);
  }
  // Servers that ignore kOpenAppend write at the offset.
  const std::uint64_t end = before ? before->size.value_or(0) : 0;
  try {
    // One piece at a time: after a failed one, no later one may be appended.
    for (std::size_t at = 0; at < content.size(); at += kPiece) {
      WireWriter body;
      body.string(handle.text()).uint64(end + at).string(std::string_view(content).substr(at, kPiece));
      Reply reply = co_await client->change(call, Request::write, body.take());
      co_await throw_unless_written(call, client, path, path, std::move(reply));
    }
    SftpClient::Ticket closing = handle.close();
    Reply closed = co_await closing.answer(call);
    co_await throw_unless_written(call, client, path, path, std::move(closed));
  } catch (const Error& error) {
    throw Error(error).maybe_applied();
  }
}

Awaitable<void> rename_path(Call& call, std::shared_ptr<Connection> connection, std::string path, std::string new_path,
                            RenameOptions options) {
  check_path(path);
  check_path(new_path);
  const auto client = co_await SftpClient::of(call, *connection, options);
  const auto refusal = [&](const char* code, const std::string& why) {
    return Error(code, client->name() + ": cannot rename " + describe(Value(path), 300) + " to " +
                           describe(Value(new_path), 300) + ": " + why)
        .on(client->name());
  };
  const auto source = co_await attributes_of(call, client, path, false);
  if (!source) throw missing(*client, path);
  const auto target = co_await attributes_of(call, client, new_path, false);
  if (target && file_type(target->mode.value_or(0)) == FileType::directory)
    throw refusal("ssh.exists", "that is a directory; give the whole new path, including the name");
  if (target && !options.replace) throw refusal("ssh.exists", "that exists; set replace = true to replace it");
  const bool is_posix = options.replace && client->has("posix-rename@openssh.com");
  if (target && !is_posix) throw refusal("ssh.exists", "this SFTP server cannot replace a file; delete that one first");
  WireWriter body;
  if (is_posix) body.string("posix-rename@openssh.com");
  body.string(path).string(new_path);
  const Request request = is_posix ? Request::extended : Request::rename;
  const Reply reply = co_await client->change(call, request, body.take());
  if (reply.status() == Status::no_such_file) throw refusal("ssh.not_found", "the new path's directory does not exist");
  if (reply.status() == Status::failure) {
    throw refusal("ssh.file", "the server only says " + describe(Value(reply.message()), 300) +
                                  "; both paths have to be on the same file system");
  }
  throw_unless_ok(*client, "rename", path, reply);
}

Awaitable<FileInfo> stat_path(Call& call, std::shared_ptr<Connection> connection, std::string path,
                              StatOptions options) {
  check_path(path);
  const auto client = co_await SftpClient::of(call, *connection, options);
  OwnerNames names(client);
  const auto attributes = co_await attributes_of(call, client, path, options.follow);
  if (!attributes) throw missing(*client, path);
  FileInfo info = info_of(path, *attributes);
  if (info.type == FileType::link) info.target = co_await link_target(call, client, path);
  FileInfo named = co_await names.added_to(call, std::move(info));
  co_return named;
}

Awaitable<std::optional<FileInfo>> find_path(Call& call, std::shared_ptr<Connection> connection, std::string path,
                                             AccessOptions options) {
  check_path(path);
  const auto client = co_await SftpClient::of(call, *connection, options);
  OwnerNames names(client);
  const auto attributes = co_await attributes_of(call, client, path, true);
  if (!attributes) co_return std::nullopt;
  FileInfo info = info_of(path, *attributes);
  FileInfo named = co_await names.added_to(call, std::move(info));
  co_return named;
}

Awaitable<std::vector<FileInfo>> list_directory(Call& call, std::shared_ptr<Connection> connection, std::string path,
                                                ListOptions options) {
  check_path(path);
  const auto client = co_await SftpClient::of(call, *connection, options);
  const std::size_t limit = options.match ? kMostEntries : options.max_entries;
  auto all = co_await entries_of(call, client, path, limit);
  auto entries = co_await select(call, client, path, std::move(all), options);
  for (FileInfo& entry : entries) {
    if (entry.type == FileType::link) entry.target = co_await link_target(call, client, entry.path);
  }
  co_await add_owner_names(call, client, entries);
  std::sort(entries.begin(), entries.end(), [](const FileInfo& a, const FileInfo& b) { return a.name < b.name; });
  co_return entries;
}

Awaitable<void> make_directory(Call& call, std::shared_ptr<Connection> connection, std::string path,
                               MkdirOptions options) {
  check_path(path);
  const auto mode = options.mode ? std::optional(parse_mode(*options.mode)) : std::nullopt;
  const auto client = co_await SftpClient::of(call, *connection, options);
  const auto owner = co_await find_owner(call, client, options.owner, options.group);
  if (options.parents) co_await make_parents(call, client, path);
  co_await make_one_directory(call, client, path, mode);
  co_await set_owner(call, client, path, owner);
}

Awaitable<void> change_mode(Call& call, std::shared_ptr<Connection> connection, std::string path, std::string mode,
                            AccessOptions options) {
  check_path(path);
  Attributes attributes;
  attributes.mode = parse_mode(mode);
  const auto client = co_await SftpClient::of(call, *connection, options);
  WireWriter body;
  body.string(path);
  attributes.write(body);
  const Reply reply = co_await client->change(call, Request::setstat, body.take());
  throw_unless_ok(*client, "set the mode of", path, reply);
}

Awaitable<void> delete_path(Call& call, std::shared_ptr<Connection> connection, std::string path,
                            DeleteOptions options) {
  check_path(path);
  const auto client = co_await SftpClient::of(call, *connection, options);
  const auto there = co_await attributes_of(call, client, path, false);
  if (!there) co_return;
  if (file_type(there->mode.value_or(0)) != FileType::directory) {
    const Reply reply = co_await client->change(call, Request::remove, path_body(path));
    if (reply.status() != Status::no_such_file) throw_unless_ok(*client, "delete", path, reply);
    co_return;
  }
  if (options.recursive) {
    co_await delete_tree(call, client, path);
    co_return;
  }
  const Reply reply = co_await client->change(call, Request::rmdir, path_body(path));
  // The server reports only "failure", for a directory with content as well as for a mount point.
  if (reply.status() == Status::failure && co_await has_entries(call, client, path)) {
    throw Error("ssh.not_empty", client->name() + ": " + describe(Value(path), 300) +
                                     " is not empty: use recursive = true to delete its content too")
        .on(client->name());
  }
  throw_unless_ok(*client, "delete", path, reply);
}

}  // namespace opshost::ssh
