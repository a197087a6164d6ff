// The lines of keepalived.conf that stand for others: conditions, definitions, sequences, includes.
#include <algorithm>
#include <utility>

#include "bindings/keepalived/includes.hpp"
#include "bindings/keepalived/reader.hpp"
#include "host/runtime/base/text/text.hpp"

namespace opshost::keepalived {

namespace {
constexpr int kDeepestDefinition = 32;
/// For Reader::spend.
constexpr std::size_t kCostOfReplacement = 64;
constexpr std::size_t kCostOfInclude = 8192;
}  // namespace

bool Reader::take_condition(Part& part) {
  if (part.text.front() != '@') return false;
  has_condition_ = true;
  const bool is_reversed = part.text.starts_with("@^");
  const std::size_t begin = is_reversed ? 2 : 1;
  const std::size_t end = std::min(part.text.find_first_of(" \t", begin), part.text.size());
  const std::size_t rest = std::min(part.text.find_first_not_of(" \t", end), part.text.size());
  const auto id = part.text.substr(begin, end - begin);
  if (is_reversed) {
    report_once(Feature::other_condition, "a line that begins with @^", "1.3.7");
  } else {
    report_once(Feature::condition, "a line that begins with @", "1.3.0");
  }
  if (!options_.config_id) {
    report("config_id_unknown", Severity::warning,
           "the line depends on the id of the host, which was not given; pass `config_id`");
  }
  part.condition = std::string(part.text.substr(0, end));
  part.begin = part.at;
  part.text.remove_prefix(rest);
  part.at += rest;
  const bool is_this_host = options_.config_id && id == *options_.config_id;
  if (is_this_host != is_reversed && !part.text.empty()) return false;
  const auto before_brace = part.text.substr(0, std::min(find_brace(part.text), part.text.size()));
  add(StatementKind::for_others, part, statement_words(before_brace).words);
  return true;
}

bool Reader::take_definition(const Part& part) {
  const auto start = definition_start(part.text);
  if (!start) return false;
  report_once(Feature::definition, "a definition ($NAME=TEXT)", "1.4.0");
  const bool goes_on = part.text.ends_with('\\');
  const auto value =
      trimmed(part.text.substr(start->value, part.text.size() - start->value - (goes_on ? 1 : 0)), " \t");
  definitions_.define(start->name, std::string(value), goes_on);
  if (goes_on && part.origin == Origin::written) collecting_ = start->name;
  add(StatementKind::definition, part, whole_line(part.text));
  return true;
}

bool Reader::take_sequence(const Part& part) {
  const bool is_list = part.text.starts_with("~LST");
  if (!is_list && !part.text.starts_with("~SEQ")) return false;
  if (is_list) {
    report_once(Feature::list, "~LST", "2.1.0");
  } else {
    report_once(Feature::sequence, "~SEQ", "2.0.9");
  }
  const auto sequence = read_sequence(part.text, definitions_, kMostReplacedLines - replaced_lines_ + 1);
  if (!sequence || part.depth > kDeepestDefinition) {
    report("invalid_sequence", Severity::error,
           "keepalived skips the line, because it cannot read its ~SEQ or ~LST; write ~SEQ(NAME, FIRST, STEP, LAST) "
           "or ~LST(NAME, VALUE, VALUE)");
    return true;
  }
  for (const auto& values : sequence->values) {
    for (std::size_t i = 0; i < values.size(); ++i) definitions_.define(sequence->names[i], values[i], false);
    spend(values.size() * kCostOfReplacement);
    read_replaced(sequence->rest, part, Origin::sequence, false);
  }
  return true;
}

bool Reader::take_expansion(const Part& part) {
  if (part.is_final || part.text.front() == '~' || !part.text.contains('$')) return false;
  const auto expansion = definitions_.expand(part.text);
  if (!expansion) return false;
  spend(expansion->replacements * kCostOfReplacement);
  const bool is_endless = expansion->is_endless || part.depth > kDeepestDefinition;
  if (is_endless) {
    report("endless_definition", Severity::error,
           "a definition is recursive, or makes the line longer than 1023 bytes; remove the recursion, or shorten it");
  }
  const Origin origin = part.origin == Origin::written ? Origin::definition : part.origin;
  for (const auto& line : expansion->lines) read_replaced(line, part, origin, is_endless);
  return true;
}

void Reader::read_replaced(const std::string& text, const Part& from, Origin origin, bool is_final) {
  count_replaced(1);
  spend(text.size());
  const Line line = scan_line(text, 0, text.size());
  if (line.has_open_quote)
    throw syntax(number_, "a quote (\") is not closed in the expansion of a definition; add the second one");
  read_part({.text = std::string_view(text).substr(line.begin, line.last - line.begin),
             .at = line_.begin,
             .origin = origin,
             .begin = from.begin,
             .condition = from.condition,
             .depth = from.depth + 1,
             .is_final = is_final});
}

bool Reader::take_include(const Part& part) {
  IncludeLine include;
  if (!read_include(part.text, include)) return false;
  if (include.check != 0) report_once(Feature::check, "an include that reports failures", "2.2.0");
  spend(kCostOfInclude);
  add(StatementKind::include, part, whole_line(part.text));
  IncludedFiles record{.path = path_from(folder_of(path_of(file_)), std::string(include.path)), .line = number_};
  if (file_ != 0) record.file = tree_.files[file_];
  if (options_.files) record.files = matching_files(record.path, *options_.files, folder_);
  tree_.includes.push_back(record);
  if (!options_.files) {
    tree_.is_whole = false;
    report("include_unread", Severity::warning,
           "the text of \"" + record.path + "\" was not given, so its content is missing here; pass `files`");
  } else if (record.files.empty()) {
    report("include_missing", include.check != 0 ? Severity::error : Severity::note,
           "none of the given files is \"" + record.path + "\"; check the path if the file should exist");
  }
  for (const auto& name : record.files) read_included(name);
  return true;
}

void Reader::read_included(const std::string& name) {
  const auto is_open = [&](std::size_t file) { return path_of(file) == path_from(folder_, name); };
  if (std::any_of(including_.begin(), including_.end(), is_open)) {
    return report("include_loop", Severity::error, "\"" + name + "\" includes itself; delete the line");
  }
  count_replaced(1);
  tree_.files.push_back(name);
  read_file(tree_.files.size() - 1, options_.files->at(name));
}

std::string Reader::path_of(std::size_t file) const {
  return path_from(file == 0 ? std::string() : folder_, tree_.files[file]);
}

void Reader::define_folder() {
  std::string folder = folder_of(path_of(file_));
  if (folder.size() > 1) folder.pop_back();
  definitions_.define("_PWD", std::move(folder), false);
}

}  // namespace opshost::keepalived
