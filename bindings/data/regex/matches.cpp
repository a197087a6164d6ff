#include "bindings/data/regex/matches.hpp"

#include <pcre2.h>

#include <algorithm>
#include <array>
#include <memory>
#include <new>
#include <string_view>

#include "bindings/data/limits.hpp"
#include "host/runtime/base/text/utf8.hpp"

namespace opshost::data::regex {

namespace {

/// PCRE2 counts its limits anew at each start position, so a callout also counts the steps of the whole search.
constexpr std::uint32_t kMatchLimit = 10'000'000;
constexpr std::uint32_t kHeapLimitKib = 256 * 1024;
constexpr std::size_t kMostSteps = 200'000'000;

template <class T>
using Owned = std::unique_ptr<T, void (*)(T*)>;

/// PCRE2 takes bytes as unsigned char, which may alias any type.
PCRE2_SPTR units_of(const std::string& text) { return reinterpret_cast<PCRE2_SPTR>(text.c_str()); }

std::string message_of(int code) {
  std::array<PCRE2_UCHAR, 256> buffer{};
  const int length = pcre2_get_error_message(code, buffer.data(), buffer.size());
  return {buffer.begin(), buffer.begin() + std::max(length, 0)};
}

struct Compiled {
  std::string pattern{};
  std::uint32_t flags = 0;
  Owned<pcre2_code> code{nullptr, pcre2_code_free};
  std::string problem{};
};

/// Keeps the last expression, because callers try one on each line of a file.
const Compiled& compiled(const std::string& pattern, std::uint32_t flags) {
  thread_local Compiled last;
  if (last.code && last.flags == flags && last.pattern == pattern) return last;
  int error = 0;
  PCRE2_SIZE offset = 0;
  last.pattern = pattern;
  last.flags = flags;
  last.code.reset(pcre2_compile(units_of(pattern), pattern.size(), flags, &error, &offset, nullptr));
  if (!last.code) last.problem = "is invalid at offset " + std::to_string(offset) + ": " + message_of(error);
  return last;
}

std::uint32_t flags_of(const std::string& pattern, const std::string& text, const RegexOptions& options) {
  std::uint32_t flags = PCRE2_AUTO_CALLOUT | PCRE2_NEVER_BACKSLASH_C;
  if (options.ignore_case) flags |= PCRE2_CASELESS;
  if (options.multiline) flags |= PCRE2_MULTILINE | PCRE2_ALT_CIRCUMFLEX;
  if (options.anchored) flags |= PCRE2_ANCHORED;
  return flags | (is_utf8(pattern) && is_utf8(text) ? PCRE2_UTF | PCRE2_UCP : PCRE2_NEVER_UTF);
}

void describe_groups(const pcre2_code* code, RegexMatches& found) {
  std::uint32_t groups = 0;
  std::uint32_t names = 0;
  std::uint32_t entry_size = 0;
  const char* entry = nullptr;
  pcre2_pattern_info(code, PCRE2_INFO_CAPTURECOUNT, &groups);
  pcre2_pattern_info(code, PCRE2_INFO_NAMECOUNT, &names);
  pcre2_pattern_info(code, PCRE2_INFO_NAMEENTRYSIZE, &entry_size);
  pcre2_pattern_info(code, PCRE2_INFO_NAMETABLE, static_cast<void*>(&entry));
  found.groups = groups;
  // An entry is the group's number in two bytes, then its name.
  for (std::uint32_t i = 0; i < names; ++i, entry += entry_size) {
    found.names[entry + 2] = (static_cast<unsigned char>(entry[0]) * 256) + static_cast<unsigned char>(entry[1]);
  }
}

/// An exception must not pass through PCRE2, so an interruption is returned as an error of the callout.
int count_step(pcre2_callout_block* /*block*/, void* counter) {
  std::size_t& steps = *static_cast<std::size_t*>(counter);
  if (++steps > kMostSteps) return PCRE2_ERROR_MATCHLIMIT;
  try {
    check_interrupt();
  } catch (const Interrupted&) {
    return PCRE2_ERROR_CALLOUT;
  }
  return 0;
}

void add_bounds(const PCRE2_SIZE* offsets, RegexMatches& found) {
  for (std::int64_t group = 0; group <= found.groups; ++group, offsets += 2) {
    const bool is_set = offsets[0] != PCRE2_UNSET;
    found.bounds.push_back(is_set ? static_cast<std::int64_t>(offsets[0]) + 1 : 0);
    found.bounds.push_back(is_set ? static_cast<std::int64_t>(offsets[1]) : 0);
  }
}

}  // namespace

RegexMatches find_matches(const std::string& pattern, const std::string& text, const RegexOptions& options) {
  const Compiled& expression = compiled(pattern, flags_of(pattern, text, options));
  const pcre2_code* code = expression.code.get();
  if (code == nullptr) return {.problem = expression.problem};
  RegexMatches found;
  describe_groups(code, found);
  const Owned<pcre2_match_data> data(pcre2_match_data_create_from_pattern(code, nullptr), pcre2_match_data_free);
  const Owned<pcre2_match_context> context(pcre2_match_context_create(nullptr), pcre2_match_context_free);
  if (!data || !context) throw std::bad_alloc();
  std::size_t steps = 0;
  pcre2_set_match_limit(context.get(), kMatchLimit);
  pcre2_set_heap_limit(context.get(), kHeapLimitKib);
  pcre2_set_callout(context.get(), count_step, &steps);
  PCRE2_SIZE start = 0;
  std::uint32_t after_empty = 0;
  for (std::int64_t count = 0; options.most <= 0 || count < options.most; ++count) {
    const int result = pcre2_match(code, units_of(text), text.size(), start, PCRE2_NO_UTF_CHECK | after_empty,
                                   data.get(), context.get());
    if (result == PCRE2_ERROR_NOMATCH) break;
    if (result == PCRE2_ERROR_CALLOUT) throw Interrupted();
    if (result < 0) return {.problem = "is too complex for this text: " + message_of(result)};
    if (found.bounds.size() > 4 * kMostParts) return {.problem = "has too many matches in this text"};
    const PCRE2_SIZE* offsets = pcre2_get_ovector_pointer(data.get());
    add_bounds(offsets, found);
    start = offsets[1];
    after_empty = offsets[0] == offsets[1] ? PCRE2_NOTEMPTY_ATSTART : 0;
  }
  return found;
}

std::string library_version() {
  std::array<char, 64> version{};
  pcre2_config(PCRE2_CONFIG_VERSION, version.data());
  const std::string_view text(version.data());
  return std::string(text.substr(0, text.find(' ')));
}

}  // namespace opshost::data::regex
