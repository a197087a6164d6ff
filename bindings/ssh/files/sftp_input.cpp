#include "bindings/ssh/files/sftp_input.hpp"

#include <algorithm>
#include <array>
#include <cstring>
#include <utility>

#include "bindings/ssh/transport/wire.hpp"

namespace opshost::ssh {

namespace {

constexpr std::uint8_t kData = 103;  ///< type of the answers with content
constexpr std::uint32_t kMostPacket = 512U * 1024U;
constexpr std::size_t kLength = 4;
/// Length, type, id and the content's length.
constexpr std::size_t kContentHead = 13;

std::array<char, 64U * 1024U>& shared_room() {
  static thread_local std::array<char, 64U * 1024U> room;
  return room;
}

}  // namespace

std::span<char> SftpInput::room() {
  if (arriving_) return {arriving_->place.buffer.get() + arriving_->used, arriving_->place.size - arriving_->used};
  const std::span<char> all(shared_room());
  if (places_.empty()) return all;
  // Not a byte of the content that may follow: it has another place.
  const std::string_view begun = rest();
  if (begun.size() < kContentHead) return all.first(kContentHead - begun.size());
  const std::size_t missing = kLength + WireReader(begun).uint32() - begun.size();
  return all.first(std::min(missing, all.size()));
}

void SftpInput::filled(std::size_t size) {
  if (arriving_) {
    arriving_->used += size;
    return;
  }
  input_.erase(0, std::exchange(taken_, 0));
  input_.append(shared_room().data(), size);
}

std::optional<SftpInput::Packet> SftpInput::next() {
  if (arriving_) return arrived();
  const std::string_view packets = rest();
  if (packets.size() < kLength || invalid_) return std::nullopt;
  const std::uint32_t size = WireReader(packets).uint32();
  if (size > kMostPacket) {
    invalid_ = true;
    return std::nullopt;
  }
  if (begin_content(packets)) return arrived();
  if (invalid_ || packets.size() - kLength < size) return std::nullopt;
  taken_ += kLength + size;
  WireReader reader(packets.substr(kLength, size));
  Packet packet;
  packet.type = reader.byte();
  packet.id = reader.uint32();
  packet.body = reader.rest();
  places_.erase(packet.id);
  return packet;
}

/// False: the next packet has no content with a place of its own.
bool SftpInput::begin_content(std::string_view packets) {
  if (places_.empty() || packets.size() < kContentHead) return false;
  WireReader reader(packets);
  const std::uint32_t size = reader.uint32();
  // The head of a shorter packet would end in the bytes of the next one.
  if (size < kContentHead - kLength || reader.byte() != kData) return false;
  const std::uint32_t id = reader.uint32();
  const std::uint32_t length = reader.uint32();
  const auto place = places_.find(id);
  if (place == places_.end()) return false;
  if (length > place->second.size || size != kContentHead - kLength + length) {
    invalid_ = true;
    return false;
  }
  arriving_ =
      Arriving{id, {std::move(place->second.buffer), length}, std::min<std::size_t>(length, reader.rest().size())};
  places_.erase(place);
  std::memcpy(arriving_->place.buffer.get(), reader.rest().data(), arriving_->used);
  taken_ += kContentHead + arriving_->used;
  return true;
}

std::optional<SftpInput::Packet> SftpInput::arrived() {
  if (arriving_->used < arriving_->place.size) return std::nullopt;
  const Arriving all = *std::exchange(arriving_, std::nullopt);
  return Packet{.type = kData, .id = all.id, .body = {}, .buffered = all.place.size};
}

}  // namespace opshost::ssh
