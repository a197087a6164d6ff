#include "bindings/mysql/placeholders.hpp"

#include <algorithm>
#include <vector>

#include "bindings/mysql/bind.hpp"
#include "bindings/mysql/syntax/lexer.hpp"

namespace opshost::mysql {

namespace {

/// The protocol counts placeholders in 16 bits, and Link::prepare_variables needs one itself.
constexpr std::size_t kMostPlaceholders = 65'534;
/// `IN ()` is a syntax error. Unlike with `IN (NULL)`, NOT IN is true for this.
constexpr const char* kEmptySet = "SELECT NULL FROM DUAL WHERE FALSE";

struct QuestionMark {
  std::size_t offset = 0;
  bool takes_list = false;  ///< it is the only token between the parentheses of IN
};

/// nullopt: the statement has an unclosed string, or one whose end depends on the session's sql_mode.
std::optional<std::vector<QuestionMark>> question_marks_of(const std::string& statement) {
  std::vector<syntax::Token> tokens;
  try {
    syntax::Lexer lexer(statement, syntax::ExecutableComments::are_code, syntax::Backslash::unknown);
    for (auto token = lexer.next(); token.kind != syntax::TokenKind::end; token = lexer.next()) tokens.push_back(token);
  } catch (const syntax::SqlFault&) {
    return std::nullopt;
  }
  std::vector<QuestionMark> marks;
  for (std::size_t i = 0; i < tokens.size(); ++i) {
    if (tokens[i].text != "?") continue;
    const bool is_alone = i >= 2 && i + 1 < tokens.size() && tokens[i - 1].text == "(" && tokens[i + 1].text == ")";
    marks.push_back({tokens[i].offset, is_alone && syntax::upper(tokens[i - 2].text) == "IN"});
  }
  return marks;
}

/// An empty Lua table arrives as a map.
bool is_list_value(const Value& value) {
  const auto* map = value.get_if<ValueMap>();
  return value.get_if<ValueList>() != nullptr || (map != nullptr && map->empty());
}

/// `element`: its position in the list that is value `number`; 0: it is that value itself.
void check_bindable(const Value& value, std::size_t number, std::size_t element) {
  const auto why = why_not_bindable(value, element == 0 ? "a statement" : "a list");
  if (why.empty()) return;
  throw Error("usage.argument", (element == 0 ? "" : "element " + std::to_string(element) + " of ") + "value " +
                                    std::to_string(number) + " is " + why +
                                    (element == 0 && is_list_value(value) ? ", and a list only for IN (?)" : ""));
}

ValueList with_lists_expanded(std::string& statement, const std::vector<QuestionMark>& marks, ValueList values) {
  ValueList all;
  std::string text;
  std::size_t copied = 0;
  for (std::size_t i = 0; i < marks.size(); ++i) {
    if (!marks[i].takes_list || !is_list_value(values[i])) {
      check_bindable(values[i], i + 1, 0);
      all.push_back(std::move(values[i]));
      continue;
    }
    text.append(statement, copied, marks[i].offset - copied);
    copied = marks[i].offset + 1;
    auto* list = values[i].get_if<ValueList>();
    const std::size_t count = list == nullptr ? 0 : list->size();
    if (count == 0) text += kEmptySet;
    for (std::size_t k = 0; k < count; ++k) {
      check_bindable((*list)[k], i + 1, k + 1);
      all.push_back(std::move((*list)[k]));
      text += k == 0 ? "?" : ",?";
    }
  }
  if (all.size() > kMostPlaceholders) {
    throw Error("usage.argument", "with its lists the statement has " + std::to_string(all.size()) +
                                      " values, and the limit is " + std::to_string(kMostPlaceholders) +
                                      "; split the list");
  }
  statement = text.append(statement, copied);
  return all;
}

}  // namespace

Error wrong_count_error(std::size_t placeholders, std::size_t values) {
  return Error("usage.argument",
               "the statement has " + std::to_string(placeholders) + " ? and " + std::to_string(values) +
                   " values; give one value for each ?" +
                   (values < placeholders ? ", and ops.null for NULL: Lua drops a nil at the end of a list" : ""));
}

ValueList values_to_bind(std::string& statement, std::optional<ValueList> values) {
  if (!values) return {};
  if (std::ranges::any_of(*values, is_list_value)) {
    const auto marks = question_marks_of(statement);
    if (!marks) {
      throw Error("usage.argument",
                  "a list cannot be bound, because a string in the statement is not closed, or has a backslash before "
                  "a quote; pass that string as a value");
    }
    if (marks->size() != values->size()) throw wrong_count_error(marks->size(), values->size());
    return with_lists_expanded(statement, *marks, std::move(*values));
  }
  for (std::size_t i = 0; i < values->size(); ++i) check_bindable((*values)[i], i + 1, 0);
  // Only the server knows which versioned comments are code.
  const bool may_lack_values = static_cast<std::size_t>(std::ranges::count(statement, '?')) > values->size() &&
                               !statement.contains("/*!") && !statement.contains("/*M!");
  const auto marks = may_lack_values ? question_marks_of(statement) : std::nullopt;
  if (marks && marks->size() > values->size()) throw wrong_count_error(marks->size(), values->size());
  return std::move(*values);
}

}  // namespace opshost::mysql
