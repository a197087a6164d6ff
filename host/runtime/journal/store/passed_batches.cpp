#include "host/runtime/journal/store/passed_batches.hpp"

#include <cerrno>
#include <filesystem>
#include <map>
#include <unordered_map>
#include <utility>

#include "host/runtime/journal/store/journal_lines.hpp"
#include "host/runtime/journal/store/shared_files.hpp"

namespace opshost::journal {

namespace {

/// Increase it if other records are left out.
constexpr std::uint64_t kPassedVersion = 1;

/// Whole lines of a journal.
struct LineSpan {
  std::uint64_t first_byte = 0;
  JournalPlace end;
};
/// The ends of the parts that are left out, by their first bytes.
using PassedParts = std::map<std::uint64_t, JournalPlace>;

class BatchScanner {
 public:
  explicit BatchScanner(PassedParts& passed) : passed_(passed) {}

  void add(std::string_view line, const LineSpan& span) {
    const auto kind = text_between(line, R"(,"k":")", "\"");
    if (kind == "fact" || kind == "mark") return add_note(line, span);
    if (calls_.empty()) return;
    // An edit has made it an ordinary step, whose resume needs all its changes.
    if (kind == "call") calls_.erase(std::string(text_between(line, R"(,"path":")", "\",\"")));
    if (kind == "intent") return add_intent(line, span);
    if (kind != "note" && kind != "outcome") return;
    const auto change = open_.find(std::string(text_between(line, R"(,"id":)", ",")));
    if (change == open_.end()) return;
    change->second.lines.push_back(span);
    if (kind == "note") return;
    if (has_result(line)) add_success(std::move(change->second));
    open_.erase(change);
  }

 private:
  using Lines = std::vector<LineSpan>;
  struct OpenChange {
    std::string step;
    std::string call;
    Lines lines;
  };

  /// stdlib/internal/journal/notes.lua declares these two notes.
  void add_note(std::string_view line, const LineSpan& span) {
    const auto owner = text_between(line, R"(,"owner":")", "\"");
    const bool is_cursor = owner == "batch_cursor";
    if (!is_cursor && owner != "variables") return;
    const std::string step(
        text_between(line, is_cursor ? R"(,"path":"cursor of )" : R"(,"path":"variables of )", "\",\""));
    if (is_cursor && !step.empty()) calls_.try_emplace(step);
    if (calls_.contains(step)) replace(notes_[std::string(owner) + " " + step], {span});
  }

  void add_intent(std::string_view line, const LineSpan& span) {
    std::string step(text_between(line, R"(,"step":")", R"(","function":)"));
    const auto end_of_call = line.rfind(R"(,"repeatable":true,)");
    if (end_of_call == std::string_view::npos || !calls_.contains(step)) return;
    const auto subject = text_between(line, R"(,"subject":")", R"(","arguments":)");
    const bool is_statement = subject.starts_with("mysql ") || subject.contains(" > mysql ");
    const auto first = line.find(R"(,"function":)");
    const auto call = is_statement ? subject : line.substr(first, end_of_call - first);
    open_[std::string(text_between(line, R"(,"id":)", ","))] = {std::move(step), std::string(call), {span}};
  }

  void add_success(OpenChange change) {
    const auto [latest, is_first] = calls_[change.step].try_emplace(std::move(change.call));
    // Parallel changes end in any order, and a resume needs the highest id.
    const bool is_latest =
        latest->second.empty() || latest->second.front().first_byte < change.lines.front().first_byte;
    if (!is_first && is_latest) replace(latest->second, std::move(change.lines));
  }

  void replace(Lines& kept, Lines newer) {
    for (const auto& span : std::exchange(kept, std::move(newer))) pass(span);
  }

  /// Joins adjacent parts, so that their number does not grow with the batches.
  void pass(LineSpan span) {
    if (const auto next = passed_.extract(span.end.bytes)) span.end = next.mapped();
    const auto after = passed_.upper_bound(span.first_byte);
    const bool continues = after != passed_.begin() && std::prev(after)->second.bytes == span.first_byte;
    (continues ? std::prev(after)->second : passed_[span.first_byte]) = span.end;
  }

  PassedParts& passed_;
  /// By each step that has a cursor: the latest success of each call; no lines: it has only its first one.
  std::unordered_map<std::string, std::unordered_map<std::string, Lines>> calls_;
  std::unordered_map<std::string, OpenChange> open_;  ///< by id
  std::unordered_map<std::string, Lines> notes_;      ///< the latest one of each owner and step
};

