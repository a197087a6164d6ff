#include "host/runtime/base/digest.hpp"

#include <doctest/doctest.h>

namespace {

std::uint32_t crc_bit_by_bit(std::string_view bytes) {
  std::uint32_t crc = 0xFFFFFFFFU;
  for (const char byte : bytes) {
    crc ^= static_cast<unsigned char>(byte);
    for (int bit = 0; bit < 8; ++bit) crc = (crc >> 1U) ^ ((crc & 1U) != 0 ? 0x82F63B78U : 0U);
  }
  return ~crc;
}

}  // namespace

TEST_CASE("CRC-32C is as it is defined, for every length and byte") {
  CHECK(opshost::crc32c("123456789") == 0xE3069283U);
  std::string bytes;
  for (int i = 0; i < 600; ++i) {
    REQUIRE(opshost::crc32c(bytes) == crc_bit_by_bit(bytes));
    bytes += static_cast<char>(i * 37);
  }
}
