#include "host/cli/history/report/words.hpp"

#include <algorithm>

#include "host/cli/history/run_words.hpp"

namespace opshost::cli {

namespace {

/// True for a byte inside of a UTF-8 character, where a text must not be cut.
bool continues(char byte) { return (static_cast<unsigned char>(byte) & 0xC0U) == 0x80U; }

}  // namespace

std::string shortened(const std::string& text, std::size_t most) {
  if (text.size() <= most) return text;
  auto head = most / 2;
  auto tail = text.size() - most / 2;
  // A character has at most 3 such bytes. Text that is not UTF-8 may have more, and can be cut anywhere.
  for (int i = 0; i < 3 && head > 0 && continues(text[head]); ++i) --head;
  for (int i = 0; i < 3 && tail < text.size() && continues(text[tail]); ++i) ++tail;
  return text.substr(0, head) + " [... " + std::to_string(tail - head) + " bytes left out ...] " + text.substr(tail);
}

Markup class_of_state(const std::string& state) {
  if (state == "done") return "done";
  if (state == "already") return "already";
  if (state == "skipped") return "skipped";
  if (state == "failed") return "failed";
  return "open";
}

std::string words_for_state(const std::string& state, bool runs) {
  if (state == "already") return "already so";
  if (state == "begun") return runs ? "running" : "cut off";
  return state;
}

std::string counted(std::size_t count, const std::string& noun) {
  return std::to_string(count) + " " + noun + (count == 1 ? "" : "s");
}

void add_error(const Value& error, std::size_t most, Html& page) {
  page.markup("<p class=\"error\">").text(shortened(error_text(error), most), Html::Lines::kept).markup("</p>\n");
}

void add_words(const std::string& words, Html& page) {
  bool is_code = false;
  for (std::size_t begin = 0; begin <= words.size(); is_code = !is_code) {
    const auto end = std::min(words.find('`', begin), words.size());
    const auto part = std::string_view(words).substr(begin, end - begin);
    if (is_code) {
      page.put("<code>", part, "</code>");
    } else {
      page.text(part);
    }
    begin = end + 1;
  }
}

}  // namespace opshost::cli
