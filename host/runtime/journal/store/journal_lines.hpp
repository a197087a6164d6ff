#pragma once
// For readers of large journals, which look at lines without decoding them, and store how far they have come.
#include <cstdint>
#include <fstream>
#include <string>
#include <string_view>

#include "host/runtime/journal/store/run_store.hpp"

namespace opshost::journal {

/// A smaller journal is read whole. What a reader has stored is renewed when the journal has grown by as much.
inline constexpr std::uint64_t kLargeJournal = 1024UL * 1024;

/// The text after the first `before`, up to the next `after`; empty: one of them is missing. JSON is too slow to parse
/// here. A quote inside of a string is escaped, and the fields of a record come before those of its values.
inline std::string_view text_between(std::string_view line, std::string_view before, std::string_view after) {
  const auto first = line.find(before);
  if (first == std::string_view::npos) return {};
  line.remove_prefix(first + before.size());
  const auto end = line.find(after);
  return end == std::string_view::npos ? std::string_view() : line.substr(0, end);
}

/// True if the `outcome` record has a result, and no error.
inline bool has_result(std::string_view outcome) {
  return text_between(outcome, R"(,"id":)", ":").ends_with(R"(,"result")");
}

/// True if this line ends at `end`, which shows that the journal is still the same.
inline bool journal_has(const RunFolder& folder, JournalPlace end, const std::string& last_line) {
  if (end.bytes <= last_line.size()) return false;
  std::ifstream journal(folder.journal(), std::ios::binary);
  journal.seekg(static_cast<std::streamoff>(end.bytes - last_line.size() - 1));
  std::string line;
  return std::getline(journal, line) && !journal.eof() && line == last_line;
}

}  // namespace opshost::journal
