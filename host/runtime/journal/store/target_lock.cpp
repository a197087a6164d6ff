#include "host/runtime/journal/store/target_lock.hpp"

#include <fcntl.h>

#include <algorithm>
#include <array>
#include <atomic>
#include <cctype>
#include <cerrno>
#include <map>
#include <span>
#include <sstream>
#include <system_error>
#include <thread>

#include "host/runtime/base/digest.hpp"
#include "host/runtime/base/os/signals_held.hpp"
#include "host/runtime/base/os/write_all.hpp"
#include "host/runtime/base/program_for_runs.hpp"
#include "host/runtime/journal/notes.hpp"
#include "host/runtime/journal/run_state.hpp"
#include "host/runtime/journal/store/file_lock.hpp"
#include "host/runtime/journal/store/run_index.hpp"
#include "host/runtime/journal/store/shared_files.hpp"

namespace opshost::journal {

namespace {

/// A file name for the target, with special characters escaped.
std::string file_name(const std::string& target) {
  std::string name;
  for (const char c : target) {
    const bool is_plain =
        std::isalnum(static_cast<unsigned char>(c)) != 0 || c == '-' || c == '_' || (c == '.' && !name.empty());
    name += is_plain ? std::string(1, c) : "%" + to_hex({&c, 1});
  }
  return name;
}

std::string path_of(const std::string& target) { return state_folder() + "/targets/" + file_name(target); }

/// The ending of a second lock file, for an urgent run that passes a live one. No target's file has a "+".
constexpr const char* kPassing = "+urgent";

Descriptor open_target(const std::string& target, const std::string& ending = {}) {
  make_private_folder(state_folder() + "/targets");
  const auto path = path_of(target) + ending;
  Descriptor file(open_state_file(path, O_RDWR));
  if (!file) {
    throw Error("journal.not_writable", "the lock of " + target + " in " + path + " cannot be opened (" +
                                            errno_text(errno) + "); take ownership of the folder");
  }
  return file;
}

std::vector<std::string> holders_of(const Descriptor& file) {
  std::array<char, 256> part{};
  std::string text;
  for (ssize_t size = 0; (size = ::pread(file.get(), part.data(), part.size(), static_cast<off_t>(text.size()))) > 0;)
    text.append(part.data(), static_cast<std::size_t>(size));
  std::istringstream lines(text);
  std::vector<std::string> ids;
  for (std::string id; std::getline(lines, id);) ids.push_back(id);
  return ids;
}

[[noreturn]] void throw_not_written(int number) {
  throw Error("journal.not_writable", "the lock of a target cannot be written (" + errno_text(number) +
                                          "); free space on the disk of the journal");
}

/// Truncates last, so that a kill in between loses no holder.
void set_holders(const Descriptor& file, const std::vector<std::string>& ids) {
  std::string text;
  for (const auto& id : ids) text += id + "\n";
  if (::lseek(file.get(), 0, SEEK_SET) < 0 || write_all(file.get(), text) != 0 ||
      ::ftruncate(file.get(), static_cast<off_t>(text.size())) != 0) {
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

[[noreturn]] void throw_unfinished(const std::string& target, const std::string& id, const History& history) {
  std::string owed;
  for (const auto* cleanup : history.owed()) owed += (owed.empty() ? "\"" : ", \"") + cleanup->path + "\"";
  const bool only_owed = refusal_of(Action::resume, history, id).has_value();
  // The caller holds the target's lock, so no process works on that run.
  const auto state = (history.result() == nullptr ? "killed while " : "") + history.state();
  auto what = "is not finished (" + state + ")";
  if (!owed.empty()) what = (only_owed ? "" : what + " and ") + "has the pending clean-up " + owed;
  const auto procedure = history.start() == nullptr ? "a procedure" : history.start()->text("procedure");
  const auto command = [&id](const char* verb) { return "`" + program_for_runs() + " " + verb + " " + id; };
  const auto resume = only_owed ? ". Run" : ". Resume it: " + command("resume") + "`; run only";
  const auto summary = "the run " + id + " of " + procedure + " on " + target + " " + what;
  throw Error("procedure.unfinished", summary + resume + " its pending clean-ups: " + command("cleanup") +
                                          "`; or abandon it: " + command("abandon") + " --reason TEXT`")
      .on(target)
      .with(ValueMap{{"internal", ValueMap{{"run", id}, {"summary", summary}}}});
}

[[noreturn]] void throw_busy(const std::string& target, const std::string& holder) {
  throw Error("procedure.target_busy", target + " is in use by the run " + holder + "; wait until it has ended (`" +
                                           program_for_runs() + " show " + holder + "` shows it)")
      .on(target);
}

/// Empty for a deleted run, which holds no lock.
History history_of_holder(const std::string& holder) {
  const auto run = run_with_id(holder);
  return !run || is_given_up(*run) ? History() : read_run(*run).history;
}

bool excludes_run(const History& holder, const std::string& id) {
  return notes::find(holder, notes::kReplaces, id) != nullptr ||
         std::ranges::any_of(holder.changes(), [](const auto& entry) { return blocks_other_runs(entry.second); });
}

}  // namespace

bool blocks_other_runs(const Change& change) { return change.may_be_running() && change.note("has_ended") == nullptr; }

ValueList lock_holders(const std::vector<std::string>& targets, const std::string& id) {
  std::map<std::string, History> histories;
  ValueList found;
  for (const auto& target : targets) {
    if (::access(path_of(target).c_str(), F_OK) != 0) continue;
    const auto holders = holders_of(open_target(target));
    for (const auto& holder : holders) {
      if (holder == id) continue;
      if (!histories.contains(holder)) histories.emplace(holder, history_of_holder(holder));
      const auto& history = histories.at(holder);
      const auto is_at_work = [&] {
        const auto folder =
            history.start() != nullptr && history.result() == nullptr ? run_with_id(holder) : std::nullopt;
        return folder && !lock_run(*folder);
      };
      if (keeps_lock(history, target) || is_at_work())
        found.emplace_back(
            ValueMap{{"run", holder}, {"target", target}, {"is_shared", std::ranges::contains(holders, id)}});
    }
  }
  return found;
}

bool TargetLocks::take(const std::string& target, const std::string& id, const Sharers& sharers) {
  if (targets_.contains(target)) return false;
  auto file = open_target(target);
  const bool is_free = take_lock(file, path_of(target));
  const auto holders = holders_of(file);
  // The first holder has the flock, so a run that passes it comes last.
  const auto first = holders.empty() ? std::string() : holders.front();
  if (!is_free && !std::ranges::contains(sharers.passed, first)) throw_busy(target, first);
  const auto passing_path = path_of(target) + kPassing;
  auto passing = !is_free || ::access(passing_path.c_str(), F_OK) == 0 ? open_target(target, kPassing) : Descriptor();
  if (passing && !take_lock(passing, passing_path)) throw_busy(target, holders.empty() ? first : holders.back());
  std::vector<std::string> kept;
  for (const auto& holder : holders) {
    if (holder == id || std::ranges::contains(kept, holder)) continue;
    if (!std::ranges::contains(sharers.passed, holder)) {
      const auto history = history_of_holder(holder);
      if (!keeps_lock(history, target)) continue;
      const bool may_share = std::ranges::contains(holders, id) || std::ranges::contains(sharers.beside, holder);
      if (!may_share || excludes_run(history, id)) throw_unfinished(target, holder, history);
    }
    kept.push_back(holder);
  }
  kept.insert(is_free ? kept.begin() : kept.end(), id);
  if (kept != holders) set_holders(file, kept);
  id_ = id;
  targets_.insert(target);
  files_.push_back(std::move(file));
  if (!is_free) passing_.push_back(std::move(passing));
  return true;
}

// One byte of one empty file for each subject: a run with thousands of them needs one descriptor, and no sync.
bool TargetLocks::take_subject(const std::string& subject, const std::vector<std::string>& above) {
  if (!subjects_) subjects_ = open_target("", "+subjects");
  const auto lock = [this](const std::string& name, short type) {
    constexpr std::size_t kDigits = 15;
    struct flock range{};
    range.l_type = type;
    range.l_whence = SEEK_SET;
    range.l_start = std::stoll(sha256_hex(name).substr(0, kDigits), nullptr, 16);
    range.l_len = 1;
    if (::fcntl(subjects_.get(), F_OFD_SETLK, &range) == 0) return true;
    if (errno != EAGAIN && errno != EACCES) throw_not_written(errno);
    return false;
  };
  return std::ranges::all_of(above, [&](const std::string& name) { return lock(name, F_RDLCK); }) &&
         lock(subject, F_WRLCK);
}

void TargetLocks::sync() {
  if (const int failure = sync_files(std::span(files_).subspan(synced_))) throw_not_written(failure);
  synced_ = files_.size();
}

// A release needs no sync: if a power cut undoes it, the lock names a run that has ended, which does not count.
void TargetLocks::give_back() {
  for (const auto& file : files_) {
    auto holders = holders_of(file);
    std::erase(holders, id_);
    set_holders(file, holders);
  }
  *this = {};
}

void release_targets(const std::vector<std::string>& targets, const std::string& id) {
  for (const auto& target : targets) {
    const auto file = open_target(target);
    if (!take_lock(file, path_of(target))) continue;
    if (auto holders = holders_of(file); std::erase(holders, id) > 0) set_holders(file, holders);
  }
}

}  // namespace opshost::journal
