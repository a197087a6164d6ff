#include "host/runtime/journal/store/run_index.hpp"

#include <dirent.h>
#include <fcntl.h>
#include <sys/stat.h>

#include <algorithm>
#include <cerrno>
#include <cstdlib>
#include <ctime>
#include <memory>
#include <mutex>
#include <ranges>

#include "host/runtime/base/error.hpp"
#include "host/runtime/journal/store/index_file.hpp"
#include "host/runtime/journal/store/order_time.hpp"

namespace opshost::journal {

namespace {

constexpr std::int64_t kSecondsBetweenSweeps = 24L * 60 * 60;
constexpr std::size_t kLatestCompared = 50;
constexpr std::size_t kRollbacksCompared = 1000;
constexpr std::size_t kNoChange = SIZE_MAX;

std::vector<std::string> names_in(const std::string& runs) {
  std::vector<std::string> names;
  const std::unique_ptr<DIR, int (*)(DIR*)> folder(::opendir(runs.c_str()), ::closedir);
  while (folder) {
    errno = 0;
    const auto* entry = ::readdir(folder.get());
    if (entry == nullptr) break;
    if (const std::string_view name = entry->d_name; name != "." && name != "..") names.emplace_back(name);
  }
  if (errno != 0 && errno != ENOENT) not_readable(runs, errno);
  return names;
}

bool can_change_unseen(const IndexEntry& entry) {
  if (entry.has(trait::kNoResult | trait::kUnreadable | trait::kNoJournal)) return true;
  return entry.has(trait::kUnfinished) && !entry.has(trait::kScript);
}

/// The index, locked against other threads and processes.
class OpenIndex {
 public:
  OpenIndex() : guard_(mutex()), runs_(runs_folder()), file_(runs_), content_(content_for(runs_)) {
    file_.load(content_);
  }

  [[nodiscard]] const std::vector<IndexEntry>& entries() const { return content_.entries; }
  [[nodiscard]] bool lists_all() const { return content_.stamp != RunsStamp() && content_.stamp == stamp_of(runs_); }

  [[nodiscard]] RunFolder folder_of(const IndexEntry& entry) const {
    std::string id(entry.name());
    if (entry.has(trait::kLongName)) {
      const auto names = names_in(runs_);
      if (const auto found = std::ranges::find(names, id, index_key); found != names.end()) id = *found;
    }
    return {id, runs_ + "/" + id};
  }

  void bring_up_to_date(bool is_for_later_changes) {
    if (!lists_all() || std::abs(std::time(nullptr) - content_.swept_at) > kSecondsBetweenSweeps) return sweep();
    auto& all = content_.entries;
    std::size_t rollbacks = is_for_later_changes ? kRollbacksCompared : 0;
    for (std::size_t at = all.size(); at-- > 0;) {
      const bool may_continue =
          !all[at].has(trait::kScript) && (all[at].has(trait::kChanging) || !all[at].has(trait::kDone));
      const bool is_counted = may_continue && rollbacks > 0;
      if (is_counted) --rollbacks;
      if (is_counted || at + kLatestCompared >= all.size() || can_change_unseen(all[at]))
        replace(at, current_entry(folder_of(all[at]), &all[at]));
    }
  }

  RunFolder add(const std::function<RunFolder()>& create) {
    const bool listed_all = lists_all();
    auto folder = create();
    const auto now = stamp_of(runs_);
    // Some file systems do not count the folders. Elsewhere the count shows if another process has added one, too.
    if (!listed_all || (now.links != content_.stamp.links + 1 && now.links > 1)) return folder;
    content_.stamp = now;
    note(folder);
    save();
    return folder;
  }

  void update(const RunFolder& folder) {
    if (lists_all()) {
      note(folder);
    } else if (names_in(runs_).size() >= kFewestIndexed) {
      sweep();
    }
    save();
    // The next process then compares all entries.
    if (file_.is_out_of_reach()) (void)::utimensat(AT_FDCWD, runs_.c_str(), nullptr, 0);
  }

  void save() {
    if (first_changed_ != kNoChange) file_.save(content_, std::exchange(first_changed_, kNoChange));
  }

 private:
  static std::mutex& mutex() {
    static std::mutex one;
    return one;
  }

  /// It stays in memory between the queries of a process.
  static IndexContent& content_for(const std::string& runs) {
    static std::string known_runs;
    static IndexContent content;
    if (std::exchange(known_runs, runs) != runs) content = {};
    return content;
  }

  void replace(std::size_t at, const IndexEntry& entry) {
    if (std::exchange(content_.entries[at], entry) != entry) first_changed_ = std::min(first_changed_, at);
  }

  void note(const RunFolder& folder) {
    auto& all = content_.entries;
    const auto entry = current_entry(folder, nullptr);
    const auto place = std::ranges::lower_bound(all, entry.name(), {}, &IndexEntry::name);
    const auto at = static_cast<std::size_t>(place - all.begin());
    if (place != all.end() && place->name() == entry.name()) return replace(at, entry);
    all.insert(place, entry);
    first_changed_ = std::min(first_changed_, at);
  }

