#include "bindings/keepalived/reader.hpp"

#include <algorithm>
#include <tuple>
#include <utility>

#include "bindings/keepalived/includes.hpp"
#include "host/runtime/base/text/text.hpp"
#include "host/runtime/base/text/text_encoding.hpp"
#include "host/runtime/json/document_error.hpp"

namespace opshost::keepalived {

namespace {

/// keepalived reads a line into 1024 bytes, with its line break and a zero.
constexpr std::size_t kLongestLine = 1022;
constexpr std::size_t kDeepestBlock = 64;
/// Limits that keep a text below a second and some hundred megabytes.
constexpr std::size_t kLongestReadLine = std::size_t{1} << 20;
constexpr std::size_t kMostEntries = 500'000;  ///< statements and problems
constexpr std::size_t kMostSpent = std::size_t{64} << 20;
constexpr std::size_t kCostOfLine = 8;
constexpr std::size_t kCostOfWord = 32;

/// The width of the blanks in front of a line.
std::size_t indent_of(std::string_view line) {
  constexpr std::size_t kTab = 8;
  std::size_t width = 0;
  for (const char c : line) {
    if (!is_blank(c)) break;
    width = c == '\t' ? (width / kTab + 1) * kTab : width + 1;
  }
  return width;
}

/// "vrrp_instance VI_1", for messages about blocks.
std::string name_of_block(const Statement& statement) {
  if (statement.words.empty()) return "the block without a name";
  return '"' + statement.keyword() + (statement.words.size() > 1 ? ' ' + statement.word(1) : "") + '"';
}

/// "<<<<<<< HEAD", "=======", ">>>>>>> branch"
bool is_conflict_mark(std::string_view word) {
  constexpr std::size_t kLength = 7;
  return word.size() >= kLength && std::string_view("<=>|").contains(word.front()) &&
         word.find_first_not_of(word.front()) >= kLength;
}

/// "<VRID>", "<%= @vrid %>". Not "%word": a password may begin so, and open_block finds "{% if %}".
bool is_template_mark(std::string_view word) {
  return word.starts_with("<%") || (word.size() > 2 && word.front() == '<' && word.back() == '>');
}

}  // namespace

Reader::Reader(const ConfOptions& options, MustStop must_stop)
    : options_(options), must_stop_(must_stop), folder_(folder_of(options.file.value_or(""))), open_(1) {}

Tree Reader::read(std::string_view text) {
  tree_.files.push_back(options_.file.value_or(""));
  tree_.statements.emplace_back();
  constexpr std::size_t kStart = 4;  // a NUL byte further on is reported with its line, and reading continues
  if (const auto problem = raw_text_problem(text.substr(0, kStart))) throw syntax(1, problem->text);
  read_file(0, text);
  if (open_.size() > 1) refuse_open_block();
  tree_.statements.front().next = tree_.statements.size();
  return std::move(tree_);
}

void Reader::read_file(std::size_t file, std::string_view text) {
  const auto outer = std::tuple(text_, file_, number_, line_begin_, line_);
  text_ = text;
  file_ = file;
  number_ = 1;
  including_.push_back(file);
  define_folder();
  std::size_t begin = 0;
  if (text.starts_with(kUtf8Mark)) {
    begin = kUtf8Mark.size();
    report("byte_order_mark", Severity::error,
           "the file begins with a byte-order mark, so keepalived does not know its first keyword; save it as UTF-8 "
           "without the mark");
  }
  for (number_ = 1; begin < text.size(); ++number_) {
    const std::size_t end = std::min(text.find('\n', begin), text.size());
    if (file != 0) count_replaced(1);
    if (end - begin > kLongestReadLine) throw limit("the line is longer than 1 MiB");
    spend(kCostOfLine + end - begin);
    read_line(begin, end);
    begin = end + 1;
  }
  including_.pop_back();
  collecting_.clear();
  std::tie(text_, file_, number_, line_begin_, line_) = outer;
  define_folder();
}

void Reader::read_line(std::size_t begin, std::size_t end) {
  line_begin_ = begin;
  line_ = scan_line(text_, begin, end);
  has_condition_ = false;
  const auto whole = text_.substr(begin, end - begin);
  if (trimmed(whole, "\r").empty()) {
    collecting_.clear();
    return;
  }
  if (whole.contains('\0')) {
    return report("zero_byte", Severity::error, "keepalived skips the line, because it has a zero byte; delete it");
  }
  if (line_.has_open_quote) throw syntax(number_, "a quote (\") is not closed; add the second one");
  if (end - begin > kLongestLine) {
    report("line_too_long", Severity::error,
           "the line is longer than 1022 bytes; keepalived reads the rest as a line of its own; make it shorter");
  }
  report_comment(line_);
  const auto text = text_.substr(line_.begin, line_.end - line_.begin);
  if (!collecting_.empty()) return continue_definition(text);
  if (!line_.is_continued) return read_part({.text = text, .at = line_.begin});
  const std::string with_backslash = std::string(text) + '\\';
  read_part({.text = with_backslash, .at = line_.begin});
}

void Reader::report_comment(const Line& line) {
  if (line.comment == kNowhere || line.comment == line.begin) return;
  const bool is_password = text_.substr(line.begin, line.end - line.begin).contains("auth_pass");
  if (line.has_escaped_sign) {
    report("escaped_sign", Severity::warning,
           "a comment begins at \\# or \\!; only keepalived 2.0.9 to 2.1.5 read the character literally; put the word "
           "in quotes (\")");
  } else if (!is_blank(text_[line.comment - 1])) {
    report("comment_in_word", Severity::warning,
           is_password ? "the password ends before its # or !, where a comment begins; keepalived before 1.2.20 takes "
                         "all of it; put it in quotes (\")"
                       : "a comment begins within a word; keepalived before 1.2.20 reads it as part of the word; "
                         "put a space before it",
           is_password ? nullptr : "1.2.20");
  }
  if (line.is_comment_continued) {
    report("comment_continued", Severity::warning,
           "the comment ends in a backslash, which keepalived before 2.4.0 adds to the last word before the comment; "
           "delete the backslash",
           "2.4.0");
  }
}

void Reader::continue_definition(std::string_view text) {
  if (text.empty() && !line_.is_continued) return;
  if (!text.empty()) definitions_.add_line(collecting_, std::string(text));
  add(StatementKind::definition, {.text = text, .at = line_.begin}, whole_line(text));
  if (!line_.is_continued) collecting_.clear();
}

void Reader::read_part(Part part) {
  while (true) {
    const std::size_t blanks = std::min(part.text.find_first_not_of(" \t"), part.text.size());
    part.text.remove_prefix(blanks);
    part.at += blanks;
    if (part.text.empty()) return;
    if (take_condition(part) || take_definition(part) || take_sequence(part) || take_expansion(part) ||
        take_include(part)) {
      return;
    }
    part.is_final = true;
    std::size_t length = 1;
    if (part.text.front() == '{') {
      open_block(part);
    } else if (part.text.front() == '}') {
      close_block(part);
    } else {
      length = std::min(find_brace(part.text), part.text.size());
      add_words(part, part.text.substr(0, length));
    }
    part.text.remove_prefix(length);
    part.at += length;
    part.begin = kNowhere;
    part.condition.clear();
  }
}

Statement& Reader::add(StatementKind kind, const Part& part, std::vector<Word> words) {
  spend(words.size() * kCostOfWord + part.condition.size());
  Statement statement{.kind = kind, .origin = part.origin, .condition = part.condition, .file = file_, .line = number_};
  const bool is_written = part.origin == Origin::written;
  statement.is_conditional = has_condition_;
  statement.words = std::move(words);
  for (auto& word : statement.words) {
    word.begin = is_written ? std::min(part.at + word.begin, line_.last) : line_.begin;
    word.end = is_written ? part.at + word.end : line_.last;
    // The backslash at the end of a line, without the blanks before it.
    if (word.end > line_.end) word.end = line_.last;
  }
  statement.begin = is_written ? part.at : line_.begin;
  if (part.begin != kNowhere) statement.begin = std::min(part.begin, statement.begin);
  statement.end = statement.words.empty() ? statement.begin : statement.words.back().end;
  statement.owner = open_.back().statement;
  statement.depth = open_.size();
  statement.next = tree_.statements.size() + 1;
  return tree_.statements.emplace_back(std::move(statement));
}

void Reader::add_words(const Part& part, std::string_view text) {
  Words words = statement_words(text);
  if (words.has_open_quote) throw syntax(number_, "a quote is not closed; add the second one");
  if (words.words.empty()) return;
  const Statement& statement = add(StatementKind::statement, part, std::move(words.words));
  awaiting_ = tree_.statements.size() - 1;
  if (line_.is_continued && part.origin == Origin::written && statement.end == line_.last) {
    report("continued_line", Severity::warning,
           "the line ends in a backslash, which becomes a part of its last word; only definitions ($NAME=TEXT) "
           "continue on the next line; delete the backslash");
  }
  if (is_conflict_mark(statement.keyword())) {
    if (conflict_line_ == 0) conflict_line_ = number_;
    report("merge_conflict", Severity::error,
           "the line is a merge conflict marker; keep one of the two sides, and delete the markers");
  }
  const bool has_template_mark = std::any_of(statement.words.begin(), statement.words.end(),
                                             [](const Word& word) { return is_template_mark(word.text); });
  if (has_template_mark) report_template();
  const bool has_undefined = std::any_of(statement.words.begin() + 1, statement.words.end(), [&](const Word& word) {
    return statement.keyword() != "auth_pass" && definitions_.is_undefined(word.text);
  });
  if (has_undefined) {
    report("undefined_name", Severity::warning,
           "the line has a $NAME that no line above defines, so it stays as it is; add $NAME=TEXT above");
  }
  for (const auto& word : statement.words) {
    const std::size_t blank = find_false_blank(word.text);
    if (blank == std::string_view::npos) continue;
    report("false_blank", Severity::error, false_blank_problem(std::string_view(word.text).substr(blank)));
  }
}

void Reader::open_block(const Part& part) {
  const char before = part.origin == Origin::written && part.at > line_.begin ? text_[part.at - 1] : '\0';
  if (part.text.starts_with("{{") || part.text.starts_with("{%") || before == '{') report_template();
  if (awaiting_ == 0) {
    add(StatementKind::statement, part, {});
    awaiting_ = tree_.statements.size() - 1;
    if (template_line_ != number_) {
      report("unexpected_brace", Severity::error,
             "there is no keyword before the {, so keepalived skips it; delete it and its }");
    }
  }
  if (before == '$') {
    report("undefined_name", Severity::error,
           "no line above defines the ${NAME} here, so its } ends the block around it; add $NAME=TEXT above");
  }
  if (open_.size() > kDeepestBlock) throw syntax(number_, "the blocks are nested too deeply");
  const bool is_glued = before != '\0' && before != '$' && before != '"' && !is_blank(before);
  if (is_glued || !trimmed(part.text.substr(1)).empty()) report_inner_brace();
  Statement& statement = tree_.statements[awaiting_];
  statement.is_conditional |= has_condition_;
  statement.open = part.origin == Origin::written ? part.at : line_.last - 1;
  open_.push_back({.statement = awaiting_, .indent = indent_of(text_.substr(line_begin_, line_.begin - line_begin_))});
  awaiting_ = 0;
}

void Reader::close_block(const Part& part) {
  if (open_.size() == 1) {
    throw syntax(number_, "there is a } without a {; delete it, or add the { of its block" +
                              (conflict_line_ != 0 ? "; line " + std::to_string(conflict_line_) +
                                                         " has a merge conflict marker: resolve the conflict first"
                                                   : std::string()));
  }
  const OpenBlock block = open_.back();
  open_.pop_back();
  Statement& statement = tree_.statements[block.statement];
  const bool is_written = part.origin == Origin::written;
  const bool is_first = is_written && part.at == line_.begin;
  if (!is_first) report_inner_brace();
  if (is_first && misplaced_ == 0 && indent_of(text_.substr(line_begin_, line_.begin - line_begin_)) < block.indent) {
    misplaced_ = block.statement;
    misplaced_line_ = number_;
  }
  statement.is_conditional |= has_condition_;
  statement.close = is_written ? part.at : line_.last - 1;
  statement.next = tree_.statements.size();
  awaiting_ = 0;
}

void Reader::refuse_open_block() const {
  const std::size_t guess = misplaced_ != 0 ? misplaced_ : open_.back().statement;
  const Statement& block = tree_.statements[guess];
  std::string problem = name_of_block(block) + " has no }; add it";
  if (misplaced_ != 0) {
    problem += " before line " + std::to_string(misplaced_line_) + ", whose } belongs to the block around it";
  }
  if (conflict_line_ != 0) {
    problem += "; line " + std::to_string(conflict_line_) + " has a merge conflict marker: resolve the conflict first";
  }
  const std::string& file = tree_.files[block.file];
  throw document_error("keepalived.syntax", file, {.line = block.line}, problem);
}

void Reader::report(const char* code, Severity severity, std::string text, const char* since) {
  const auto file = file_ == 0 ? std::nullopt : std::optional(tree_.files[file_]);
  // One of a kind a line: a long line of braces would have thousands.
  if (!tree_.problems.empty()) {
    const Problem& last = tree_.problems.back();
    if (last.code == code && last.line == number_ && last.file == file) return;
  }
  tree_.problems.push_back({.code = code,
                            .severity = severity,
                            .text = std::move(text),
                            .line = number_,
                            .file = file,
                            .since = since != nullptr ? std::optional<std::string>(since) : std::nullopt});
}

void Reader::report_template() {
  template_line_ = number_;
  report("template", Severity::error, "the line has template syntax; render the template first");
}

void Reader::report_inner_brace() {
  if (template_line_ != number_) report_once(Feature::inner_brace, "a { or } within a line", "1.4.2");
}

void Reader::report_once(Feature feature, const char* what, const char* since) {
  const auto position = static_cast<std::size_t>(feature);
  if (reported_.test(position)) return;
  reported_.set(position);
  report("needs_version", Severity::note,
         std::string("keepalived before ") + since + " does not read " + what + "; update it, or avoid this syntax",
         since);
}

void Reader::spend(std::size_t bytes) {
  if (must_stop_ != nullptr && must_stop_()) throw Interrupted();
  spent_ += bytes;
  if (spent_ > kMostSpent) throw limit("the text is too large, with what its definitions and includes add");
  if (tree_.statements.size() + tree_.problems.size() > kMostEntries) {
    throw limit("there are more than " + std::to_string(kMostEntries) + " statements");
  }
}

void Reader::count_replaced(std::size_t lines) {
  replaced_lines_ += lines;
  if (replaced_lines_ <= kMostReplacedLines) return;
  throw limit("definitions, sequences and includes make more than " + std::to_string(kMostReplacedLines) + " lines");
}

Error Reader::limit(const std::string& problem) const {
  return document_error("data.limit", tree_.files[file_], {.line = number_}, problem);
}

Error Reader::syntax(std::size_t line, const std::string& problem) const {
  return document_error("keepalived.syntax", tree_.files[file_], {.line = line}, problem);
}

}  // namespace opshost::keepalived
