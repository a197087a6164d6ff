#include "host/runtime/journal/copy/receiver.hpp"

#include <fcntl.h>
#include <poll.h>
#include <sys/stat.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <chrono>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <sstream>
#include <thread>
#include <utility>

#include "host/runtime/base/digest.hpp"
#include "host/runtime/base/os/descriptor_limit.hpp"
#include "host/runtime/base/os/fault_point.hpp"
#include "host/runtime/base/os/sync_folder.hpp"
#include "host/runtime/base/os/write_all.hpp"
#include "host/runtime/base/text/json_parse.hpp"
#include "host/runtime/base/text/json_text.hpp"
#include "host/runtime/base/text/output_text.hpp"
#include "host/runtime/journal/copy/fetch.hpp"
#include "host/runtime/journal/copy/machine.hpp"
#include "host/runtime/journal/identity.hpp"
#include "host/runtime/journal/store/condensed.hpp"
#include "host/runtime/journal/store/order_time.hpp"
#include "host/runtime/journal/store/private_files.hpp"
#include "host/runtime/journal/store/run_index.hpp"
#include "host/runtime/journal/store/shared_files.hpp"
#include "host/runtime/journal/store/target_lock.hpp"

namespace opshost::journal {

namespace {

namespace fs = std::filesystem;

/// After this silence a run counts as disconnected.
constexpr int kSilenceMs = 20'000;
/// Without an open run the other end may wait for a person.
constexpr int kIdleMs = 3'600'000;
constexpr const char* kTeamFolder = "/var/lib/opshost";

std::string mark_path(const RunFolder& folder) { return folder.path + "/copy"; }

void tell_sender(const std::string& line) {
  check_written("the answer", write_all(STDOUT_FILENO, std::string(kCopyAnswer) + line + "\n"));
}

/// stdin. nullopt: the sender is gone, or has been silent for too long.
class Requests {
 public:
  void wait_at_most(int milliseconds) { silence_ms_ = milliseconds; }
  std::optional<std::string> text(std::size_t size) {
    while (kept_.size() < size) {
      if (!read_more()) return std::nullopt;
    }
    auto text = kept_.substr(0, size);
    kept_.erase(0, size);
    return text;
  }
  std::optional<std::string> line() {
    while (!kept_.contains('\n')) {
      if (!read_more()) return std::nullopt;
    }
    return text(kept_.find('\n') + 1);
  }

 private:
  bool read_more() {
    pollfd input{.fd = STDIN_FILENO, .events = POLLIN, .revents = 0};
    if (::poll(&input, 1, silence_ms_) <= 0) return false;
    std::array<char, 16384> part{};
    const auto size = ::read(STDIN_FILENO, part.data(), part.size());
    if (size > 0) kept_.append(part.data(), static_cast<std::size_t>(size));
    return size > 0;
  }

