#include "bindings/net/http/web_socket_reader.hpp"

#include <utility>

#include "host/runtime/base/error.hpp"

namespace opshost::net {

namespace {

constexpr std::uint64_t kLongestMessage = 256ULL << 20U;
constexpr std::uint64_t kLongestControl = 125;

// Kinds of frames. Those from kClose on are about the connection, the others have data.
constexpr unsigned char kContinuation = 0, kLastData = 2, kClose = 8, kPing = 9, kPong = 10;

[[noreturn]] void refuse_frame(const char* why) {
  throw Error("net.protocol", std::string("the answer is not a WebSocket message: ") + why);
}

/// The number in these bytes, the highest one first.
std::uint64_t big_endian(std::string_view bytes) {
  std::uint64_t number = 0;
  for (const char byte : bytes) number = number << 8U | static_cast<unsigned char>(byte);
  return number;
}

}  // namespace

struct WebSocketReader::Frame {
  unsigned char opcode = 0;
  bool is_last = true;
  std::string payload{};
};

void WebSocketReader::feed(std::string_view bytes) {
  bytes_.erase(0, std::exchange(taken_, 0));
  bytes_ += bytes;
}

std::optional<WebSocketReader::Frame> WebSocketReader::take_frame() {
  const auto unread = std::string_view(bytes_).substr(taken_);
  if (unread.size() < 2) return std::nullopt;
  const auto first = static_cast<unsigned char>(unread[0]);
  const auto second = static_cast<unsigned char>(unread[1]);
  Frame frame{.opcode = static_cast<unsigned char>(first & 0x0fU), .is_last = (first & 0x80U) != 0};
  const bool is_control = frame.opcode >= kClose;
  std::uint64_t size = second & 0x7fU;
  if ((first & 0x70U) != 0) refuse_frame("it uses an extension that was not negotiated");
  if ((second & 0x80U) != 0) refuse_frame("frames from a server must not be masked");
  if (frame.opcode > kPong || (frame.opcode > kLastData && !is_control)) refuse_frame("its opcode is unknown");
  if (is_control && (size > kLongestControl || !frame.is_last))
    refuse_frame("a control frame is too long or fragmented");
  const std::size_t more = size == 126 ? 2 : size == 127 ? 8 : 0;
  if (unread.size() < 2 + more) return std::nullopt;
  if (more > 0) size = big_endian(unread.substr(2, more));
  if (size > kLongestMessage) refuse_frame("it is too long");
  if (unread.size() < 2 + more + size) return std::nullopt;
  frame.payload = unread.substr(2 + more, size);
  taken_ += 2 + more + size;
  return frame;
}

bool WebSocketReader::add_data(Frame& frame) {
  if ((frame.opcode == kContinuation) != in_message_) refuse_frame("its fragments are out of sequence");
  if (message_.size() + frame.payload.size() > kLongestMessage) refuse_frame("it is too long");
  if (in_message_) {
    message_ += frame.payload;
  } else {
    message_ = std::move(frame.payload);
  }
  in_message_ = !frame.is_last;
  return frame.is_last;
}

std::optional<WebSocketReader::Incoming> WebSocketReader::next() {
  while (auto frame = take_frame()) {
    if (frame->opcode == kClose) return Incoming{Kind::close, std::move(frame->payload)};
    if (frame->opcode == kPing) return Incoming{Kind::ping, std::move(frame->payload)};
    if (frame->opcode < kClose && add_data(*frame)) return Incoming{Kind::message, std::exchange(message_, {})};
  }
  return std::nullopt;
}

}  // namespace opshost::net
