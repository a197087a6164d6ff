#include "host/runtime/json/text_writer.hpp"

#include <array>
#include <charconv>
#include <cmath>
#include <cstdint>

namespace opshost::json {

void append_number(std::string& json, double number) {
  std::array<char, 32> digits{};
  const auto end = digits.data() + digits.size();
  const bool is_small = std::abs(number) < 0x1p53;
  const bool is_whole = is_small && static_cast<double>(static_cast<std::int64_t>(number)) == number;
  // Beyond 2^53 write an exponent: plain digits would read back as an integer, possibly one beyond 64 bits.
  const auto written = is_whole   ? std::to_chars(digits.data(), end, static_cast<std::int64_t>(number))
                       : is_small ? std::to_chars(digits.data(), end, number)
                                  : std::to_chars(digits.data(), end, number, std::chars_format::scientific);
  json.append(digits.data(), written.ptr);
}

}  // namespace opshost::json
