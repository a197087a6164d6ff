#include "bindings/ssh/transport/wire.hpp"

#include <algorithm>
#include <array>

#include "host/runtime/base/digest.hpp"
#include "host/runtime/base/error.hpp"
#include "host/runtime/base/text/base64.hpp"

namespace opshost::ssh {

WireWriter& WireWriter::byte(std::uint8_t value) {
  bytes_.push_back(static_cast<char>(value));
  return *this;
}

WireWriter& WireWriter::uint32(std::uint32_t value) {
  for (int shift = 24; shift >= 0; shift -= 8) byte(static_cast<std::uint8_t>(value >> static_cast<unsigned>(shift)));
  return *this;
}

WireWriter& WireWriter::uint64(std::uint64_t value) {
  return uint32(static_cast<std::uint32_t>(value >> 32U)).uint32(static_cast<std::uint32_t>(value));
}

WireWriter& WireWriter::string(std::string_view bytes) {
  uint32(static_cast<std::uint32_t>(bytes.size()));
  bytes_.append(bytes);
  return *this;
}

WireWriter& WireWriter::mpint(std::string_view big_endian) {
  while (!big_endian.empty() && big_endian.front() == '\0') big_endian.remove_prefix(1);
  const bool needs_zero = !big_endian.empty() && (static_cast<unsigned char>(big_endian.front()) & 0x80U) != 0;
  uint32(static_cast<std::uint32_t>(big_endian.size() + (needs_zero ? 1 : 0)));
  if (needs_zero) bytes_.push_back('\0');
  bytes_.append(big_endian);
  return *this;
}

std::string_view WireReader::raw(std::size_t size) {
  if (size > rest_.size()) {
    good_ = false;
    rest_ = {};
    return {};
  }
  const std::string_view taken = rest_.substr(0, size);
  rest_.remove_prefix(size);
  return taken;
}

std::uint8_t WireReader::byte() {
  const std::string_view taken = raw(1);
  return taken.empty() ? std::uint8_t{0} : static_cast<std::uint8_t>(taken.front());
}

std::uint32_t WireReader::uint32() {
  std::uint32_t value = 0;
  for (const char part : raw(4)) value = (value << 8U) | static_cast<std::uint8_t>(part);
  return value;
}

std::uint64_t WireReader::uint64() {
  const std::uint64_t high = uint32();
  return (high << 32U) | uint32();
}

std::string_view WireReader::string() { return raw(uint32()); }

bool has_name(std::string_view list, std::string_view name) {
  return ("," + std::string(list) + ",").find("," + std::string(name) + ",") != std::string::npos;
}

std::string fingerprint(std::string_view public_key) {
  std::string text = base64_encoded(Sha256().add(public_key).bytes());
  text.erase(std::find(text.begin(), text.end(), '='), text.end());
  return "SHA256:" + text;
}

std::string key_type(std::string_view public_key) {
  WireReader reader(public_key);
  const std::string_view type = reader.string();
  const bool plausible = reader.good() && type.size() <= 64 && std::all_of(type.begin(), type.end(), [](char letter) {
                           return letter > ' ' && letter < 0x7f;
                         });
  return plausible ? std::string(type) : std::string();
}

}  // namespace opshost::ssh
