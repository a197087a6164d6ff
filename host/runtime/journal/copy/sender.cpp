#include "host/runtime/journal/copy/sender.hpp"

#include <cerrno>
#include <filesystem>
#include <fstream>
#include <sstream>

#include "host/runtime/base/digest.hpp"
#include "host/runtime/base/text/output_text.hpp"

namespace opshost::journal {

namespace {

constexpr auto kBetweenReports = std::chrono::seconds(15);
constexpr const char* kJournalName = "journal.jsonl";

[[noreturn]] void cannot_read_own(const std::string& path, const std::string& why) {
  throw Error("journal.copy_lost", "cannot read " + path + " for the copy of the journal: " + why);
}

}  // namespace

CopySender::CopySender(std::string target, RunFolder folder, Expect expect)
    : target_(std::move(target)), folder_(std::move(folder)) {
  connect(expect);
}

CopySender::CopySender(std::unique_ptr<CopyLink> link, RunFolder folder)
    : target_(link->target()),
      folder_(std::move(folder)),
      link_(std::move(link)),
      may_connect_(false),
      sent_(own_size(kJournalName)),
      next_report_(std::chrono::steady_clock::now() + kBetweenReports) {}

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

void CopySender::connect(Expect expect) {
  if (!may_connect_) throw Error("journal.copy_lost", "the copy of the journal on " + target_ + " does not answer");
  auto link = std::make_unique<CopyLink>(target_, folder_.id);
  link->send(expect == Expect::existing ? "open\n" : "create\n");
  const auto answer = link->answer();
  if (answer == "busy") link->fail("is locked by another process there, such as a resume or an earlier connection");
  if (answer == "missing")
    link->fail(
        "no longer exists; unless the run was continued there and was pruned since, --take-over makes a new one");
  std::istringstream words(answer);
  std::string word;
  std::uint64_t format = 0;
  std::uint64_t size = 0;
  std::string sha256;
  const bool is_there = words >> word >> format >> size >> sha256 && word == "ready";
  if (!is_there && answer != "taken") link->fail("answers \"" + one_line(answer, 80) + "\", which is not understood");
  if (!is_there || size > own_size(kJournalName) || sha256_hex(read_own(kJournalName, 0, size)) != sha256) {
    throw Error("journal.copy_taken", "the run " + folder_.id + " has a journal of its own on " + target_ +
                                          ": it was begun, resumed or abandoned there");
  }
  if (format < kFormatWithCopy) link->fail("has an opshost that is too old to resume it; upgrade that one");
  // All of them: a resume may use the name of a file again whose record was never written.
  values_.clear();
  std::error_code failed;
  for (auto entry = std::filesystem::directory_iterator(folder_.path + "/values", failed);
       !failed && entry != std::filesystem::directory_iterator(); entry.increment(failed))
    values_.push_back("values/" + entry->path().filename().string());
  if (failed) cannot_read_own(folder_.path + "/values", failed.message());
  sent_ = size;
  link_ = std::move(link);
  next_report_ = std::chrono::steady_clock::now() + kBetweenReports;
}

void CopySender::send_up_to(std::uint64_t size) {
  if (!link_) connect(Expect::existing);
  // After an exception the link is gone.
  auto link = std::move(link_);
  // A resume may fail before its session names the new copy. The two journals would not know of each other.
  if (sent_ == 0 && size > 0 && read_run(folder_).history.journal_copy() != target_)
    link->fail("is not named in the journal, so no records were sent to it");
  for (const auto& name : values_) {
    const auto text = read_own(name, 0, own_size(name));
    link->send("value " + std::to_string(text.size()) + " " + name + "\n" + text);
  }
  const auto records = read_own(kJournalName, sent_, size > sent_ ? size - sent_ : 0);
  link->send("records " + std::to_string(records.size()) + "\n" + records);
  if (link->answer() != "synced") link->fail("did not confirm its records");
  values_.clear();
  sent_ += records.size();
  link_ = std::move(link);
  next_report_ = std::chrono::steady_clock::now() + kBetweenReports;
}

std::optional<Error> CopySender::catch_up(std::uint64_t size) {
  // A connection may have broken long ago, while the machine is well.
  for (bool is_last = !link_;; is_last = true) {
    try {
      send_up_to(size);
      return std::nullopt;
    } catch (const Error& error) {
      if (is_last) return error;
    }
  }
}

void CopySender::keep_alive() {
  // Nothing waits for this. If the failure lasts, the next record meets it too, and reports it.
  if (catch_up(sent_)) next_report_ = std::chrono::steady_clock::now() + kBetweenReports;
}

void CopySender::remove() {
  link_->send("remove 0\n");
  if (link_->answer() != "removed") link_->fail("did not confirm that it is deleted");
}

}  // namespace opshost::journal