  void sweep() {
    const auto stamp = stamp_of(runs_);  // before the list, so that a change in between is seen next time
    auto& known = content_.entries;
    std::ranges::sort(known, {}, &IndexEntry::name);  // a torn file may have any order
    auto names = names_in(runs_);
    std::ranges::sort(names);
    std::vector<IndexEntry> all;
    all.reserve(names.size() + kFewestIndexed);
    for (const auto& name : names) {
      const auto key = index_key(name);
      const auto old = std::ranges::lower_bound(known, std::string_view(key), {}, &IndexEntry::name);
      all.push_back(
          current_entry({name, runs_ + "/" + name}, old != known.end() && old->name() == key ? &*old : nullptr));
    }
    std::ranges::sort(all, {}, &IndexEntry::name);
    content_ = {.stamp = stamp, .swept_at = std::time(nullptr), .entries = std::move(all)};
    first_changed_ = 0;
  }

  std::lock_guard<std::mutex> guard_;
  std::string runs_;
  IndexFile file_;
  IndexContent& content_;
  std::size_t first_changed_ = kNoChange;
};

/// Tests an entry against the part of the query that is about the content of a run.
auto entry_filter(const RunQuery& query) {
  std::vector<std::uint32_t> procedures;
  for (const auto& name : query.procedures) procedures.push_back(name_hash(name));
  const auto targets = query.target.empty() ? 0 : target_bit(query.target);
  const auto project = name_hash(query.project);
  const auto after = time_number(query.active_after);
  const auto before = time_number(query.ended_before);
  return [=, &query](const IndexEntry& entry) {
    if (entry.has(query.without | trait::kNoJournal)) return false;
    if (entry.has(trait::kUnreadable)) return true;
    // The shards of a fleet in progress write journals of their own, so its last record may be old.
    const bool is_active = after == 0 || entry.last_time > after || entry.has(trait::kNoResult);
    const bool has_ended = before == 0 || entry.last_time < before || entry.has(trait::kAheadOfClock);
    return (query.with == 0 || entry.has(query.with)) && is_active && has_ended &&
           (entry.targets & targets) == targets && (query.project.empty() || entry.project == project) &&
           (procedures.empty() || std::ranges::contains(procedures, entry.procedure));
  };
}

bool has_part(std::string_view id, std::string_view part) {
  return id.starts_with(part) || (id.ends_with(part) && id[id.size() - part.size() - 1] == '-');
}

}  // namespace

std::vector<FoundRun> find_runs(const RunQuery& query) {
  OpenIndex index;
  index.bring_up_to_date(query.is_for_later_changes);
  index.save();
  auto first = index.entries().begin();
  auto end = index.entries().end();
  if (const auto key = index_key(query.after_run); !key.empty() && query.oldest_first) {
    first = std::ranges::upper_bound(first, end, std::string_view(key), {}, &IndexEntry::name);
  } else if (!key.empty()) {
    end = std::ranges::lower_bound(first, end, std::string_view(key), {}, &IndexEntry::name);
  }
  const auto accepts = entry_filter(query);
  std::vector<FoundRun> found;
  while (first != end && found.size() < query.most) {
    const auto& entry = query.oldest_first ? *first++ : *--end;
    if (!accepts(entry)) continue;
    const auto& part = query.part_of_id;
    if (part.empty() ||
        (entry.has(trait::kLongName) ? has_part(index.folder_of(entry).id, part) : has_part(entry.name(), part)))
      found.push_back({index.folder_of(entry), entry.traits});
  }
  return found;
}

std::optional<RunFolder> first_run(RunQuery query, const std::function<bool(const RunFolder&)>& accepts) {
  for (query.most = 64;; query.most *= 4) {
    const auto page = find_runs(query);
    for (const auto& run : page) {
      if (accepts(run.folder)) return run.folder;
    }
    if (page.size() < query.most) return std::nullopt;
    query.after_run = page.back().folder.id;
  }
}

std::string latest_indexed_time() {
  OpenIndex index;
  index.bring_up_to_date(false);
  index.save();
  std::string of_ids;
  std::uint64_t of_records = 0;
  for (const auto& entry : std::views::reverse(index.entries())) {
    if (of_ids.empty() && id_at(entry.name()) == entry.name()) of_ids = time_of_id(entry.name());
    if (entry.last_time != UINT64_MAX) of_records = std::max(of_records, entry.last_time);
  }
  return std::max(of_ids, time_of_id(std::to_string(of_records)));
}

RunFolder add_to_index(const std::function<RunFolder()>& create) { return OpenIndex().add(create); }

void update_index(const RunFolder& folder) {
  try {
    OpenIndex().update(folder);
  } catch (const Error&) {
    return;  // runs/ cannot be listed, which every query reports
  }
}

}  // namespace opshost::journal
