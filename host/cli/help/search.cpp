#include "host/cli/help/search.hpp"

#include <algorithm>
#include <array>
#include <cctype>
#include <set>
#include <string_view>
#include <utility>

#include "host/cli/help/generate/synonyms.hpp"
#include "host/cli/help/words.hpp"
#include "host/runtime/base/text/text.hpp"
#include "host/runtime/lua/source/script_files.hpp"

namespace opshost::docs {

namespace {

constexpr std::array<std::string_view, 48> kFillers{
    "a",    "an",  "and",   "all",  "are", "at",   "by",   "can",   "did",   "do",   "does", "for",
    "from", "get", "has",   "have", "how", "i",    "in",   "is",    "it",    "its",  "look", "make",
    "many", "me",  "my",    "need", "of",  "on",   "one",  "or",    "see",   "show", "some", "that",
    "the",  "to",  "using", "want", "was", "what", "when", "where", "which", "who",  "why",  "with"};

/// Matches the beginnings of words: "plan" matches "planned", "lag" does not match "flag".
bool has_word_beginning(const std::string& text, const std::string& word) {
  for (auto at = text.find(word); at != std::string::npos; at = text.find(word, at + 1)) {
    if (at == 0 || std::isalnum(static_cast<unsigned char>(text[at - 1])) == 0) return true;
  }
  return false;
}

/// True if the word stands there alone: "run" in "local.run", not in "running".
bool has_whole_word(const std::string& text, const std::string& word) {
  for (auto at = text.find(word); at != std::string::npos; at = text.find(word, at + 1)) {
    const auto end = at + word.size();
    const bool begins = at == 0 || std::isalnum(static_cast<unsigned char>(text[at - 1])) == 0;
    if (begins && (end == text.size() || std::isalnum(static_cast<unsigned char>(text[end])) == 0)) return true;
  }
  return false;
}

/// "restarting", "restarted" and "restarts" as "restart".
std::string stem(const std::string& word) {
  constexpr std::size_t kShortest = 3;
  for (const std::string_view ending : {"ing", "ed", "s"}) {
    if (!word.ends_with(ending) || word.size() < kShortest + ending.size()) continue;
    std::string found = word.substr(0, word.size() - ending.size());
    const std::size_t end = found.size();
    if (ending != "s" && end > kShortest && found[end - 1] == found[end - 2]) found.pop_back();  // "stopping"
    return found;
  }
  return word;
}

/// The word and those that mean the same here.
using Meanings = std::vector<std::string>;

Meanings meanings_of(const std::string& word) {
  Meanings all{word};
  if (const auto found = stem(word); found != word) all.push_back(found);
  const std::size_t forms = all.size();
  for (const auto& [asked, ours] : everyday_words()) {
    for (std::size_t i = 0; i < forms; ++i) {
      if (all[i] == asked) all.emplace_back(ours);
      if (all[i] == ours) all.emplace_back(asked);
    }
  }
  for (const Synonym& synonym : synonyms()) {
    if (synonym.banned != word || !synonym.beside.empty()) continue;
    for (auto quote = synonym.instead.find('`'); quote != std::string_view::npos;) {
      const auto end = synonym.instead.find('`', quote + 1);
      all.emplace_back(synonym.instead.substr(quote + 1, end - quote - 1));
      quote = end == std::string_view::npos ? end : synonym.instead.find('`', end + 1);
    }
  }
  return all;
}

/// The words that say what is wanted; all of them if none does.
std::vector<Meanings> wanted(std::span<const std::string> words) {
  std::vector<Meanings> telling;
  std::vector<Meanings> all;
  bool has_long_word = false;
  for (const auto& word : words) {
    const auto lower = lower_case(word);
    const bool is_number = std::all_of(lower.begin(), lower.end(), [](char c) { return c >= '0' && c <= '9'; });
    const bool is_filler = is_number || std::find(kFillers.begin(), kFillers.end(), lower) != kFillers.end();
    all.push_back({lower});
    if (is_filler) continue;
    telling.push_back(meanings_of(lower));
    has_long_word = has_long_word || lower.size() > 2;
  }
  return has_long_word ? telling : all;
}

class Search {
 public:
  explicit Search(std::span<const std::string> words) : words_(wanted(words)) {}

  /// Adds the row if every word is found in it, or the first one in its name. What stands in its name counts most.
  void look(const std::string& name, const std::string& type, const std::string& doc, const std::string& more = {}) {
    constexpr int kIsName = 6;
    constexpr int kInName = 4;
    constexpr int kInDoc = 2;
    const std::string in_name = lower_case(name);
    const std::string in_doc = is_short() ? "" : lower_case(doc);
    const std::string in_more = is_short() ? "" : lower_case(more);
    int score = 0;
    std::size_t matched = 0;
    for (const auto& meanings : words_) {
      int best = 0;
      for (const auto& word : meanings) {
        if (has_word_beginning(in_name, word)) best = std::max(best, has_whole_word(in_name, word) ? kIsName : kInName);
        if (has_word_beginning(in_doc, word)) best = std::max(best, kInDoc);
        if (has_word_beginning(in_more, word)) best = std::max(best, 1);
      }
      if (best == 0 && &meanings == &words_.front()) return;
      matched += best > 0 ? 1 : 0;
      score += best;
    }
    const bool does_something = type == "procedure" || type == "observe" || type == "change" || type == "destroy";
    const Page::Row row{.name = name, .type = type, .text = doc};
    if (matched == words_.size()) {
      found_.emplace_back(score, row);
      does_something_ = does_something_ || does_something;
    } else if (does_something && score >= kInName && 2 * matched >= words_.size()) {
      similar_.emplace_back(score, row);
    }
  }

