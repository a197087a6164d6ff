// Packets of an SFTP server read the same in large pieces and byte by byte, and no content leaves its buffer.
#include <algorithm>
#include <array>
#include <string>

#include "bindings/ssh/files/sftp_input.hpp"
#include "tests/fuzz/property.hpp"

namespace {

using opshost::ssh::SftpInput;

/// Sizes of the buffers that wait for the requests 0, 1 and 2.
constexpr std::array<std::size_t, 3> kSizes{1, 7, 300};

/// The packets, each as its type, id and content; and "!" where the bytes were refused.
std::string read(std::string_view bytes, std::size_t step) {
  SftpInput input;
  std::array<SftpInput::Buffer, kSizes.size()> buffers;
  for (std::uint32_t id = 0; id < kSizes.size(); ++id) {
    buffers.at(id) = std::make_shared<char[]>(kSizes.at(id));
    input.expect(id, buffers.at(id), kSizes.at(id));
  }
  std::string packets;
  while (!bytes.empty() && !input.is_invalid()) {
    const auto room = input.room();
    holds(!room.empty(), "there is always room");
    const std::size_t size = bytes.copy(room.data(), std::min(room.size(), step));
    bytes.remove_prefix(size);
    input.filled(size);
    while (const auto packet = input.next()) {
      packets += std::to_string(packet->type) + ' ' + std::to_string(packet->id) + ':' + std::string(packet->body);
      if (packet->buffered > 0) packets.append(buffers.at(packet->id).get(), packet->buffered);
    }
  }
  return input.is_invalid() ? packets + '!' : packets;
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const std::string bytes = text_of(data, size);
  holds(read(bytes, bytes.size() + 1) == read(bytes, 1), "the packets do not depend on the pieces");
  return 0;
}
