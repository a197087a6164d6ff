#pragma once
// RapidJSON's SAX reader for this folder: in place, with limited depth, and errors with their place. Include it only in
// .cpp files.
#include <cstring>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "host/runtime/base/text/json_reader.hpp"
#include "host/runtime/json/document_error.hpp"

namespace opshost::json {

/// Maximum depth: RapidJSON's reader and our conversion recurse.
inline constexpr std::size_t kDeepest = 500;

/// A copy of the text for RapidJSON: writable, because strings are decoded in place, and padded, because it loads 16
/// bytes at a time.
class Buffer {
 public:
  explicit Buffer(std::string_view text) : bytes_(new char[text.size() + kRoom]) {
    std::memcpy(bytes_.get(), text.data(), text.size());
    std::memset(bytes_.get() + text.size(), 0, kRoom);
  }
  [[nodiscard]] char* data() { return bytes_.get(); }

 private:
  static constexpr std::size_t kRoom = 32;
  std::unique_ptr<char[]> bytes_;
};

/// Why a handler stopped the reader.
struct Refusal {
  std::string code;
  std::string problem;
  bool at_number = false;  ///< RapidJSON's offset is the start of the number, instead of the end of the token
};

using InPlaceStream = rapidjson::InsituStringStream;

/// The nearest double for a number. Workaround: RapidJSON's own conversion is sometimes wrong in the last digit, and it
/// rounds integers of more than 64 bits. False and a refusal for those. While RapidJSON reads a number, its stream
/// still points to the first digit.
bool exact_number(const InPlaceStream& stream, double& number, Refusal& refusal);

struct Problem {
  std::string code = "data.syntax";
  std::string text;
  std::size_t offset = 0;
};

/// RapidJSON's syntax error as a Problem.
Problem syntax_problem(std::string_view text, const rapidjson::ParseResult& result);
/// The start of the token that ends before `offset`.
std::size_t token_before(std::string_view text, std::size_t offset);

/// The first control character from 0x1A to 0x1F; npos: none. Workaround: RapidJSON's SIMD scan sometimes accepts them
/// in strings, depending on the string's address.
std::size_t find_passed_control(std::string_view text);

/// Reads the whole text into `handler` (RapidJSON's SAX events, with a member `refusal` and set_stream). nullopt: done.
template <class Handler>
std::optional<Problem> read_into(Handler& handler, std::string_view text, Buffer& buffer) {
  if (const std::size_t control = find_passed_control(text); control != std::string_view::npos) {
    return Problem{.text = "a control character has to be escaped", .offset = control};
  }
  InPlaceStream stream(buffer.data());
  handler.set_stream(stream);
  rapidjson::Reader reader;
  const auto result = reader.Parse<rapidjson::kParseInsituFlag>(stream, handler);
  if (!result) {
    if (result.Code() != rapidjson::kParseErrorTermination) return syntax_problem(text, result);
    const Refusal& refusal = handler.refusal;
    return Problem{.code = refusal.code,
                   .text = refusal.problem,
                   .offset = refusal.at_number ? result.Offset() : token_before(text, result.Offset())};
  }
  // RapidJSON stops at a NUL.
  if (stream.Tell() < text.size()) return Problem{.text = "a NUL byte after the document", .offset = stream.Tell()};
  return std::nullopt;
}

}  // namespace opshost::json
