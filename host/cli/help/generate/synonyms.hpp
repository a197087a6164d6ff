#pragma once
// One name for each idea: words that declarations must not use, with their replacements.
#include <span>
#include <string_view>
#include <vector>

namespace opshost::docs {

/// Where a word is used. It may be right in one place and banned in another: `limit` is right for memory, but for a
/// fan-out the word is `parallel`.
enum class Place : unsigned {
  function = 1U << 0U,  ///< of a module, or a method
  parameter = 1U << 1U,
  option = 1U << 2U,     ///< a field of a record a script writes
  answer = 1U << 3U,     ///< a field of a record a script reads
  detail = 1U << 4U,     ///< a field of an error's detail
  choice = 1U << 5U,     ///< of an enumeration
  error_code = 1U << 6U  ///< its parts between points
};

constexpr unsigned operator|(Place left, Place right) {
  return static_cast<unsigned>(left) | static_cast<unsigned>(right);
}
constexpr unsigned operator|(unsigned left, Place right) { return left | static_cast<unsigned>(right); }

enum class Match : unsigned char {
  whole,       ///< the name equals the word
  first_word,  ///< or begins with it: remove_container
  any_word,    ///< or contains it: old_master
};

struct Synonym {
  std::string_view banned;
  std::string_view instead;  ///< the replacement, as the message shows it: "`cwd`", "`delete`"
  unsigned places = 0;
  Match match = Match::whole;
  /// Banned only beside one of these names (fields of the same record, choices of the same enumeration). Empty: always.
  std::vector<std::string_view> beside{};
  /// Banned only in this module. Empty: in all.
  std::string_view module{};
};

/// What people say, and the word of the declarations: "upload" and "copy". For the search in the help.
struct EverydayWord {
  std::string_view asked;
  std::string_view ours;
};
std::span<const EverydayWord> everyday_words();

/// The whole vocabulary, in one table.
std::span<const Synonym> synonyms();

/// True if `synonym` bans `name` at this place, in this module, beside `siblings`.
bool is_banned(const Synonym& synonym, std::string_view name, Place place, std::string_view module,
               std::span<const std::string_view> siblings);

}  // namespace opshost::docs
