#include "host/runtime/journal/copy/receiver.hpp"

#include <fcntl.h>
#include <poll.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <chrono>
#include <filesystem>
#include <fstream>
#include <sstream>
#include <thread>
#include <utility>

#include "host/runtime/base/digest.hpp"
#include "host/runtime/base/os/fault_point.hpp"
#include "host/runtime/base/os/sync_folder.hpp"
#include "host/runtime/base/os/write_all.hpp"
#include "host/runtime/base/text/output_text.hpp"
#include "host/runtime/journal/copy/link.hpp"
#include "host/runtime/journal/store/run_index.hpp"
#include "host/runtime/journal/store/shared_files.hpp"

namespace opshost::journal {

namespace {

namespace fs = std::filesystem;

constexpr int kSilenceMs = 60'000;

std::string mark_path(const RunFolder& folder) { return folder.path + "/copy"; }
std::string journal_path(const RunFolder& folder) { return folder.path + "/journal.jsonl"; }

void check_written(const std::string& path, int failure) {
  if (failure != 0) throw Error("journal.not_writable", "cannot write " + path + ": " + errno_text(failure));
}

void tell_sender(const std::string& line) {
  check_written("the answer", write_all(STDOUT_FILENO, std::string(kCopyAnswer) + line + "\n"));
}

/// stdin. nullopt: the sender is gone, or has been silent for too long.
class Requests {
 public:
  std::optional<std::string> text(std::size_t size) {
    while (kept_.size() < size) {
      if (!read_more()) return std::nullopt;
    }
    auto text = kept_.substr(0, size);
    kept_.erase(0, size);
    return text;
  }
  std::optional<std::string> line() {
    while (kept_.find('\n') == std::string::npos) {
      if (!read_more()) return std::nullopt;
    }
    return text(kept_.find('\n') + 1);
  }

 private:
  bool read_more() {
    pollfd input{.fd = STDIN_FILENO, .events = POLLIN, .revents = 0};
    if (::poll(&input, 1, kSilenceMs) <= 0) return false;
    std::array<char, 16384> part{};
    const auto size = ::read(STDIN_FILENO, part.data(), part.size());
    if (size > 0) kept_.append(part.data(), static_cast<std::size_t>(size));
    return size > 0;
  }

  std::string kept_;
};

/// The receiver of a connection that has just broken may still be ending, and `opshost runs` locks for a moment, too.
std::optional<Descriptor> lock_soon(const RunFolder& folder) {
  const auto until = std::chrono::steady_clock::now() + std::chrono::seconds(10);
  while (true) {
    auto lock = lock_run(folder);
    if (lock || std::chrono::steady_clock::now() > until) return lock;
    std::this_thread::sleep_for(std::chrono::milliseconds(20));
  }
}

/// The whole records of the copy; a torn one is cut off. nullopt: the journal is no copy.
std::optional<std::string> records_kept(const RunFolder& folder) {
  const auto path = journal_path(folder);
  if (!fs::exists(path)) return std::string();
  const auto read = read_run(folder);
  if (!is_copy(folder, read.history)) return std::nullopt;
  // A receiver that was killed may have left records that are not synced, and the sender will not send them again.
  const Descriptor file(::open(path.c_str(), O_WRONLY | O_CLOEXEC));
  if (!file || ::ftruncate(file.get(), static_cast<off_t>(read.good_bytes)) != 0 || ::fdatasync(file.get()) != 0)
    check_written(path, errno);
  check_written(folder.path, sync_folder(folder.path));
  std::ostringstream text;
  text << std::ifstream(path, std::ios::binary).rdbuf();
  return std::move(text).str();
}

/// `kept`: the journal so far, until the first records of this connection are added. Those go in at once or not at all:
/// they may be all of a run that had no copy, and a part of them would lack changes that were made.
void add_records(const RunFolder& folder, std::optional<std::string>& kept, const std::string& text) {
  if (text.empty()) return;
  const auto path = journal_path(folder);
  if (const auto before = std::exchange(kept, std::nullopt)) {
    check_written(path, replace_state_file(path, *before + text));
    return update_index(folder);
  }
  const Descriptor file(::open(path.c_str(), O_WRONLY | O_APPEND | O_CLOEXEC));
  check_written(path, file ? write_file(file.get(), text) : errno);
  if (::fdatasync(file.get()) != 0) check_written(path, errno);
}

void remove_copy(const RunFolder& folder) {
  // The journal first: without it the rest is no run.
  fs::remove(journal_path(folder));
  check_written(folder.path, sync_folder(folder.path));
  fs::remove_all(folder.path);
}

[[noreturn]] void not_understood(const std::string& line) {
  throw Error("usage.argument",
              "journal-copy got \"" + one_line(line.substr(0, line.find('\n')), 80) +
                  "\", which is not a valid request; only `opshost run --journal-copy` starts this command");
}

void serve(const RunFolder& folder, Requests& requests, std::optional<std::string> kept) {
  while (const auto line = requests.line()) {
    std::istringstream words(*line);
    std::string what;
    std::size_t size = 0;
    std::string name;
    if (!(words >> what >> size)) not_understood(*line);
    const auto text = requests.text(size);
    if (!text) return;
    if (what == "records") {
      fault_point("copy.received");
      add_records(folder, kept, *text);
      fault_point("copy.synced");
      tell_sender("synced");
    } else if (what == "value" && words >> name && is_value_name(name)) {
      check_written(folder.path + "/" + name, replace_state_file(folder.path + "/" + name, *text));
    } else if (what == "remove") {
      remove_copy(folder);
      return tell_sender("removed");
    } else {
      not_understood(*line);
    }
  }
}

void open_and_serve(const RunFolder& folder) {
  Requests requests;
  const auto first = requests.line().value_or("");
  if (first != "open\n" && first != "create\n") not_understood(first);
  if (!is_marked_as_copy(folder)) {
    if (fs::exists(journal_path(folder))) return tell_sender("taken");
    if (first == "open\n") return tell_sender("missing");
  }
  make_private_folder(folder.path + "/values");
  const auto lock = lock_soon(folder);
  if (!lock) return tell_sender("busy");
  auto kept = records_kept(folder);
  if (!kept) return tell_sender("taken");
  if (!is_marked_as_copy(folder)) check_written(mark_path(folder), replace_state_file(mark_path(folder), ""));
  tell_sender("ready " + std::to_string(kFormat) + " " + std::to_string(kept->size()) + " " + sha256_hex(*kept));
  serve(folder, requests, std::move(kept));
}

}  // namespace

void receive_copy(const std::string& id) {
  if (id.empty() || id.find_first_not_of("0123456789-") != std::string::npos)
    throw Error("usage.run", "\"" + one_line(id, 80) + "\" is not the id of a run");
  try {
    open_and_serve({.id = id, .path = state_folder() + "/runs/" + id});
  } catch (const fs::filesystem_error& error) {
    check_written(error.path1().string(), error.code().value());
  }
}

bool is_marked_as_copy(const RunFolder& folder) {
  if (::access(mark_path(folder).c_str(), F_OK) == 0) return true;
  if (errno == ENOENT) return false;
  throw Error("journal.not_readable", "cannot read " + folder.path + ": " + errno_text(errno) +
                                          "; only the user who began a run, and root, can read it");
}

bool is_copy(const RunFolder& folder, const History& history) {
  return !history.journal_copy().empty() && is_marked_as_copy(folder);
}

void remove_copy_mark(const RunFolder& folder) {
  if (::unlink(mark_path(folder).c_str()) != 0) check_written(mark_path(folder), errno);
  check_written(folder.path, sync_folder(folder.path));
}

}  // namespace opshost::journal