  std::string kept_;
  int silence_ms_ = kIdleMs;
};

/// The receiver of a connection that has just broken may still be ending, and `opshost runs` locks for a moment, too.
std::optional<Descriptor> lock_soon(const RunFolder& folder, std::chrono::milliseconds patience) {
  const auto until = std::chrono::steady_clock::now() + patience;
  while (true) {
    auto lock = lock_run(folder);
    if (lock || std::chrono::steady_clock::now() > until) return lock;
    std::this_thread::sleep_for(std::chrono::milliseconds(20));
  }
}

struct Stored {
  std::string text;  ///< the whole records
  bool is_copy = true;
};

Stored stored_journal(const RunFolder& folder) {
  if (!fs::exists(folder.journal())) return {};
  const auto end = read_journal_lines(folder, {}, [](std::uint64_t, std::string_view) {});
  return {read_run_file(folder, "journal.jsonl").substr(0, end.bytes), is_copy(folder, condensed_history(folder))};
}

/// A receiver that was killed may have left a torn record, and records that are not synced. The sender will not send
/// those again.
void cut_and_sync(const RunFolder& folder, std::size_t size) {
  const auto path = folder.journal();
  const Descriptor file(::open(path.c_str(), O_WRONLY | O_CLOEXEC));
  if (!file || ::ftruncate(file.get(), static_cast<off_t>(size)) != 0 || ::fdatasync(file.get()) != 0)
    check_written(path, errno);
  check_written(folder.path, sync_folder(folder.path));
}

std::string last_person(std::string_view text) {
  constexpr std::string_view kField = "\"who\":{";
  for (auto at = text.rfind(kField); at != std::string::npos && at > 0; at = text.rfind(kField, at - 1)) {
    const auto begin = text.rfind('\n', at) + 1;
    const auto record = decode(text.substr(begin, text.find('\n', at) - begin));
    if (const auto* who = record ? record->field("who") : nullptr) return one_line(identity_text(*who), 200);
  }
  return {};
}

/// The time of the mark is that of the run's last report.
void tell_state(const std::string& word, const RunFolder& folder, const std::string& text) {
  std::error_code unmarked;
  const auto heard = fs::last_write_time(mark_path(folder), unmarked);
  const auto silence = unmarked ? fs::file_time_type::duration() : fs::file_time_type::clock::now() - heard;
  const auto milliseconds = std::chrono::duration_cast<std::chrono::milliseconds>(silence).count();
  tell_sender(word + " " + std::to_string(kFormat) + " " + std::to_string(text.size()) + " " + sha256_hex(text) + " " +
              std::to_string(std::max<std::int64_t>(milliseconds, 0)) + " " + last_person(text));
}

/// A common login needs no group, and its marker is its own decision.
bool shares_variables() {
  const auto sharing = state_sharing();
  return sharing == Sharing::variables || (sharing == Sharing::none && fs::exists(state_folder() + "/share-variables"));
}

/// ssh starts no login shell, so the OPSHOST_STATE of a profile is not set.
void prefer_team_folder() {
  struct stat folder{};
  const bool is_shared = ::stat(kTeamFolder, &folder) == 0 && (folder.st_mode & S_ISGID) != 0;
  if (is_shared && ::access(kTeamFolder, W_OK) == 0) ::setenv("OPSHOST_STATE", kTeamFolder, 0);
}

/// `kept`: the journal so far, until the first records of this connection are added. Those go in at once or not at all:
/// they may be all of a run that had no copy, and a part of them would lack changes that were made.
void add_records(const RunFolder& folder, std::optional<std::string>& kept, const std::string& text) {
  if (text.empty()) return;
  const auto path = folder.journal();
  if (const auto before = std::exchange(kept, std::nullopt)) {
    check_written(path, replace_state_file(path, *before + text));
    return update_index(folder);
  }
  const Descriptor file(::open(path.c_str(), O_WRONLY | O_APPEND | O_CLOEXEC));
  check_written(path, file ? write_file(file.get(), text) : errno);
  if (::fdatasync(file.get()) != 0) check_written(path, errno);
  if (text.find(R"("k":"session")") != std::string::npos) update_index(folder);
}

void remove_copy(const RunFolder& folder) {
  // The journal first: without it the rest is no run.
  fs::remove(folder.journal());
  check_written(folder.path, sync_folder(folder.path));
  fs::remove_all(folder.path);
}

[[noreturn]] void not_understood(const std::string& line) {
  throw Error("usage.argument",
              "journal-copy got \"" + one_line(line.substr(0, line.find('\n')), 80) +
                  "\", which is not a valid request; only `opshost run --journal-copy` starts this command");
}

RunFolder folder_of_copy(const std::string& id) {
  check_run_id(id);
  return {.id = id, .path = state_folder() + "/runs/" + id};
}

void tell_with_text(const std::string& word, const std::string& name, const std::string& text) {
  check_written("the answer", write_all(STDOUT_FILENO, std::string(kCopyAnswer) + copy_request(word, text, name)));
}

void tell_result(const std::function<Value()>& work) {
  try {
    tell_with_text("text", "", json_text(to_exact_form(work())));
  } catch (const Error& error) {
    tell_with_text("error", error.code(), error.message());
  }
}

void send_run(const RunFolder& folder) {
  // The journal first: its records name only files that exist by then.
  if (const auto text = stored_journal(folder).text; !text.empty()) tell_with_text("file", "journal.jsonl", text);
  std::error_code missing;
  for (const auto& entry : fs::recursive_directory_iterator(folder.path, missing)) {
    const auto name = entry.path().string().substr(folder.path.size() + 1);
    const bool is_wanted = is_value_name(name) || (is_private_name(name) && shares_variables());
    // A link could lead to a private file of this account.
    if (is_wanted && fs::is_regular_file(entry.symlink_status(missing)) && ::access(entry.path().c_str(), R_OK) == 0)
      tell_with_text("file", name, read_run_file(folder, name));
  }
  tell_sender("end");
}

class Receiver {
 public:
  explicit Receiver(const std::function<Value(const Value&)>& answer) : answer_(answer) {}

  void serve() {
    while (const auto line = requests_.line()) {
      std::istringstream words(*line);
      Request request;
      std::size_t size = 0;
      words >> request.word >> size >> request.name >> request.offset;
      auto text = requests_.text(size);
      if (!text) break;
      request.text = std::move(*text);
      if (lock_) (void)::utimensat(AT_FDCWD, mark_path(run_).c_str(), nullptr, 0);
      if (is_revoked(request)) {
        tell_sender("revoked");
        break;
      }
      if (!serve_any(request) && !(lock_ && serve_run(request))) not_understood(*line);
    }
    // The run was refused before its first record.
    if (lock_ && !fs::exists(run_.journal())) fs::remove_all(run_.path);
    if (lock_ && fs::exists(run_.path)) update_index(run_);
  }

