// Copies files (put and get) with many pieces in flight. Local files are read and written on the file thread.
#include <algorithm>
#include <utility>

#include "bindings/common/paths.hpp"
#include "bindings/ssh/files/begun_work.hpp"
#include "bindings/ssh/files/copied_file.hpp"
#include "bindings/ssh/files/file_commands.hpp"
#include "bindings/ssh/files/remote_file.hpp"
#include "bindings/ssh/files/remote_stream.hpp"
#include "bindings/ssh/files/replacement.hpp"
#include "host/runtime/fiber/transfer.hpp"
#include "host/runtime/log/log.hpp"

namespace opshost::ssh {

namespace {

using namespace sftp;

/// Content that is written here at a time.
constexpr std::size_t kTransferBlock = 1024U * 1024U;
/// Only copies larger than this search for leftovers: smaller ones are hardly ever interrupted.
constexpr std::uint64_t kMayLeave = 1024U * 1024U;
constexpr std::uint32_t kMostLooked = 10'000;
constexpr double kLeftAfter = 3600;  // in seconds
constexpr Duration kProgressEvery = std::chrono::seconds(1);

class CopyProgress {
 public:
  CopyProgress(const Call& call, const SftpClient& client, const Callback<std::uint64_t, std::uint64_t>& callback,
               std::uint64_t total)
      : shown_(call, total),
        name_(client.name()),
        callback_(callback),
        total_(total),
        next_(Clock::now() + kProgressEvery) {}
  Awaitable<void> at(Call& call, std::uint64_t done) {
    shown_.at(done);
    call.saw(name_ + ": channel: " + format_size(Size{done}) + " of " + format_size(Size{total_}) + " copied");
    if (!callback_ || (Clock::now() < next_ && done < total_)) co_return;
    next_ = Clock::now() + kProgressEvery;
    co_await callback_(call, done, total_);
  }

