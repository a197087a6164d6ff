#include <algorithm>
#include <array>

#include "bindings/data/assignments/script_reader.hpp"

namespace opshost::data::assignments {

namespace {

struct Ends {
  std::string_view begin;
  std::string_view end;
};
constexpr std::array<Ends, 7> kCompounds{{{"if", "fi"},
                                          {"while", "done"},
                                          {"until", "done"},
                                          {"for", "done"},
                                          {"select", "done"},
                                          {"case", "esac"},
                                          {"{", "}"}}};

/// Words behind which a command begins.
constexpr std::array<std::string_view, 7> kPrefixes{"then", "else", "elif", "do", "!", "time", "coproc"};

}  // namespace

void ScriptReader::open(std::string_view word, std::string_view end, std::size_t begin) {
  script_.first_command = std::min(script_.first_command, begin);
  Compound compound{.word = word, .end = end, .begin = begin, .place = {.text = "is set inside of", .name = word}};
  if (!function_.empty()) {
    compound.place = {.text = "is set in the function", .name = function_, .effect = Effect::always};
  } else if (!open_.empty()) {
    compound.place = open_.back().place;
  }
  function_ = {};
  open_.push_back(compound);
  command_ = {.first = script_.assignments.size()};
}

void ScriptReader::close(std::string_view end, std::size_t begin) {
  end_command(Connection::none);
  if (open_.empty() || open_.back().end != end) {
    fail(begin, "\"" + std::string(end) + "\" has no matching opening token; add one, or delete it");
  }
  open_.pop_back();
  command_.is_begun = true;
  command_.is_compound = true;
  command_.name = end;
}

/// True if the word has a meaning of its own, as the first one of a command.
bool ScriptReader::take_keyword(std::string_view word) {
  const std::size_t begin = at();
  const auto* compound =
      std::find_if(kCompounds.begin(), kCompounds.end(), [&](const Ends& one) { return one.begin == word; });
  const bool is_end =
      std::any_of(kCompounds.begin(), kCompounds.end(), [&](const Ends& one) { return one.end == word; });
  const bool is_prefix = std::ranges::contains(kPrefixes, word);
  if (compound == kCompounds.end() && !is_end && !is_prefix && word != "function" && word != "[[") return false;
  words_.move_to(begin + word.size());
  if (is_end) {
    close(word, begin);
  } else if (is_prefix) {
    if (command_.is_begun) end_command(Connection::none);
  } else if (word == "[[") {
    take_test(begin);
  } else if (word == "function") {
    words_.skip_blanks();
    const std::size_t name = at();
    words_.skip_word();
    function_ = text_from(name);
    take_function(name);
    script_.first_command = std::min(script_.first_command, begin);
  } else {
    open(word, compound->end, begin);
    if (word == "for" || word == "select") take_loop_header();
    if (word == "case") take_case_header();
  }
  return true;
}

/// Skips blanks, line breaks and comments.
void ScriptReader::skip_to_word() {
  while (true) {
    words_.skip_blanks();
    if (words_.peek() == '#') words_.skip_line();
    if (words_.peek() != '\n') return;
    words_.move_to(at() + 1);
  }
}

/// for NAME in WORDS, for NAME, for ((...)).
void ScriptReader::take_loop_header() {
  words_.skip_blanks();
  if (words_.peek() == '(') {
    const std::size_t begin = at();
    words_.skip_arithmetic();
    return note_inside(begin);
  }
  const std::size_t name = at();
  words_.skip_word();
  note(text_from(name), open_.back().place);
  skip_to_word();
  if (words_.peek_word() != "in") return;
  // The words up to ";" or the end of the line are no command.
  words_.skip_word();
  begin_command("in", name);
}

/// case WORD in
void ScriptReader::take_case_header() {
  words_.skip_blanks();
  words_.skip_word();
  skip_to_word();
  words_.skip_word();
  open_.back().expects_pattern = true;
}

void ScriptReader::expect_pattern(std::size_t begin) {
  if (open_.empty() || open_.back().end != "esac") {
    fail(begin, "\";;\" appears outside of \"case\"; delete it");
  }
  open_.back().expects_pattern = true;
}

/// The pattern of a `case`, up to its ")".
void ScriptReader::take_pattern() {
  const std::size_t begin = at();
  open_.back().expects_pattern = false;
  if (words_.peek_word() == "esac") {
    words_.skip_word();
    return close("esac", begin);
  }
  if (words_.peek() == '(') words_.move_to(begin + 1);
  for (skip_to_word(); words_.peek() != ')'; skip_to_word()) {
    const std::size_t word = at();
    words_.skip_word();
    if (words_.peek() == '|') words_.move_to(at() + 1);
    if (at() == word) fail(begin, "this pattern of \"case\" has no \")\"; add it");
  }
  words_.move_to(at() + 1);
}

/// [[ ... ]], where operators and brackets are part of the test.
void ScriptReader::take_test(std::size_t begin) {
  begin_command("[[", begin);
  std::string_view word;
  do {
    skip_to_word();
    const std::size_t word_begin = at();
    if (words_.is_at_end()) fail(begin, "\"[[\" has no \"]]\"; add it");
    words_.skip_word();
    if (at() == word_begin) words_.move_to(word_begin + 1);
    word = text_from(word_begin);
  } while (word != "]]");
  note_inside(begin);
}

/// "(" begins a subshell, or arithmetic: ((...)).
void ScriptReader::take_bracket() {
  const std::size_t begin = at();
  if (command_.is_begun) fail(begin, "\"(\" is not expected here; quote or delete it");
  if (words_.peek(1) == '(') {
    begin_command("((", begin);
    words_.skip_arithmetic();
    return note_inside(begin);
  }
  words_.move_to(begin + 1);
  open("(", ")", begin);
  // What a subshell assigns ends with it.
  if (open_.back().place.effect == Effect::if_later) open_.back().place.effect = Effect::never;
}

void ScriptReader::close_bracket(std::size_t begin) {
  if (part_ != Part::commands || !open_.empty()) return close(")", begin);
  is_done_ = true;
}

/// Reads the "()" that makes the word in front of it the name of a function.
bool ScriptReader::take_function(std::size_t name_begin) {
  const std::size_t name_end = at();
  words_.skip_blanks();
  if (words_.peek() == '(') {
    words_.move_to(at() + 1);
    words_.skip_blanks();
    if (words_.peek() == ')') {
      words_.move_to(at() + 1);
      function_ = text_.substr(name_begin, name_end - name_begin);
      script_.first_command = std::min(script_.first_command, name_begin);
      return true;
    }
  }
  words_.move_to(name_end);
  return false;
}

}  // namespace opshost::data::assignments
