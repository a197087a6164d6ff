#include "host/runtime/plan/made_diffs.hpp"

#include <map>
#include <set>
#include <utility>

#include "host/runtime/base/digest.hpp"
#include "host/runtime/journal/records.hpp"
#include "host/runtime/plan/checkouts.hpp"

namespace opshost::gate::made_diffs {

namespace {

constexpr const char* kNoDifference = "";

struct MadeDiffs {
  std::map<std::pair<std::string, std::string>, std::set<std::string>> digests;  ///< by step and file
  std::set<std::size_t> sent;
};

MadeDiffs& made() {
  static MadeDiffs known;
  return known;
}

}  // namespace

void note(const std::string& step, const std::string& file, const std::optional<std::string>& lines) {
  made().digests[{step, file}].insert(lines ? sha256_hex(*lines) : kNoDifference);
  if (!checkouts::has_moved()) return;
  made().digests[{step, checkouts::planned(file)}].insert(lines ? sha256_hex(checkouts::planned(*lines))
                                                                : kNoDifference);
}

void note_sent(std::size_t number) { made().sent.insert(number); }

std::optional<std::string> file_with_other_diff(const Value& change, std::size_t number, const std::string& step) {
  const auto* diff = change.field("diff");
  const auto* compared = diff == nullptr ? nullptr : diff->field("compared");
  if (compared == nullptr || *compared != Value(true) || made().sent.contains(number)) return std::nullopt;
  auto file = text_field(*diff, "file");
  const auto found = made().digests.find({step, file});
  const bool is_made =
      found != made().digests.end() &&
      (found->second.contains(kNoDifference) || found->second.contains(sha256_hex(text_field(*diff, "lines"))));
  if (is_made) return std::nullopt;
  return file;
}

}  // namespace opshost::gate::made_diffs