  [[nodiscard]] bool is_empty() const { return found_.empty(); }
  /// The best first. Those that only mention the words somewhere are left out beside ones that are about them.
  std::vector<Page::Row> take_rows() {
    constexpr std::size_t kMostSimilar = 8;
    std::vector<Page::Row> rows;
    if (!does_something_) add_best(similar_, rows);
    rows.resize(std::min(rows.size(), kMostSimilar));
    add_best(found_, rows);
    return rows;
  }

 private:
  using Scored = std::vector<std::pair<int, Page::Row>>;

  static void add_best(Scored& scored, std::vector<Page::Row>& rows) {
    std::stable_sort(scored.begin(), scored.end(),
                     [](const auto& one, const auto& other) { return one.first > other.first; });
    for (auto& [score, row] : scored) {
      if (2 * score >= scored.front().first) rows.push_back(std::move(row));
    }
  }
  [[nodiscard]] bool is_short() const { return words_.size() == 1 && words_.front().front().size() <= 2; }

  std::vector<Meanings> words_;
  Scored found_{};
  Scored similar_{};             ///< named after the first word, without all others
  bool does_something_ = false;  ///< a function or procedure is among the found ones
};

/// The summary in a procedure's source; empty: it is none, or computes it.
std::string summary_in(std::string_view source) {
  constexpr std::string_view kSummary = "summary = \"";
  const auto definition = source.find("procedure.define");
  const auto begin = definition == std::string_view::npos ? definition : source.find(kSummary, definition);
  if (begin == std::string_view::npos) return {};
  const auto text = source.substr(begin + kSummary.size());
  return std::string(text.substr(0, text.find('"')));
}

}  // namespace

std::vector<Page::Row> fields_named(const Catalog& catalog, std::string_view name) {
  std::vector<Page::Row> rows;
  for (const ModuleInfo& module : catalog.modules()) {
    for (const Type* type : catalog.types_of(module)) {
      for (const Field& field : current_fields(*type)) {
        if (field.name != name) continue;
        std::vector<std::string> sources;
        for (const FunctionInfo* function : catalog.users_of(*type)) {
          std::set<const Type*> returned;
          for_each_type(function->result, returned, [](const Type&) {});
          if (returned.contains(type) && function->replaced_by.empty()) sources.push_back(function->qualified());
        }
        const std::string from = joined(sources, ", ");
        rows.push_back({.name = module.name + "." + type->name,
                        .type = "field",
                        .text = field.doc + (from.empty() ? "" : ". From " + from)});
      }
    }
  }
  return rows;
}

std::vector<Page::Row> search(const Catalog& catalog, std::span<const std::string> words) {
  Search search(words);
  for (const auto& script : lua::built_in_scripts()) {
    if (const auto summary = summary_in(script.text); !summary.empty()) search.look(script.name, "procedure", summary);
  }
  for (const ModuleInfo& module : catalog.modules()) {
    for (const FunctionInfo* function : functions_of(module)) {
      if (!function->replaced_by.empty()) continue;
      search.look(function->qualified(), effect_name(function->effect), function->doc);
    }
  }
  for (const ModuleInfo& module : catalog.modules()) {
    search.look(module.name, "module", module.summary, module.doc);
    for (const Type* type : catalog.types_of(module)) {
      if (is_named(*type)) search.look(type->name, "type", type->doc);
    }
  }
  for (const Topic& topic : catalog.topics()) search.look(topic.name, "topic", topic.summary, topic.text);
  for (const auto& code : catalog.error_codes()) {
    if (const ErrorInfo* error = catalog.error(code)) search.look(code, "error", error->meaning, error->advice);
  }
  if (!search.is_empty()) return search.take_rows();
  // Fields only if nothing else matches: there are many, and their types usually match already.
  for (const ModuleInfo& module : catalog.modules()) {
    for (const Type* type : catalog.types_of(module)) {
      for (const Field& field : current_fields(*type))
        search.look(module.name + "." + type->name, "field", field.name + ": " + field.doc);
    }
  }
  return search.take_rows();
}

std::vector<Recipe> recipes(const Catalog& catalog, std::span<const std::string> words) {
  constexpr std::string_view kEval = "\n\n    opshost eval ";
  constexpr std::string_view kAnyCommand = "\n\n    opshost ";
  std::vector<Recipe> found;
  for (const Topic& topic : catalog.topics()) {
    const auto mark = topic.name == "one-liners" ? kAnyCommand : kEval;  // elsewhere commands stand below prose
    for (auto at = topic.text.find(mark); at != std::string::npos; at = topic.text.find(mark, at + 1)) {
      const auto before = topic.text.rfind('\n', at - 1);
      const auto begin = before == std::string::npos ? 0 : before + 1;
      const auto code = topic.text.find_first_not_of("\n ", at);
      Recipe recipe{.task = std::string(trimmed(topic.text.substr(begin, at - begin), ":")),
                    .code = topic.text.substr(code, topic.text.find('\n', code) - code)};
      Search search(words);
      search.look(recipe.task, "", "");
      if (!search.is_empty()) found.push_back(std::move(recipe));
    }
  }
  return found;
}

}  // namespace opshost::docs
