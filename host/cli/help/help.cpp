#include "host/cli/help/help.hpp"

#include <algorithm>
#include <optional>
#include <sstream>

#include "host/cli/help/help_pages.hpp"
#include "host/cli/help/search.hpp"
#include "host/cli/help/words.hpp"
#include "host/runtime/base/text/names.hpp"
#include "host/runtime/lua/sandbox/globals.hpp"

namespace opshost::docs {
namespace {

Help not_found(std::string_view what, const std::string& name, std::span<const std::string> candidates,
               std::string_view list) {
  return {.found = false,
          .text = "opshost help: no " + std::string(what) + " \"" + name + "\"" + did_you_mean(name, candidates) +
                  "\n" + std::string(list) + "\n"};
}

bool has_error_of(const Catalog& catalog, const std::string& prefix) {
  const auto codes = catalog.error_codes();
  return std::any_of(codes.begin(), codes.end(),
                     [&](const std::string& code) { return code.starts_with(prefix + "."); });
}

Help error_help(const Catalog& catalog, const std::string& code, const TextStyle& style) {
  Page page(style);
  if (const ErrorInfo* error = catalog.error(code)) {
    error_page(catalog, *error, page);
  } else if (code.empty() || has_error_of(catalog, code)) {
    error_list(catalog, code, page);
  } else {
    return not_found("error", code, catalog.error_codes(), "opshost help error lists them all");
  }
  return {.found = true, .text = page.text()};
}

/// All functions and methods of that name.
std::vector<const FunctionInfo*> functions_named(const Catalog& catalog, const std::string& name) {
  std::vector<const FunctionInfo*> found;
  for (const ModuleInfo& module : catalog.modules()) {
    for (const FunctionInfo* function : functions_of(module)) {
      if (function->name == name) found.push_back(function);
    }
  }
  return found;
}

/// True for Lua's own libraries, such as "string" and "io".
bool is_lua_library(std::string_view name) {
  const auto globals = global_names();
  return std::any_of(globals.begin(), globals.end(),
                     [&](const GlobalInfo& global) { return global.name == name && !global.fields.empty(); });
}

/// Functions for a call through a variable of the script: "ctx:step", "machine.read". A colon means a method, a dot a
/// function of a module.
std::vector<const FunctionInfo*> functions_called(const Catalog& catalog, const std::string& call) {
  const auto mark = call.find_last_of(":.");
  if (mark == std::string::npos) return {};
  const auto variable = call.substr(0, mark);
  if (catalog.module(variable) != nullptr || is_lua_library(variable)) return {};
  auto found = functions_named(catalog, call.substr(mark + 1));
  std::erase_if(found, [&](const FunctionInfo* function) { return function->owner.empty() != (call[mark] == '.'); });
  return found;
}

void several_functions(std::span<const FunctionInfo* const> functions, const std::string& name, Page& page) {
  page.paragraph("Several functions are called " + name + ":");
  page.blank();
  std::vector<Page::Row> rows;
  for (const FunctionInfo* function : functions) {
    rows.push_back({.name = function->qualified(), .type = effect_name(function->effect), .text = function->doc});
  }
  page.rows(rows);
}

/// "exit codes", "Exit-Codes" -> "exit-codes"
std::string topic_key(std::span<const std::string> words) {
  std::string key;
  for (const std::string& word : words) key += (key.empty() ? "" : "-") + word;
  std::transform(key.begin(), key.end(), key.begin(), [](char letter) {
    if (letter == ' ' || letter == '_') return '-';
    return letter >= 'A' && letter <= 'Z' ? static_cast<char>(letter - 'A' + 'a') : letter;
  });
  return key;
}

/// Lists the types with a field of that name; false: none.
bool show_fields(const Catalog& catalog, const std::string& name, Page& page) {
  const auto rows = fields_named(catalog, name);
  if (rows.empty()) return false;
  page.paragraph("Fields of that name:");
  page.blank();
  page.rows(rows);
  return true;
}

bool show_named(const Catalog& catalog, const std::string& name, std::span<const std::string> words, Page& page) {
  if (const ModuleInfo* module = catalog.module(name)) {
    module_page(catalog, *module, page);
    return true;
  }
  if (const FunctionInfo* function = catalog.function(name)) {
    function_page(catalog, *function, page);
    return true;
  }
  if (const auto types = catalog.types(name); !types.empty()) {
    for (const Type* type : types) {
      page.blank();
      type_page(catalog, *type, page);
    }
    return true;
  }
  if (const Topic* topic = catalog.topic(topic_key(words))) {
    topic_page(*topic, page);
    return true;
  }
  if (const ErrorInfo* error = catalog.error(name)) {
    error_page(catalog, *error, page);
    return true;
  }
  auto functions = functions_named(catalog, name);
  if (functions.empty()) functions = functions_called(catalog, name);
  if (functions.empty()) return show_fields(catalog, name, page);
  functions.size() == 1 ? function_page(catalog, *functions.front(), page)
                        : several_functions(functions, functions.front()->name, page);
  return true;
}

/// Splits quoted words, so that "replication lag" means the same with and without quotes.
std::vector<std::string> single_words(std::span<const std::string> asked) {
  std::vector<std::string> words;
  for (const std::string& text : asked) {
    std::istringstream parts(text);
    for (std::string word; parts >> word;) words.push_back(std::move(word));
  }
  return words;
}

constexpr std::size_t kMostMentions = 20;
constexpr std::size_t kMostBesideRecipes = 6;
constexpr std::size_t kMostRecipes = 3;

/// Lines that do what was asked for, and the pages that mention it.
Help mentions_help(std::vector<Recipe> recipes, std::vector<Page::Row> mentions, const std::string& words,
                   const TextStyle& style) {
  Page page(style);
  recipes.resize(std::min(recipes.size(), kMostRecipes));
  for (const auto& [task, code] : recipes) {
    page.paragraph(task.ends_with('.') ? task : task + ":");
    page.code(code);
    page.blank();
  }
  if (mentions.empty()) return {.found = true, .text = page.text()};
  page.paragraph(recipes.empty() ? "Nothing is called \"" + words + "\"; these pages mention it:"
                                 : "These pages mention it, too:");
  page.blank();
  const auto most = recipes.empty() ? kMostMentions : kMostBesideRecipes;
  const auto left_out = mentions.size() - std::min(mentions.size(), most);
  mentions.resize(mentions.size() - left_out);
  page.rows(mentions);
  const bool has_procedure =
      std::any_of(mentions.begin(), mentions.end(), [](const Page::Row& row) { return row.type == "procedure"; });
  if (has_procedure) page.paragraph("`opshost describe NAME` tells about a procedure, `opshost plan NAME` plans it");
  if (left_out > 0) page.paragraph("and " + std::to_string(left_out) + " more; add words to narrow the search");
  return {.found = true, .text = page.text()};
}

}  // namespace

Help help(const Catalog& catalog, std::span<const std::string> asked, const TextStyle& style) {
  Page page(style);
  const auto words = single_words(asked);
  if (words.empty()) {
    start_page(catalog, page);
    return {.found = true, .text = page.text()};
  }
  const bool asks_error = words[0] == "error" || (words[0] == "errors" && catalog.topic("errors") == nullptr);
  if (asks_error && words.size() <= 2) return error_help(catalog, words.size() == 2 ? words[1] : "", style);
  const std::string name = joined({words.begin(), words.end()}, " ");
  if (show_named(catalog, name, words, page)) return {.found = true, .text = page.text()};
  std::vector<std::string> candidates = catalog.names();
  for (std::string& code : catalog.error_codes()) candidates.push_back(std::move(code));
  auto lines = recipes(catalog, words);
  // Several words that name a task are no misspelt name, however near one they are.
  if ((words.size() > 1 && !lines.empty()) || did_you_mean(name, candidates).empty()) {
    auto mentions = search(catalog, words);
    if (!lines.empty() || !mentions.empty()) return mentions_help(std::move(lines), std::move(mentions), name, style);
  }
  return not_found("help on", name, candidates, "opshost help lists modules and topics");
}

}  // namespace opshost::docs
