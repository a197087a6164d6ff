#include "host/runtime/journal/copy/fetch.hpp"

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <map>
#include <sstream>

#include "host/runtime/base/os/replace_file.hpp"
#include "host/runtime/journal/copy/machine.hpp"
#include "host/runtime/journal/store/run_index.hpp"
#include "host/runtime/journal/store/shared_files.hpp"

namespace opshost::journal {

namespace {

namespace fs = std::filesystem;

constexpr const char* kFetchedJournal = "journal.jsonl";
constexpr const char* kFetchedMark = "/fetched";

using FetchedFiles = std::map<std::string, std::string>;

/// What this process has fetched.
struct Fetched {
  std::string temporary;
  std::map<std::string, Descriptor> locks;         ///< by the path of the run
  std::map<std::string, std::uintmax_t> new_runs;  ///< the size of the journal, by the path of the run

  Fetched() = default;
  Fetched(const Fetched&) = delete;
  Fetched& operator=(const Fetched&) = delete;
  ~Fetched() {
    locks.clear();
    std::error_code ignored;
    if (!temporary.empty()) fs::remove_all(temporary, ignored);
    for (const auto& [path, size] : new_runs) {
      try {
        const auto lock = lock_run({"", path});
        if (lock && fs::file_size(path + "/" + kFetchedJournal, ignored) == size) fs::remove_all(path, ignored);
      } catch (const Error&) {
        continue;  // the next command that needs the run fetches it again
      }
    }
  }
};

Fetched& all_fetched() {
  static Fetched fetched;
  return fetched;
}

FetchedFiles receive_files(CopyLink& link, const std::string& id) {
  link.send(copy_request("fetch", "", id));
  FetchedFiles files;
  for (auto line = link.answer(); line != "end"; line = link.answer()) {
    std::istringstream words(line);
    std::string word;
    std::size_t size = 0;
    std::string name;
    const bool is_file = words >> word >> size >> name && word == "file" && !name.contains('\0');
    if (!is_file || !(name == kFetchedJournal || is_value_name(name) || is_private_name(name)))
      link.not_understood(line);
    files[name] = link.text(size);
  }
  if (!files.contains(kFetchedJournal)) link.fail("no longer exists");
  return files;
}

/// Returns the number of records. Throws if one is damaged, or keeps a value outside of the run's folder.
std::uint64_t checked_count(const RunFolder& folder, const std::string& target) {
  const auto check = [&](const Value* value) {
    if (value == nullptr || value->field("$file") == nullptr || is_value_name(text_field(*value, "$file"))) return;
    throw Error("journal.damaged", "the journal of the run " + folder.id + " on " + target +
                                       " names a file outside of its folder; abandon the run on that machine");
  };
  const auto records = read_records(folder);
  for (const auto& record : records) {
    for (const auto& [name, value] : record.fields) {
      check(&value);
      check(value.field("document"));
    }
  }
  if (records.empty()) throw Error("journal.damaged", "the run " + folder.id + " has no record on " + target);
  return records.size();
}

RunFolder write_temporary(const std::string& id, const FetchedFiles& files) {
  check_run_id(id);
  auto& temporary = all_fetched().temporary;
  std::error_code failed;
  if (temporary.empty()) {
    auto path = (fs::absolute(fs::temp_directory_path(failed) / "opshost-fetched.XXXXXX")).string();
    if (::mkdtemp(path.data()) == nullptr) check_written(path, errno);
    temporary = path;
  }
  RunFolder folder{id, temporary + "/" + id};
  all_fetched().locks.erase(folder.path);
  fs::remove_all(folder.path, failed);
  fs::create_directories(folder.path + "/values", failed);
  for (const auto& [name, text] : files) {
    if (is_private_name(name)) continue;
    if (!(std::ofstream(folder.path + "/" + name, std::ios::binary) << text << std::flush))
      check_written(folder.path + "/" + name, errno);
  }
  return folder;
}

/// The mark comes first and the journal last, so that no crash leaves a fetched journal that counts as an own one.
void write_durably(const RunFolder& folder, const FetchedFiles& files, std::uint64_t count) {
  check_written(folder.path, replace_state_file(folder.path + kFetchedMark, std::to_string(count) + "\n"));
  for (const auto& [name, text] : files) {
    const auto path = folder.path + "/" + name;
    if (is_private_name(name)) check_written(path, replace_file(path, text));
    if (is_value_name(name)) check_written(path, replace_state_file(path, text));
  }
  check_written(folder.journal(), replace_state_file(folder.journal(), files.at(kFetchedJournal)));
}

}  // namespace

RunFolder fetch_for_reading(CopyLink& link, const std::string& id, bool is_connected) {
  auto folder = write_temporary(id, receive_files(link, id));
  checked_count(folder, link.target());
  if (auto lock = is_connected ? lock_run(folder) : std::nullopt) all_fetched().locks[folder.path] = std::move(*lock);
  return folder;
}

RunFolder fetch_into_state(CopyLink& link, const std::string& id, bool is_connected) {
  const auto files = receive_files(link, id);
  const auto count = checked_count(write_temporary(id, files), link.target());
  auto& fetched = all_fetched();
  RunFolder folder{id, state_folder() + "/runs/" + id};
  const bool is_new = !run_with_id(id) || fetched.new_runs.contains(folder.path);
  make_private_folder(folder.path + "/values");
  fetched.locks.erase(folder.path);
  auto lock = lock_run(folder);
  if (!lock) throw Error("procedure.run_busy", "another process is using the run " + id + "; wait until it has ended");
  // It may have the outcomes of changes that were on their way at the takeover.
  std::error_code ignored;
  if (!is_new) fs::copy_file(folder.journal(), folder.path + "/journal.replaced", ignored);
  fs::remove(folder.path + "/condensed.jsonl", ignored);
  write_durably(folder, files, count);
  update_index(folder);
  if (is_new) fetched.new_runs[folder.path] = files.at(kFetchedJournal).size();
  if (is_connected) fetched.locks[folder.path] = std::move(*lock);
  return folder;
}

std::uint64_t fetched_records(const RunFolder& folder) {
  std::uint64_t count = 0;
  std::ifstream(folder.path + kFetchedMark) >> count;
  return count;
}

bool awaits_takeover(const RunFolder& folder, const History& history) {
  const auto count = fetched_records(folder);
  return count > 0 && history.last_number() <= count;
}

bool is_private_name(std::string_view name) {
  constexpr std::array kBeginnings{"variables-", "reads-", "generated-", "secrets-", "digest-key"};
  return name.find_first_of("/. ") == std::string_view::npos &&
         std::ranges::any_of(kBeginnings, [name](const char* beginning) { return name.starts_with(beginning); });
}

}  // namespace opshost::journal
