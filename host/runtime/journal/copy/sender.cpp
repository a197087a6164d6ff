#include "host/runtime/journal/copy/sender.hpp"

#include <algorithm>
#include <cerrno>
#include <filesystem>
#include <fstream>
#include <set>
#include <sstream>

#include "host/runtime/base/text/json_text.hpp"
#include "host/runtime/journal/copy/fetch.hpp"
#include "host/runtime/journal/copy/machine.hpp"

namespace opshost::journal {

namespace {

constexpr auto kBetweenReports = std::chrono::seconds(2);
constexpr auto kBetweenReportsOfShard = std::chrono::seconds(15);
/// The receiver of a connection that has just broken may still be ending.
constexpr auto kPatienceWithLock = std::chrono::seconds(10);
constexpr const char* kJournalName = "journal.jsonl";

[[noreturn]] void cannot_read_own(const std::string& path, const std::string& why) {
  throw Error("journal.copy_lost", "cannot read " + path + " for the copy of the journal: " + why);
}

void request_locks(CopyLink& link, const std::vector<std::string>& targets, const Sharers& sharers) {
  if (targets.empty()) return;
  link.request("lock", json_text(to_exact_form(ValueMap{{"targets", ValueList(std::from_range, targets)},
                                                        {"beside", ValueList(std::from_range, sharers.beside)},
                                                        {"passed", ValueList(std::from_range, sharers.passed)}})));
}

}  // namespace

CopySender::CopySender(std::string target, RunFolder folder, Expect expect)
    : target_(std::move(target)), folder_(std::move(folder)) {
  if (auto idle = take_idle_link(target_)) {
    try {
      open_run(*idle, expect);
      link_ = std::move(idle);
      return;
    } catch (const Error& error) {
      // It may have broken while a person was asked.
      if (error.code() != "journal.copy_lost") throw;
    }
  }
  connect(expect);
}

CopySender::CopySender(std::unique_ptr<CopyLink> link, RunFolder folder)
    : target_(link->target()),
      folder_(std::move(folder)),
      link_(std::move(link)),
      may_connect_(false),
      sent_(own_size(kJournalName)) {
  note_report();
}

CopySender::~CopySender() {
  try {
    if (link_) link_->send(private_requests());
  } catch (const Error&) {
    return;  // those files go with their run
  }
}

void CopySender::note_report() {
  next_report_ = std::chrono::steady_clock::now() + (may_connect_ ? kBetweenReports : kBetweenReportsOfShard);
}

std::uint64_t CopySender::own_size(const std::string& name) const {
  std::error_code failed;
  const auto size = std::filesystem::file_size(folder_.path + "/" + name, failed);
  if (failed) cannot_read_own(folder_.path + "/" + name, failed.message());
  return size;
}

std::string CopySender::read_own(const std::string& name, std::uint64_t from, std::uint64_t size) const {
  std::ifstream file(folder_.path + "/" + name, std::ios::binary);
  std::string text(size, '\0');
  file.seekg(static_cast<std::streamoff>(from));
  file.read(text.data(), static_cast<std::streamsize>(size));
  if (!file) cannot_read_own(folder_.path + "/" + name, file.eof() ? "it was shortened" : errno_text(errno));
  return text;
}

void CopySender::open_run(CopyLink& link, Expect expect) {
  const auto until = std::chrono::steady_clock::now() + kPatienceWithLock;
  std::optional<CopyState> state;
  do {
    state = ask_about_run(link, expect == Expect::existing ? "open" : "create", folder_.id);
    if (!state)
      link.fail(
          "no longer exists; unless the run was continued there and was pruned since, --take-over makes a new one");
    if (state->word == "taken") {
      throw Error("journal.copy_taken", "the run " + folder_.id + " has a journal of its own on " + target_ +
                                            ": it was begun, resumed or abandoned there");
    }
    if (!state->is_beginning_of(folder_)) {
      throw Error("journal.copy_taken",
                  "the run " + folder_.id + " is with " + state->who + " now, and has its journal on " + target_);
    }
  } while (state->word == "busy" && std::chrono::steady_clock::now() < until);
  if (state->word != "ready")
    link.fail("is locked by another process there, such as a resume or an earlier connection");
  if (link.greeting().format < kFormat) link.fail("has an opshost that is too old to read it; upgrade that one");
  // All of them: a resume may use the name of a file again whose record was never written.
  values_.clear();
  private_files_.clear();
  std::error_code failed;
  for (auto entry = std::filesystem::directory_iterator(folder_.path + "/values", failed);
       !failed && entry != std::filesystem::directory_iterator(); entry.increment(failed))
    values_.push_back("values/" + entry->path().filename().string());
  if (failed) cannot_read_own(folder_.path + "/values", failed.message());
  sent_ = state->size;
  note_report();
}

void CopySender::connect(Expect expect) {
  if (!may_connect_) throw Error("journal.copy_lost", "the copy of the journal on " + target_ + " does not answer");
  auto link = std::make_unique<CopyLink>(copy_machine_named(target_));
  open_run(*link, expect);
  try {
    request_locks(*link, locked_, sharers_);
  } catch (const Error& error) {
    if (error.code() == "journal.copy_lost") throw;
    link->fail("was disconnected, and has lost a lock: " + error.message());
  }
  link_ = std::move(link);
}

/// The files only grow, or are deleted. A file of another user is left out.
std::string CopySender::private_requests() {
  std::string requests;
  if (!link_->greeting().shares_variables) return requests;
  std::set<std::string> present;
  std::error_code failed;
  for (const auto& entry : std::filesystem::directory_iterator(folder_.path, failed)) {
    const auto name = entry.path().filename().string();
    std::ifstream file;
    if (is_private_name(name)) file.open(entry.path(), std::ios::binary);
    if (!file.is_open()) continue;
    present.insert(name);
    auto text = (std::ostringstream() << file.rdbuf()).str();
    auto& known = private_files_[name];
    const auto offset = text.starts_with(known) ? known.size() : 0;
    if (text != known) requests += copy_request("private", text.substr(offset), name + " " + std::to_string(offset));
    known = std::move(text);
  }
  std::erase_if(private_files_, [&](const auto& file) {
    if (!present.contains(file.first)) requests += copy_request("forget", "", file.first);
    return !present.contains(file.first);
  });
  return requests;
}

void CopySender::send_up_to(std::uint64_t size) {
  // A resume may fail before its session names the new copy. The two journals would not know of each other.
  if (sent_ == 0 && size > 0 && read_run(folder_).history.journal_copy() != target_)
    link_->fail("is not named in the journal, so no records were sent to it");
  // One write, so that no part waits for the acknowledgement of another.
  auto requests = size > sent_ ? private_requests() : std::string();
  for (const auto& name : values_) requests += copy_request("value", read_own(name, 0, own_size(name)), name);
  const auto records = read_own(kJournalName, sent_, size > sent_ ? size - sent_ : 0);
  link_->send(requests + copy_request("records", records));
  const auto answer = link_->answer();
  is_revoked_ = answer == "revoked";
  if (is_revoked_) return link_.reset();
  if (answer != "synced") link_->fail("did not confirm its records");
  values_.clear();
  sent_ += records.size();
}

std::optional<Error> CopySender::attempt(const std::function<void()>& work) {
  const std::lock_guard turn(mutex_);
  // A connection may have broken long ago, while the machine is well.
  for (bool is_last = !link_; !left_; is_last = true) {
    try {
      if (!link_) connect(Expect::existing);
      work();
      break;
    } catch (const Error& error) {
      // The other errors are answers, such as a lock that is held.
      const bool is_broken = error.code().starts_with(is_optional_ ? "journal." : "journal.copy_");
      if (!is_broken) return error;
      link_.reset();
      if (is_last && is_optional_ && error.code() != "journal.copy_taken") left_ = error;
      if (is_last && !left_) return error;
    }
  }
  return std::nullopt;
}

void CopySender::make_optional() {
  const std::lock_guard turn(mutex_);
  is_optional_ = true;
}

std::optional<Error> CopySender::why_left() {
  const std::lock_guard turn(mutex_);
  return left_;
}

void CopySender::add_value(std::string name) {
  const std::lock_guard turn(mutex_);
  values_.push_back(std::move(name));
}

std::optional<Error> CopySender::catch_up(std::uint64_t size) {
  auto failure = attempt([&] { send_up_to(size); });
  note_report();
  return failure;
}

// Nothing waits for this. If a failure lasts, the next record meets it too, and reports it.
void CopySender::keep_alive() {
  if (is_revoked_) return note_report();
  (void)catch_up(0);
}

void CopySender::lock(const std::vector<std::string>& targets, const Sharers& sharers) {
  if (!may_connect_ || targets.empty()) return;
  const auto failure = attempt([&] {
    const std::set<std::string> known(locked_.begin(), locked_.end());
    auto wanted = targets;
    std::erase_if(wanted, [&known](const std::string& target) { return known.contains(target); });
    request_locks(*link_, wanted, sharers);
    locked_.insert(locked_.end(), wanted.begin(), wanted.end());
    sharers_.beside.append_range(sharers.beside);
    sharers_.passed.append_range(sharers.passed);
  });
  if (failure) throw Error(*failure);
}

void CopySender::unlock() {
  const std::lock_guard turn(mutex_);
  locked_.clear();
  try {
    if (link_ && may_connect_) link_->send(copy_request("unlock", ""));
  } catch (const Error&) {
    link_.reset();  // that frees the locks, too
  }
}

void CopySender::with_link(const std::function<void(CopyLink&)>& use) {
  auto failure = attempt([&] { use(*link_); });
  if (!failure) failure = why_left();
  if (failure) throw Error(*failure);
}

void CopySender::remove() {
  const std::lock_guard turn(mutex_);
  link_->send(copy_request("remove", ""));
  if (link_->answer() != "removed") link_->fail("did not confirm that it is deleted");
  link_.reset();
}

}  // namespace opshost::journal
