#include "host/runtime/base/text/text_encoding.hpp"

#include <doctest/doctest.h>

#include <string>

namespace {

using namespace std::string_literals;
using opshost::decode_text;
using opshost::false_blank_problem;
using opshost::find_false_blank;
using opshost::has_byte_order_mark;
using opshost::OtherBytes;
using opshost::raw_text_problem;

std::string decoded(std::string bytes) {
  const auto problem = decode_text(bytes, OtherBytes::keep);
  CHECK_FALSE(problem);
  return bytes;
}

/// "line 2, column 3: what is wrong"
std::string refused(std::string bytes) {
  const auto problem = decode_text(bytes, OtherBytes::refuse);
  return problem ? opshost::place_text("", problem->place) + ": " + problem->text : "nothing is wrong";
}

}  // namespace

TEST_CASE("a text is decoded by the mark it begins with") {
  const std::string text = "a\u00e9\U0001f600\n";
  CHECK(decoded(text) == text);
  CHECK(decoded("\xEF\xBB\xBF" + text) == text);
  CHECK(decoded("\xFF\xFE"
                "a\0\xE9\0\x3D\xD8\0\xDE\n\0"s) == text);
  CHECK(decoded("\xFE\xFF"
                "\0a\0\xE9\xD8\x3D\xDE\0\0\n"s) == text);
  CHECK(decoded("\xFF\xFE\0\0"
                "a\0\0\0\xE9\0\0\0\0\xF6\1\0\n\0\0\0"s) == text);
  CHECK(decoded("\0\0\xFE\xFF"
                "\0\0\0a\0\0\0\xE9\0\1\xF6\0\0\0\0\n"s) == text);
}

TEST_CASE("a text without a mark stays as it is, byte for byte") {
  for (const std::string& text : {""s, "x"s, "caf\xE9\r\n"s, "\xFE"s, "a\r\nb\rc\n"s}) {
    CHECK(decoded(text) == text);
  }
}

TEST_CASE("a mark alone is an empty text") {
  CHECK(decoded("\xEF\xBB\xBF").empty());
  CHECK(decoded("\xFF\xFE").empty());
}

TEST_CASE("lines that end in a lone carriage return are lines") {
  CHECK(decoded("a\rb\r") == "a\nb\n");
  CHECK(decoded("\xFF\xFE"
                "a\0\r\0b\0"s) == "a\nb");
}

TEST_CASE("other bytes, NUL bytes and damaged UTF-16 are refused") {
  CHECK(refused("a\ncaf\xE9") == "line 2, column 4: this byte is not UTF-8; save the text as UTF-8");
  const std::string nul = ": there is a NUL byte here, as in UTF-16; save the text as UTF-8, or delete the byte";
  CHECK(refused("a\0b\0"s) == "line 1, column 2" + nul);
  CHECK(refused("a\n\0b"s) == "line 2, column 1" + nul);
  const std::string damaged = ": the byte order mark says UTF-16, but the text is damaged; save it as UTF-8";
  CHECK(refused("\xFF\xFE"
                "a\0\n\0b\0c"s) == "line 1, column 1" + damaged);
  CHECK(refused("\xFF\xFE"
                "\x3D\xD8"
                "a\0"s) == "line 1, column 1" + damaged);
  CHECK(refused("\xFF\xFE"
                "\0\xDE"s) == "line 1, column 1" + damaged);
  CHECK(refused("\xFF\xFE\0\0\0\0\x11\0"s) ==
        "line 1, column 1: the byte order mark says UTF-32, but the text is damaged; save it as UTF-8");
}

TEST_CASE("a mark is seen, and UTF-16 without one is none") {
  CHECK(has_byte_order_mark("\xEF\xBB\xBF"));
  CHECK(has_byte_order_mark("\xFE\xFF"));
  CHECK_FALSE(has_byte_order_mark("\xFE"));
  CHECK_FALSE(has_byte_order_mark("a\0b\0"s));
}

TEST_CASE("what nobody may append UTF-8 to is known") {
  CHECK(raw_text_problem("\xFF\xFE"));
  CHECK(raw_text_problem("a\0b\0"s));
  CHECK_FALSE(
      raw_text_problem("\xEF\xBB\xBF"
                       "a"));
  CHECK_FALSE(raw_text_problem("ab"));
  CHECK_FALSE(raw_text_problem(""));
}

TEST_CASE("blanks that separate no words are found and named") {
  CHECK(find_false_blank("a b\tc \u00e9") == std::string_view::npos);
  CHECK(find_false_blank("\u00e9\u00a0b") == 2);
  CHECK(find_false_blank("\u00a0b\u3000", 1) == 3);
  CHECK(find_false_blank("caf\xE9 \xA0") == std::string_view::npos);
  CHECK(false_blank_problem("\u00a0b") == "a no-break space (U+00A0) stands here; type an ordinary space instead");
  CHECK(false_blank_problem("\u3000") == "a wide space (U+3000) stands here; type an ordinary space instead");
  CHECK(false_blank_problem("\u200b") == "an invisible character (U+200B) stands here; delete it");
  CHECK(false_blank_problem("\ufeff") == "a byte order mark (U+FEFF) stands here; delete it");
}