 private:
  struct Request {
    std::string word;
    std::string name;
    std::size_t offset = 0;
    std::string text;

    [[nodiscard]] Value value() const { return from_journal_form(parse_json(text).value_or(Value())); }
  };

  /// True if a colleague wants the run (stdlib/internal/team/answers.lua), and it has reported without a new record.
  [[nodiscard]] bool is_revoked(const Request& request) const {
    return lock_ && request.word == "records" && ::unlink((run_.path + "/revoke").c_str()) == 0 && request.text.empty();
  }

  bool serve_any(const Request& request) {
    if (request.word == "ask") {
      tell_result([&] { return answer_(request.value()); });
    } else if (request.word == "fetch") {
      send_run(folder_of_copy(request.name));
    } else if (request.word == "state") {
      const auto folder = folder_of_copy(request.name);
      const bool is_busy = fs::exists(folder.journal()) && !lock_soon(folder, std::chrono::milliseconds(50));
      const auto [text, is_copy] = stored_journal(folder);
      text.empty() ? tell_sender("missing") : tell_state(is_busy ? "busy" : is_copy ? "free" : "taken", folder, text);
    } else if ((request.word == "open" || request.word == "create") && !lock_) {
      open(folder_of_copy(request.name), request.word == "create");
    } else {
      return false;
    }
    return true;
  }

  static void refuse(const std::string& word, const RunFolder& folder) {
    tell_state(word, folder, stored_journal(folder).text);
  }

  void open(const RunFolder& folder, bool creates) {
    if (!is_marked_as_copy(folder)) {
      if (fs::exists(folder.journal())) return refuse("taken", folder);
      if (!creates) return tell_sender("missing");
    }
    make_private_folder(folder.path + "/values");
    auto lock = lock_soon(folder, std::chrono::milliseconds(200));
    if (!lock) return refuse("busy", folder);
    auto [text, is_copy] = stored_journal(folder);
    if (!is_copy) return refuse("taken", folder);
    if (fs::exists(folder.journal())) cut_and_sync(folder, text.size());
    // The sync of the first records makes its name durable.
    if (!open_state_file(mark_path(folder), O_WRONLY | O_TRUNC)) check_written(mark_path(folder), errno);
    tell_state("ready", folder, text);
    run_ = folder;
    lock_ = std::move(lock);
    kept_ = std::move(text);
    requests_.wait_at_most(kSilenceMs);
  }

  bool serve_run(const Request& request) {
    const auto& [word, name, offset, text] = request;
    const auto path = run_.path + "/" + name;
    if (word == "records") {
      if (!text.empty()) fault_point("copy.received");
      add_records(run_, kept_, text);
      if (!text.empty()) fault_point("copy.synced");
      tell_sender("synced");
    } else if (word == "value" && is_value_name(name)) {
      check_written(path, replace_state_file(path, text));
    } else if (word == "private" && is_private_name(name)) {
      const auto before = offset == 0 ? std::string() : read_run_file(run_, name).substr(0, offset);
      if (shares_variables()) check_written(path, replace_state_file(path, before + text));
    } else if (word == "forget" && is_private_name(name)) {
      fs::remove(path);
    } else if (word == "lock") {
      tell_result([&] { return lock_targets(request); });
    } else if (word == "unlock") {
      targets_ = {};
    } else if (word == "remove") {
      remove_copy(run_);
      tell_sender("removed");
    } else {
      return false;
    }
    return true;
  }

  Value lock_targets(const Request& request) {
    const auto value = parse_json(request.text).value_or(Value());
    Record wanted;
    if (const auto* fields = value.get_if<ValueMap>()) wanted.fields = *fields;
    const Sharers sharers{.beside = wanted.texts("beside"), .passed = wanted.texts("passed")};
    for (const auto& target : wanted.texts("targets")) targets_.take(target, run_.id, sharers);
    targets_.sync();
    return true;
  }

  const std::function<Value(const Value&)>& answer_;
  Requests requests_;
  RunFolder run_;
  std::optional<Descriptor> lock_;  ///< of the open run
  TargetLocks targets_;             ///< after `lock_`: they are free before the run counts as disconnected
  std::optional<std::string> kept_;
};

}  // namespace

void receive_copy(const std::string& protocol, const std::function<Value(const Value&)>& answer) {
  if (protocol != kCopyProtocol) {
    throw Error("usage.argument",
                "this opshost does not receive journals in that way; use one version on both machines");
  }
  try {
    prefer_team_folder();
    raise_descriptor_limit();  // each locked target is an open file
    const auto latest = latest_order_time();
    tell_sender("hello " + std::to_string(kFormat) + (shares_variables() ? " 1 " : " 0 ") + place_of_state() + " " +
                (latest.empty() ? "" : id_at(latest)));
    Receiver(answer).serve();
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
