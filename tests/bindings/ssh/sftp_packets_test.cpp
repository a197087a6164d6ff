// SFTP packets, however they are cut on the way: content goes to its buffer, everything else is handed over whole.
#include <doctest/doctest.h>

#include <algorithm>
#include <cstring>
#include <string>
#include <vector>

#include "bindings/ssh/files/sftp_input.hpp"
#include "bindings/ssh/files/write_requests.hpp"
#include "bindings/ssh/transport/wire.hpp"

namespace opshost::ssh {

namespace {

constexpr std::uint8_t kStatus = 101;
constexpr std::uint8_t kData = 103;

std::string packet(std::uint8_t type, std::uint32_t id, const std::string& body) {
  return WireWriter().string(WireWriter().byte(type).uint32(id).take() + body).take();
}

std::string data(std::uint32_t id, const std::string& content) {
  return packet(kData, id, WireWriter().string(content).take());
}

struct Taken {
  std::uint8_t type;
  std::uint32_t id;
  std::string body;
  std::size_t buffered;
  bool operator==(const Taken&) const = default;
};

/// Hands over the bytes in parts of at most `most`, and never more than there is room for.
std::vector<Taken> taken(SftpInput& input, std::string_view bytes, std::size_t most) {
  std::vector<Taken> all;
  while (!bytes.empty() && !input.is_invalid()) {
    const std::span<char> room = input.room();
    const std::size_t size = std::min({room.size(), most, bytes.size()});
    std::memcpy(room.data(), bytes.data(), size);
    bytes.remove_prefix(size);
    input.filled(size);
    while (const auto next = input.next()) {
      all.push_back({next->type, next->id, std::string(next->body), next->buffered});
    }
  }
  return all;
}

}  // namespace

TEST_CASE("content arrives in its buffer, and answers of other kinds whole") {
  const std::string large(70000, 'x');
  const std::string denied = WireWriter().uint32(3).string("no").string("").take();
  const std::string stream = packet(kStatus, 1, denied) + data(2, large) + data(3, "without a buffer") +
                             data(4, "abc") + data(5, "") + packet(kStatus, 6, denied);
  for (const std::size_t most : {std::size_t{1}, std::size_t{7}, std::size_t{32768}, stream.size()}) {
    CAPTURE(most);
    SftpInput input;
    std::vector<SftpInput::Buffer> buffers;
    for (const std::uint32_t id : {2U, 4U, 5U, 6U}) {
      buffers.push_back(std::make_shared<char[]>(large.size()));
      input.expect(id, buffers.back(), large.size());
    }
    const std::vector<Taken> all = taken(input, stream, most);
    CHECK(all == std::vector<Taken>{{kStatus, 1, denied, 0},
                                    {kData, 2, "", large.size()},
                                    {kData, 3, WireWriter().string("without a buffer").take(), 0},
                                    {kData, 4, "", 3},
                                    {kData, 5, "", 0},
                                    {kStatus, 6, denied, 0}});
    CHECK(std::string_view(buffers[0].get(), large.size()) == large);
    CHECK(std::string_view(buffers[1].get(), 3) == "abc");
    CHECK_FALSE(input.is_invalid());
  }
}

TEST_CASE("a server cannot write beyond a buffer") {
  SftpInput input;
  input.expect(1, std::make_shared<char[]>(4), 4);
  CHECK(taken(input, data(1, "12345") + data(2, ""), 100).empty());
  CHECK(input.is_invalid());
}

TEST_CASE("a packet that is too large ends the conversation") {
  SftpInput input;
  CHECK(taken(input, "SSH-2.0-what is this", 100).empty());
  CHECK(input.is_invalid());
}

TEST_CASE("write requests have the content in pieces, with the ids that they are sent with") {
  const std::string content = "0123456789";
  for (const std::size_t size : {std::size_t{0}, std::size_t{3}, std::size_t{8}, std::size_t{10}}) {
    CAPTURE(size);
    std::size_t at = 0;
    WriteRequests requests({"handle", 4}, 100, 12, [&](std::span<char> room) {
      const std::size_t part = std::min(room.size(), size - at);
      content.copy(room.data(), part, at);
      at += part;
      return part;
    });
    std::string wanted;
    std::vector<std::size_t> sizes;
    for (std::size_t from = 0; from < size; from += 4) {
      const std::string piece = content.substr(from, std::min<std::size_t>(4, size - from));
      const auto id = static_cast<std::uint32_t>(7 + sizes.size());
      wanted += packet(6, id, WireWriter().string("handle").uint64(100 + from).string(piece).take());
      sizes.push_back(piece.size());
    }
    CHECK(requests.sizes() == sizes);
    CHECK(requests.empty() == (size == 0));
    CHECK(requests.take(7) == wanted);
  }
}

}  // namespace opshost::ssh