/// How far the journal is scanned, and what is left out up to there.
struct Scanned {
  JournalPlace end;
  std::string last_line;
  PassedParts passed;
};

std::string passed_path(const RunFolder& folder) { return folder.path + "/passed-batches"; }

/// The file has a header, the last line that was scanned, and a record for each part. If it is missing, damaged or of
/// another journal, nothing is scanned yet.
Scanned load_scanned(const RunFolder& folder) {
  std::ifstream file(passed_path(folder), std::ios::binary);
  std::string line;
  const auto header = std::getline(file, line) ? decode(line) : std::nullopt;
  if (!header || header->count("version") != kPassedVersion) return {};
  Scanned scanned{.end = {.bytes = header->count("bytes"), .records = header->number}, .last_line = {}, .passed = {}};
  if (!std::getline(file, scanned.last_line) || !journal_has(folder, scanned.end, scanned.last_line)) return {};
  while (std::getline(file, line)) {
    const auto part = decode(line);
    if (!part || part->count("to") <= part->count("from") || part->count("to") > scanned.end.bytes) return {};
    scanned.passed[part->count("from")] = {.bytes = part->count("to"), .records = part->number};
  }
  return scanned.passed.size() == header->count("parts") ? scanned : Scanned();
}

void store_scanned(const RunFolder& folder, const Scanned& scanned) {
  const auto time = utc_now();
  auto text = encode({.number = scanned.end.records,
                      .time = time,
                      .kind = "scanned",
                      .fields = {{"version", kPassedVersion},
                                 {"bytes", scanned.end.bytes},
                                 {"parts", static_cast<std::uint64_t>(scanned.passed.size())}}});
  text.append(scanned.last_line) += '\n';
  for (const auto& [first_byte, end] : scanned.passed) {
    text += encode(
        {.number = end.records, .time = time, .kind = "passed", .fields = {{"from", first_byte}, {"to", end.bytes}}});
  }
  (void)replace_state_file(passed_path(folder), text);  // without it, the next reader only takes longer
}

PassedParts passed_parts(const RunFolder& folder) {
  std::error_code unreadable;
  const auto size = std::filesystem::file_size(folder.journal(), unreadable);
  if (unreadable || size < kLargeJournal) return {};
  auto scanned = load_scanned(folder);
  const auto known_bytes = scanned.end.bytes;
  BatchScanner scanner(scanned.passed);
  read_journal_lines(folder, scanned.end, [&](std::uint64_t number, std::string_view line) {
    const LineSpan span{scanned.end.bytes, {.bytes = scanned.end.bytes + line.size() + 1, .records = number}};
    scanner.add(line, span);
    scanned.end = span.end;
    scanned.last_line = line;
  });
  // Each reader scans the rest again, and a resume has several.
  constexpr std::uint64_t kLongestRest = 64UL * 1024;
  if (scanned.end.bytes >= known_bytes + kLongestRest) store_scanned(folder, scanned);
  return std::move(scanned.passed);
}

}  // namespace

JournalPlace read_lines_for_resume(const RunFolder& folder,
                                   const std::function<void(std::uint64_t, std::string_view)>& each) {
  const auto passed = passed_parts(folder);
  if (passed.empty()) return read_journal_lines(folder, {}, each);
  std::ifstream journal(folder.journal(), std::ios::binary);
  if (!journal) not_readable(folder.journal(), errno);
  JournalPlace place;
  std::string line;
  for (const auto& [first_byte, end] : passed) {
    journal.seekg(static_cast<std::streamoff>(place.bytes));
    for (; place.bytes < first_byte; place.bytes += line.size() + 1) {
      // The reader of the whole lines reports the damage.
      if (!std::getline(journal, line) || intact_number(line) != place.records + 1)
        return read_journal_lines(folder, place, each);
      each(++place.records, line);
    }
    place = end;
  }
  return read_journal_lines(folder, place, each);
}

std::vector<Record> read_records_for_resume(const RunFolder& folder) {
  std::vector<Record> records;
  read_lines_for_resume(
      folder, [&](std::uint64_t number, std::string_view line) { records.push_back(record_in(folder, number, line)); });
  return records;
}

}  // namespace opshost::journal