 private:
  opshost::Transfer shown_;
  std::string name_;
  const Callback<std::uint64_t, std::uint64_t>& callback_;
  std::uint64_t total_;
  TimePoint next_;
};

/// Deletes temporary files of interrupted copies: those not written for a long time by the host's clock. Errors are
/// ignored, because they do not affect this copy.
Awaitable<void> delete_leftovers(Call& call, std::shared_ptr<Connection> connection, std::string temporary,
                                 std::string prefix, AccessOptions access) {
  const std::size_t slash = temporary.rfind('/');
  const std::string folder = slash == std::string::npos ? "." : temporary.substr(0, slash + 1);
  ListOptions all;
  static_cast<AccessOptions&>(all) = access;
  all.max_entries = kMostLooked;
  DeleteOptions one;
  static_cast<AccessOptions&>(one) = access;
  std::vector<FileInfo> entries;
  try {
    entries = co_await list_directory(call, connection, folder, all);
  } catch (const Error& error) {
    if (call.stop().stopped() || error.code() == "ssh.lost") throw;
  }
  std::erase_if(entries, [&](const FileInfo& entry) { return !entry.name.starts_with(prefix); });
  const auto own = std::find_if(entries.begin(), entries.end(),
                                [&](const FileInfo& entry) { return temporary.ends_with("/" + entry.name); });
  if (own == entries.end()) co_return;
  const double now = own->modified;
  for (const FileInfo& entry : entries) {
    if (now - entry.modified < kLeftAfter || entry.type != FileType::file) continue;
    try {
      co_await delete_path(call, connection, entry.path, one);
    } catch (const Error& error) {
      if (call.stop().stopped() || error.code() == "ssh.lost") throw;
    }
  }
}

/// OpenSSH runs a forced command instead. Other SFTP servers refuse the request (RemoteCommand::begin).
bool is_refusal_of_commands(const Error& error) {
  return error.code() == "ssh.shell" ||
         (error.code() == "ssh.channel" && error.message().contains(": command: the server refuses"));
}

/// Compares the checksums of both sides; throws if they differ. `copy`: where the content of `path` is now. `received`:
/// the size of a download, whose original may have grown since, as a log does.
Awaitable<void> compare(Call& call, std::shared_ptr<Connection> connection, std::string path, std::string copy,
                        std::string expected, const TransferOptions& options, std::optional<std::uint64_t> received) {
  const AccessOptions& access = options;
  ChecksumOptions how;
  static_cast<AccessOptions&>(how) = access;
  std::string digits;
  try {
    digits = co_await checksum(call, connection, copy, std::move(how));
  } catch (const Error& error) {
    if (!is_refusal_of_commands(error)) throw;
    const std::string why = connection->name() + ": this login has only SFTP, and cannot run sha256sum";
    if (options.checksum)
      throw Error("ssh.checksum", why + "; set checksum = false").on(connection->name()).because(error);
    if (!std::exchange(connection->told_of_checksums, true))
      log(Level::warn, why + ", so copies are not compared with their originals; checksum = false accepts that");
    co_return;
  }
  if (digits == expected) co_return;
  const std::string file = connection->name() + ": " + describe(Value(path), 300);
  if (received) {
    const std::string of_start = co_await sha256_of_start(call, connection, copy, *received, access);
    if (of_start == expected) {
      log(Level::warn,
          file + " grew during the transfer; the copy has its first " + std::to_string(*received) + " bytes");
      co_return;
    }
  }
  throw Error("ssh.checksum",
              file + " has SHA-256 " + digits + " there, " + expected + " here: it changed during the transfer" +
                  (received ? "; copy it again, or accept a mix of its old and new content with checksum = false" : ""))
      .on(connection->name());
}

/// Sends the file's content. Reads the next block while one is on its way.
Awaitable<void> send_content(Call& call, std::shared_ptr<SftpClient> client, std::shared_ptr<CopiedFile> file,
                             WriteTarget target, RemoteWriter& writer, CopyProgress& progress) {
  const auto read_on = [&] {
    return BegunWork<WriteRequests>(call, [file, target] { return file->read(target); }, [client] { client->wake(); });
  };
  BegunWork<WriteRequests> reading = read_on();
  bool more = true;
  const auto can_send = [&] { return more && reading.is_finished() && !writer.is_full(); };
  while (more || !writer.is_done()) {
    const bool stopped = call.stop().stopped();
    if (!stopped && can_send()) {
      WriteRequests block = co_await reading.result(call);
      more = !block.empty();
      if (more) reading = read_on();
      if (more) writer.send(std::move(block));
    } else if (writer.is_answered() || (stopped && !writer.is_done())) {
      co_await writer.answer(call);
      co_await progress.at(call, writer.written());
    } else if (stopped) {
      Session::throw_stopped();
    } else {
      std::function<bool()> enough = [&] { return writer.is_answered() || can_send(); };
      co_await client->exchange_until(call, std::move(enough));
    }
  }
}

/// Receives the content, and writes a block while the next ones arrive. Returns its size.
Awaitable<std::uint64_t> receive_content(Call& call, std::shared_ptr<CopiedFile> file, RemoteReader& reader,
                                         CopyProgress& progress) {
  std::optional<BegunWork<bool>> writing;
  std::uint64_t received = 0;
  for (bool more = true; more;) {
    std::vector<Piece> block;
    for (std::size_t size = 0; more && size < kTransferBlock;) {
      Piece piece = co_await reader.next(call);
      more = piece.size > 0;
      size += piece.size;
      if (more) block.push_back(std::move(piece));
    }
    if (writing) co_await writing->result(call);
    // A block is reported when it is written, and the empty one behind the last is not.
    if (received > 0 && !block.empty()) co_await progress.at(call, received);
    for (const Piece& piece : block) received += piece.size;
    writing.emplace(call, [file, block = std::move(block)] {
      file->write(block);
      return true;
    });
    if (!more) co_await writing->result(call);
  }
  if (received > 0) co_await progress.at(call, received);
  co_return received;
}

}  // namespace

Awaitable<TransferResult> put_file(Call& call, std::shared_ptr<Connection> connection, std::string local_path,
                                   std::string path, TransferOptions options) {
  check_path(path);
  place::refuse_tilde(local_path, place::kLocalHomeAdvice);
  const TimePoint began = Clock::now();
  const auto wanted_mode = options.mode ? std::optional(parse_mode(*options.mode)) : std::nullopt;
  auto open = [local_path, checksum = options.checksum.value_or(true)] {
    return CopiedFile::to_read(local_path, checksum);
  };
  const auto file = co_await call.blocking().run_file_work(call, std::move(open));
  const auto client = co_await SftpClient::of(call, *connection, options);
  const Replacement::Wanted wanted{.access = options, .mode = wanted_mode, .original_mode = file->mode()};
  const auto replacement = co_await Replacement::begin(call, connection, client, path, wanted);

  if (file->size() >= kMayLeave) {
    const std::string name = path.substr(path.rfind('/') + 1);
    std::string temporary = replacement->temporary();
    co_await delete_leftovers(call, connection, std::move(temporary), temporary_prefix(name), options);
  }

  CopyProgress progress(call, *client, options.on_progress, file->size());
  RemoteWriter writer(client, path, replacement->temporary());
  const std::size_t piece = co_await piece_for(call, client, file->size());
  WriteTarget target{replacement->handle(), piece};
  co_await send_content(call, client, file, std::move(target), writer, progress);
  co_await replacement->complete(call);
  TransferResult result{.size = writer.written(), .sha256 = file->sha256(), .duration = {}};
  if (result.sha256)
    co_await compare(call, connection, path, replacement->temporary(), *result.sha256, options, std::nullopt);
  co_await replacement->put_in_place(call);
  result.duration = Clock::now() - began;
  co_return result;
}

Awaitable<TransferResult> get_file(Call& call, std::shared_ptr<Connection> connection, std::string path,
                                   std::string local_path, TransferOptions options) {
  check_path(path);
  place::refuse_tilde(local_path, place::kLocalHomeAdvice);
  const TimePoint began = Clock::now();
  const auto wanted_mode = options.mode ? std::optional(parse_mode(*options.mode)) : std::nullopt;
  const auto client = co_await SftpClient::of(call, *connection, options);
  const auto there = co_await attributes_of_file(call, client, path);
  const RemoteHandle handle = co_await open_file(call, client, path, kOpenRead, 0);
  const std::uint32_t original_mode = there ? there->mode.value_or(0644) & kCopiedMode : 0644U;
  // A download from another host into the same directory may have just created a link that leads anywhere.
  auto open = [local_path, wanted_mode, original_mode, checksum = options.checksum.value_or(true),
               follows = !options.recursive] {
    return CopiedFile::to_write(local_path, wanted_mode, original_mode, checksum, follows);
  };
  const auto file = co_await call.blocking().run_file_work(call, std::move(open));

  const std::uint64_t expected = there ? there->size.value_or(0) : 0;
  CopyProgress progress(call, *client, options.on_progress, expected);
  const std::size_t piece = co_await piece_for(call, client, expected);
  RemoteReader reader(client, handle.text(), path, expected, piece);
  TransferResult result;
  result.size = co_await receive_content(call, file, reader, progress);
  result.sha256 = file->sha256();
  if (result.sha256) co_await compare(call, connection, path, path, *result.sha256, options, result.size);
  auto finish = [file] { file->put_in_place(); };
  co_await call.blocking().run_file_work(call, std::move(finish));
  result.duration = Clock::now() - began;
  co_return result;
}

}  // namespace opshost::ssh
