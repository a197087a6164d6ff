#include "bindings/keepalived/editor.hpp"

#include <algorithm>
#include <array>
#include <charconv>
#include <cmath>
#include <utility>

#include "bindings/keepalived/keywords.hpp"
#include "bindings/keepalived/masking.hpp"
#include "bindings/keepalived/meaning.hpp"
#include "bindings/keepalived/surgery.hpp"
#include "host/runtime/base/error.hpp"
#include "host/runtime/base/text/text.hpp"

namespace opshost::keepalived {

namespace {

[[noreturn]] void refuse(const std::string& problem) { throw Error("keepalived.edit", problem); }

[[noreturn]] void bad_value(const std::string& problem) {
  throw Error("usage.argument", "argument 2 \"value\": " + problem);
}

/// "priority" in "vrrp_instance VI_1"
std::string shown(const Path& path, std::size_t steps) {
  std::string text;
  for (std::size_t i = steps; i > 0; --i) text += (text.empty() ? "\"" : " in \"") + path[i - 1] + '"';
  return text;
}
std::string shown(const Path& path) { return shown(path, path.size()); }

std::string lines_text(const Tree& tree, const std::vector<std::size_t>& statements) {
  std::string text;
  for (std::size_t i = 0; i < statements.size(); ++i) {
    if (i > 0) text += i + 1 == statements.size() ? " and " : ", ";
    text += std::to_string(tree.statements[statements[i]].line);
  }
  return text;
}

bool is_same_word(const Word& one, const Word& other) { return one.text == other.text; }

bool begins_with(const std::vector<Word>& all, const std::vector<Word>& words) {
  return all.size() >= words.size() && std::equal(words.begin(), words.end(), all.begin(), is_same_word);
}

bool has_same_words(const Statement& statement, const std::vector<Word>& words) {
  return statement.words.size() == words.size() && begins_with(statement.words, words);
}

bool is_same(const Statement& one, const Statement& other) {
  return one.kind == other.kind && one.origin == other.origin && one.condition == other.condition &&
         one.file == other.file && one.depth == other.depth && one.has_block() == other.has_block() &&
         has_same_words(one, other.words);
}

/// Compares `count` statements of two trees.
bool are_same(const Tree& one, std::size_t from, const Tree& other, std::size_t other_from, std::size_t count) {
  return one.statements.size() >= from + count && other.statements.size() >= other_from + count &&
         std::equal(one.statements.begin() + static_cast<std::ptrdiff_t>(from),
                    one.statements.begin() + static_cast<std::ptrdiff_t>(from + count),
                    other.statements.begin() + static_cast<std::ptrdiff_t>(other_from), is_same);
}

/// True for an address with a prefix length (192.0.2.1/24) that a path names without it.
bool is_address_of(const Statement& statement, const std::vector<Word>& words) {
  const std::string& address = statement.keyword();
  return address_family(words.front().text) != 0 && address.starts_with(words.front().text + '/') &&
         statement.words.size() >= words.size() &&
         std::equal(words.begin() + 1, words.end(), statement.words.begin() + 1, is_same_word);
}

/// What a changed statement has to be.
struct Wanted {
  std::vector<Word> words{};
  std::size_t kept = 0;  ///< the words of the path
  bool is_exact = true;  ///< false: names in the value are replaced, so only the kept words are known
  bool has_block = false;
};

bool is_wanted(const Statement& statement, const Wanted& wanted) {
  const std::vector<Word> kept(wanted.words.begin(), wanted.words.begin() + static_cast<std::ptrdiff_t>(wanted.kept));
  return statement.kind == StatementKind::statement && statement.has_block() == wanted.has_block &&
         (wanted.is_exact ? has_same_words(statement, wanted.words) : begins_with(statement.words, kept));
}

std::string number_text(double number) {
  if (!std::isfinite(number)) bad_value("expected a finite number");
  std::array<char, 32> digits{};
  const auto written = std::to_chars(digits.data(), digits.data() + digits.size(), number, std::chars_format::fixed);
  if (written.ec != std::errc()) bad_value("the number has too many digits");
  return {digits.data(), written.ptr};
}

/// Refuses text that would not be read as the words it shows.
void check_value(std::string_view value) {
  constexpr const char* kQuotes = "; put the word in quotes (\")";
  if (value.empty()) bad_value("it is empty; pass true for a keyword without a value");
  if (value.find_first_of(std::string_view("\n\r\0", 3)) != std::string_view::npos) bad_value("it has to be one line");
  const Line line = scan_line(value, 0, value.size());
  if (line.has_open_quote || statement_words(value).has_open_quote)
    bad_value("a quote is not closed; add the second one");
  if (line.comment != kNowhere) bad_value(std::string("a # or ! begins a comment") + kQuotes);
  if (line.is_continued) bad_value("it ends in a backslash, which keepalived reads as part of the word; delete it");
  if (find_brace(value) != kNowhere) bad_value(std::string("a { or } belongs to a block") + kQuotes);
}

/// A secret is one word, whatever is in it.
std::string quoted(const std::string& secret) {
  if (secret.empty()) bad_value("the secret is empty");
  if (secret.find_first_of(std::string_view("\"\\\n\r\0", 5)) != std::string::npos) {
    bad_value("keepalived.conf cannot hold a secret with quotes, backslashes or line breaks; choose another one");
  }
  return secret.find_first_of(" \t\v\f#!{}'") == std::string::npos ? secret : '"' + secret + '"';
}

std::string value_text(const NewValue& value) {
  if (const auto* is_bare = std::get_if<bool>(&value)) {
    if (!*is_bare) bad_value("false is not a valid value; use `delete` to remove a statement");
    return {};
  }
  if (const auto* number = std::get_if<double>(&value)) return number_text(*number);
  if (const auto* secret = std::get_if<Secret>(&value)) return quoted(secret->reveal());
  const auto text = trimmed(std::get<std::string>(value), " \t");
  check_value(text);
  return std::string(text);
}

/// Names may be replaced, so the words that are read then are not those of the value.
bool has_names(const NewValue& value) {
  const auto* text = std::get_if<std::string>(&value);
  return text != nullptr && text->contains('$');
}

/// "there is no "vrrp_instance VI_9"; there are: VI_1, VI_2"
[[noreturn]] void refuse_missing_block(const Tree& tree, const std::string& block) {
  const auto wanted = statement_words(block).words;
  std::string others;
  tree.each(0, [&](std::size_t, const Statement& statement) {
    if (!statement.is(wanted.front().text) || statement.words.size() < 2) return;
    others += (others.empty() ? "; there are: " : ", ") + statement.word(1);
  });
  refuse("there is no \"" + block + "\"" + (others.empty() ? "; add the block by hand" : others));
}

[[noreturn]] void refuse_several(const Tree& tree, const std::string& what,
                                 const std::vector<std::size_t>& statements) {
  const bool are_blocks = tree.statements[statements.front()].has_block();
  refuse(what + " appears in lines " + lines_text(tree, statements) +
         (are_blocks ? "; add more words to the path to select one, or merge them by hand"
                     : ", and only one of them counts; delete the others by hand"));
}

/// The editor reads the text as one host does, so it cannot see what such a change does to the others.
[[noreturn]] void refuse_conditional(const std::string& what, const Statement& statement) {
  refuse(
      what + " in line " + std::to_string(statement.line) +
      " shares a condition (@ID) with a { or }, so the change could break the file for other hosts; edit it by hand");
}

/// keepalived copies the defaults of global_defs into an instance when it reads the instance. So a new global_defs
/// stands before the first block. Returns that block, or the `include` that brings it; 0: there is none. A line for
/// other hosts (@ID) counts as a block, because its braces are not read.
std::size_t first_block(const Tree& tree) {
  std::size_t written = 0;
  for (std::size_t i = 1; i < tree.statements.size(); ++i) {
    const Statement& statement = tree.statements[i];
    if (statement.file == 0) written = i;
    const bool is_of_others = statement.kind == StatementKind::for_others && !statement.keyword().starts_with('$');
    if (statement.has_block() || is_of_others) return written;
  }
  return 0;
}

bool adds_problem(const Tree& before, const Tree& now, std::string_view code) {
  const auto count = [code](const Tree& tree) {
    return std::count_if(tree.problems.begin(), tree.problems.end(),
                         [code](const Problem& problem) { return problem.code == code; });
  };
  return count(now) > count(before);
}

}  // namespace

struct Editor::Reading {
  Reading(std::string given, const ConfOptions& options, MustStop must_stop = nullptr)
      : text(std::move(given)), tree(read_statements(text, options, must_stop)) {}

