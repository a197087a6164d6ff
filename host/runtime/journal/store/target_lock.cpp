#include "host/runtime/journal/store/target_lock.hpp"

#include <fcntl.h>

#include <algorithm>
#include <array>
#include <atomic>
#include <cctype>
#include <cerrno>
#include <span>
#include <system_error>
#include <thread>

#include "host/runtime/base/os/signals_held.hpp"
#include "host/runtime/base/os/write_all.hpp"
#include "host/runtime/journal/run_state.hpp"
#include "host/runtime/journal/store/file_lock.hpp"
#include "host/runtime/journal/store/run_index.hpp"
#include "host/runtime/journal/store/shared_files.hpp"

namespace opshost::journal {

namespace {

/// A file name for the target, with special characters escaped.
std::string file_name(const std::string& target) {
  constexpr std::string_view kHex = "0123456789abcdef";
  std::string name;
  for (const char c : target) {
    const auto byte = static_cast<unsigned char>(c);
    if (std::isalnum(byte) != 0 || c == '-' || c == '_' || (c == '.' && !name.empty())) {
      name += c;
    } else {
      name += '%';
      name += kHex[byte >> 4U];
      name += kHex[byte & 0xFU];
    }
  }
  return name;
}

std::string path_of(const std::string& target) { return state_folder() + "/targets/" + file_name(target); }

Descriptor open_target(const std::string& target) {
  make_private_folder(state_folder() + "/targets");
  const auto path = path_of(target);
  Descriptor file(open_state_file(path, O_RDWR));
  if (!file) {
    throw Error("journal.not_writable", "the lock of " + target + " in " + path + " cannot be opened (" +
                                            errno_text(errno) + "); take ownership of the folder");
  }
  return file;
}

std::string holder_of(const Descriptor& file) {
  std::array<char, 128> text{};
  const auto length = ::pread(file.get(), text.data(), text.size(), 0);
  const std::string id(text.data(), length > 0 ? static_cast<std::size_t>(length) : 0);
  return id.substr(0, id.find('\n'));
}

[[noreturn]] void throw_not_written(int number) {
  throw Error("journal.not_writable", "the lock of a target cannot be written (" + errno_text(number) +
                                          "); free space on the disk of the journal");
}

void set_holder(const Descriptor& file, const std::string& id) {
  const auto text = id.empty() ? id : id + "\n";
  if (::ftruncate(file.get(), 0) != 0 || ::lseek(file.get(), 0, SEEK_SET) < 0 || write_all(file.get(), text) != 0) {
    throw_not_written(errno);
  }
}

/// Returns 0, or the errno of a failed fsync. Several threads sync at once, so that they share the waits for the disk.
int sync_files(std::span<const Descriptor> files) {
  constexpr std::size_t kMostThreads = 32;
  std::atomic<std::size_t> next{0};
  std::atomic<int> failure{0};
  const auto work = [&] {
    for (std::size_t i = next++; i < files.size(); i = next++) {
      if (::fsync(files[i].get()) != 0) failure = errno;
    }
  };
  std::vector<std::jthread> threads;
  try {
    const SignalsHeld held;
    while (threads.size() + 1 < std::min(files.size(), kMostThreads)) threads.emplace_back(work);
  } catch (const std::system_error&) {
    // Fewer threads only take longer.
  }
  work();
  threads.clear();
  return failure;
}

std::string name_of(const History& history) {
  return history.start() == nullptr ? std::string("a procedure") : history.start()->text("procedure");
}

std::string owed_text(const std::vector<const Cleanup*>& owed) {
  std::string text;
  for (const auto* cleanup : owed) text += (text.empty() ? "" : ", ") + std::string("\"") + cleanup->path + "\"";
  return text;
}

[[noreturn]] void throw_unfinished(const std::string& target, const std::string& id, const History& history) {
  const auto owed = history.owed();
  const bool only_owed = refusal_of(Action::resume, history, id).has_value();
  // The caller holds the target's lock, so no process works on that run.
  const auto state = (history.result() == nullptr ? "killed while " : "") + history.state();
  const auto what = owed.empty() ? std::string("is not finished (" + state + ")")
                                 : (only_owed ? "has the pending clean-up "
                                              : "is not finished (" + state + ") and has the pending clean-up ") +
                                       owed_text(owed);
  const auto resume = only_owed ? ". Run" : ". Resume it: `opshost resume " + id + "`; run only";
  throw Error("procedure.unfinished", "the run " + id + " of " + name_of(history) + " on " + target + " " + what +
                                          resume + " its pending clean-ups: `opshost cleanup " + id +
                                          "`; or abandon it: `opshost abandon " + id + " --reason TEXT`")
      .on(target);
}

/// Throws if the run named in the lock's file is unfinished. A deleted or finished run does not count.
void check_holder(const std::string& target, const std::string& holder) {
  const auto run = run_with_id(holder);
  if (!run || is_given_up(*run)) return;
  const auto read = read_run(*run);
  if (keeps_lock(read.history, target)) throw_unfinished(target, holder, read.history);
}

}  // namespace

bool TargetLocks::take(const std::string& target, const std::string& id) {
  if (targets_.contains(target)) return false;
  auto file = open_target(target);
  if (!take_lock(file, path_of(target))) {
    const auto holder = holder_of(file);
    throw Error("procedure.target_busy", target + " is in use by the run " + holder +
                                             "; wait until it has ended (`opshost show " + holder + "` shows it)")
        .on(target);
  }
  const auto holder = holder_of(file);
  if (!holder.empty() && holder != id) check_holder(target, holder);
  if (holder != id) set_holder(file, id);
  targets_.insert(target);
  files_.push_back(std::move(file));
  return true;
}

void TargetLocks::sync() {
  if (const int failure = sync_files(std::span(files_).subspan(synced_))) throw_not_written(failure);
  synced_ = files_.size();
}

// A release needs no sync: if a power cut undoes it, the lock names a run that has ended, which does not count.
void TargetLocks::give_back() {
  for (const auto& file : files_) set_holder(file, {});
  files_.clear();
  targets_.clear();
  synced_ = 0;
}

void release_targets(const std::vector<std::string>& targets, const std::string& id) {
  for (const auto& target : targets) {
    const auto file = open_target(target);
    if (take_lock(file, path_of(target)) && holder_of(file) == id) set_holder(file, {});
  }
}

}  // namespace opshost::journal
