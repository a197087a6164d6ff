#include "bindings/data/inventory/words.hpp"

namespace opshost::data::inventory {

bool is_blank(char c) { return c == ' ' || c == '\t' || c == '\r' || c == '\n'; }

namespace {

class Splitter {
 public:
  Splitter(std::string_view line, Comments comments) : line_(line), comments_(comments) {}

  Words run() {
    while (at_ < line_.size() && words_.problem.empty() && !is_at_comment()) {
      if (is_blank(line_[at_])) {
        ++at_;
      } else {
        word();
      }
    }
    return std::move(words_);
  }

 private:
  [[nodiscard]] bool is_at_comment() const { return comments_ == Comments::end_the_line && line_[at_] == '#'; }

  void fail(std::size_t offset, const char* problem) {
    words_.problem = problem;
    words_.problem_offset = offset;
  }

  void word() {
    Word word{.offset = at_};
    while (at_ < line_.size() && words_.problem.empty() && !is_blank(line_[at_]) && !is_at_comment()) {
      const char c = line_[at_++];
      if (c == '"' || c == '\'') {
        quoted(c, word);
      } else if (c != '\\') {
        word.text += c;
      } else if (at_ == line_.size()) {
        fail(at_ - 1, "there is a trailing backslash");
      } else {
        word.text += line_[at_++];
      }
    }
    words_.list.push_back(std::move(word));
  }

  void quoted(char quote, Word& word) {
    const std::size_t open = at_ - 1;
    word.was_quoted = true;
    for (; at_ < line_.size() && line_[at_] != quote; ++at_) {
      const char next = at_ + 1 < line_.size() ? line_[at_ + 1] : '\0';
      if (quote == '"' && line_[at_] == '\\' && (next == '"' || next == '\\')) ++at_;
      word.text += line_[at_];
    }
    if (at_ == line_.size()) return fail(open, "the closing quote is missing");
    ++at_;
  }

  std::string_view line_;
  Comments comments_;
  std::size_t at_ = 0;
  Words words_;
};

}  // namespace

Words split_words(std::string_view line, Comments comments) { return Splitter(line, comments).run(); }

}  // namespace opshost::data::inventory