  const std::string text;
  const Tree tree;
};

Editor::Editor(std::string text, ConfOptions options, MustStop must_stop)
    : options_(std::move(options)), reading_(std::make_unique<const Reading>(std::move(text), options_, must_stop)) {}

Editor::~Editor() = default;

std::string Editor::text() const { return reading_->text; }
std::string Editor::masked() const { return keepalived::masked(reading_->text, reading_->tree); }

Editor::Found Editor::find(const Path& path) const {
  const Tree& tree = reading_->tree;
  if (path.empty())
    throw Error("usage.argument", "argument 1 \"path\": it is empty; name a statement by its first words");
  // All steps, because the search ends at the first one that is missing, and `set` adds the others.
  for (const auto& step : path) {
    if (statement_words(step).words.empty())
      throw Error("usage.argument", "argument 1 \"path\": a step is empty; name a statement by its first words");
  }
  Found found;
  for (const auto& step : path) {
    const auto words = statement_words(step).words;
    std::vector<std::size_t> same;
    std::vector<std::size_t> addresses;
    std::size_t include = 0;
    tree.each(found.statement, [&](std::size_t i, const Statement& statement) {
      if (statement.kind == StatementKind::include && !tree.is_whole) include = i;
      if (statement.kind != StatementKind::statement) return;
      if (begins_with(statement.words, words)) same.push_back(i);
      if (is_address_of(statement, words)) addresses.push_back(i);
    });
    if (same.empty()) same = std::move(addresses);
    if (same.size() > 1) refuse_several(tree, shown(path, found.steps + 1), same);
    if (same.empty() && include != 0) {
      refuse(shown(path, found.steps + 1) + " may be in a file that line " +
             std::to_string(tree.statements[include].line) + " includes (" + tree.statements[include].keyword() +
             "); pass the texts of included files as `files`");
    }
    if (same.empty()) return found;
    found.statement = same.front();
    ++found.steps;
  }
  return found;
}

std::optional<std::vector<ValueWord>> Editor::get(const Path& path) const {
  const Found found = find(path);
  if (found.steps < path.size()) return std::nullopt;
  const Tree& tree = reading_->tree;
  const Statement& statement = tree.statements[found.statement];
  const bool is_secret = is_secret_keyword(block_of(tree, statement.owner), statement.keyword());
  std::vector<ValueWord> words;
  for (std::size_t i = statement_words(path.back()).words.size(); i < statement.words.size(); ++i) {
    const std::string& word = statement.word(i);
    words.push_back(is_secret ? ValueWord(Secret(word, statement.keyword() + " of " + subject())) : ValueWord(word));
  }
  return words;
}

void Editor::check_is_written(const Path& path, std::size_t position) const {
  const Tree& tree = reading_->tree;
  const Statement& statement = tree.statements[position];
  const std::string line = "line " + std::to_string(statement.line);
  if (statement.file != 0) {
    refuse(shown(path) + " is in the included file " + tree.files[statement.file] + ", " + line + "; edit that file");
  }
  if (statement.origin == Origin::definition) {
    refuse(shown(path) + " comes from a definition that " + line + " uses; edit the definition by hand");
  }
  if (statement.origin == Origin::sequence) {
    refuse(shown(path) + " comes from the ~SEQ or ~LST in " + line + "; edit it by hand");
  }
}

void Editor::check_is_for_all(const Path& path, const Found& found) const {
  const auto words = statement_words(path[found.steps]).words;
  reading_->tree.each(found.statement, [&](std::size_t, const Statement& statement) {
    if (statement.kind != StatementKind::for_others || !begins_with(statement.words, words)) return;
    refuse("line " + std::to_string(statement.line) + " has " + shown(path, found.steps + 1) +
           " for other hosts only (" + statement.condition + "); edit it by hand" +
           (options_.config_id ? "" : ", or pass `config_id`"));
  });
}

void Editor::set(const Path& path, const NewValue& value) {
  const std::string text = value_text(value);
  const Found found = find(path);
  if (found.statement != 0) check_is_written(path, found.statement);
  if (found.steps == path.size()) return replace_value(path, found.statement, text, !has_names(value));
  check_is_for_all(path, found);
  add_statement(path, found, text, !has_names(value));
}

void Editor::erase(const Path& path) {
  const Found found = find(path);
  if (found.steps < path.size()) return check_is_for_all(path, found);
  check_is_written(path, found.statement);
  const Tree& tree = reading_->tree;
  const Statement& statement = tree.statements[found.statement];
  if (statement.is_conditional && !can_leave_its_line(reading_->text, statement))
    refuse_conditional(shown(path), statement);
  auto changed = read_again(without_statement(reading_->text, statement));
  const std::size_t behind = tree.statements.size() - statement.next;
  accept(std::move(changed), [&](const Tree& now) {
    return now.statements.size() == found.statement + behind && are_same(tree, 0, now, 0, found.statement) &&
           are_same(tree, statement.next, now, found.statement, behind);
  });
}

void Editor::replace_value(const Path& path, std::size_t position, const std::string& value, bool is_exact) {
  const Tree& tree = reading_->tree;
  const Statement& statement = tree.statements[position];
  const std::size_t kept = statement_words(path.back()).words.size();
  if (statement.has_block() && statement.words.size() == kept) {
    if (value.empty()) return;
    refuse(shown(path) + " is a block; name a statement in it");
  }
  Wanted wanted{.words = statement_words(path.back() + ' ' + value).words,
                .kept = kept,
                .is_exact = is_exact,
                .has_block = statement.has_block()};
  std::copy_n(statement.words.begin(), kept, wanted.words.begin());
  accept(read_again(with_value(reading_->text, statement, kept, value)), [&](const Tree& now) {
    const std::size_t behind = tree.statements.size() - position - 1;
    return now.statements.size() == tree.statements.size() && are_same(tree, 0, now, 0, position) &&
           are_same(tree, position + 1, now, position + 1, behind) && is_wanted(now.statements[position], wanted);
  });
}

std::vector<std::string> Editor::missing_blocks(const Path& path, const Found& found) const {
  const Tree& tree = reading_->tree;
  Block around = block_of(tree, found.statement);
  std::vector<std::string> blocks;
  for (std::size_t i = found.steps; i < path.size(); ++i) {
    const std::string keyword = statement_words(path[i]).words.front().text;
    const bool is_block = around != Block::free && block_begun_by(around, keyword) != Block::none;
    const bool is_last = i + 1 == path.size();
    if (is_last && is_block) refuse("there is no " + shown(path) + ", which is a block; name a statement in it");
    if (is_last) break;
    if (around == Block::top && keyword != "global_defs") refuse_missing_block(tree, path[i]);
    if (!is_block) refuse("there is no block " + shown(path, i + 1) + "; add it by hand");
    blocks.push_back(path[i]);
    around = block_begun_by(around, keyword);
  }
  return blocks;
}

void Editor::add_statement(const Path& path, const Found& found, const std::string& value, bool is_exact) {
  const Tree& tree = reading_->tree;
  if (found.statement != 0 && !tree.statements[found.statement].has_block()) {
    refuse(shown(path, found.steps) + " in line " + std::to_string(tree.statements[found.statement].line) +
           " has no block { }; add the block by hand");
  }
  if (tree.statements[found.statement].is_conditional)
    refuse_conditional(shown(path, found.steps), tree.statements[found.statement]);
  const auto blocks = missing_blocks(path, found);
  const std::string text = value.empty() ? path.back() : path.back() + ' ' + value;
  const auto name = statement_words(path.back()).words;
  const Wanted wanted{.words = statement_words(text).words, .kept = name.size(), .is_exact = is_exact};
  if (!begins_with(wanted.words, name)) {
    refuse(shown(path) +
           " ends in a backslash or an open quote, which joins it with the value; remove that character from the path");
  }
  const std::size_t first = found.statement == 0 && !blocks.empty() ? first_block(tree) : 0;
  const std::size_t position = first != 0 ? first : tree.statements[found.statement].next;
  const std::size_t added = blocks.size() + 1;
  auto changed = first != 0 ? with_statement_before(reading_->text, tree, first, blocks, text)
                            : with_statement(reading_->text, tree, found.statement, blocks, text);
  accept(read_again(std::move(changed)), [&](const Tree& now) {
    const std::size_t behind = tree.statements.size() - position;
    if (now.statements.size() != tree.statements.size() + added) return false;
    // The definition of a name in the value may stand further down.
    if (first != 0 && adds_problem(tree, now, "undefined_name")) return false;
    const Statement& statement = now.statements[position + added - 1];
    // A definition or a sequence may close the block in its last line. Then the new line stands outside of the block.
    const bool is_in_block = statement.depth == tree.statements[found.statement].depth + added;
    return is_in_block && is_wanted(statement, wanted) && are_same(tree, 0, now, 0, position) &&
           are_same(tree, position, now, position + added, behind);
  });
}

std::unique_ptr<const Editor::Reading> Editor::read_again(std::string text) const {
  try {
    return std::make_unique<const Reading>(std::move(text), options_);
  } catch (const Error& error) {
    if (error.code() == "data.limit") throw;
    return nullptr;
  }
}

template <class IsRight>
void Editor::accept(std::unique_ptr<const Reading> changed, const IsRight& is_right) {
  if (!changed || !is_right(changed->tree)) {
    refuse("the change cannot be made in place without changing something else; edit the text by hand");
  }
  if (adds_problem(reading_->tree, changed->tree, "line_too_long")) {
    refuse("the line would be longer than 1022 bytes, which keepalived cannot read; choose a shorter value");
  }
  reading_ = std::move(changed);
}

}  // namespace opshost::keepalived
