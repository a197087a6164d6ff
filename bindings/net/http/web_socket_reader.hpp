#pragma once
// Reads the messages of a WebSocket server from its bytes (RFC 6455, section 5).
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace opshost::net {

class WebSocketReader {
 public:
  enum class Kind : std::uint8_t {
    message,  ///< whole, whatever the frames it came in
    close,    ///< the server sends nothing more; the payload has the reason
    ping,     ///< wants its payload back
  };
  struct Incoming {
    Kind kind = Kind::message;
    std::string payload{};
  };

  void feed(std::string_view bytes);
  /// nullopt: it needs more bytes. Throws Error("net.protocol"); the rest of the bytes has no meaning then.
  std::optional<Incoming> next();

 private:
  struct Frame;
  std::optional<Frame> take_frame();
  /// Adds a frame with data to the message. True: the message is whole.
  bool add_data(Frame& frame);

  std::string bytes_;
  std::size_t taken_ = 0;  ///< the first bytes, which were read already
  std::string message_;
  bool in_message_ = false;
};

}  // namespace opshost::net
