// Messages of a WebSocket read the same in one piece and byte by byte.
#include <string>

#include "bindings/net/http/web_socket_reader.hpp"
#include "host/runtime/base/error.hpp"
#include "tests/fuzz/property.hpp"

namespace {

/// The events, each as its kind and payload; and "!" where the bytes were refused.
std::string read(const std::string& bytes, std::size_t step) {
  opshost::net::WebSocketReader reader;
  std::string events;
  try {
    for (std::size_t i = 0; i < bytes.size(); i += step) {
      reader.feed(std::string_view(bytes).substr(i, step));
      while (const auto incoming = reader.next()) {
        events += std::to_string(static_cast<int>(incoming->kind)) + std::to_string(incoming->payload.size()) + ':';
        events += incoming->payload;
      }
    }
  } catch (const opshost::Error& error) {
    holds(error.code() == "net.protocol", "a refusal is one of the protocol");
    events += '!';
  }
  return events;
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const std::string bytes = text_of(data, size);
  holds(read(bytes, bytes.size() + 1) == read(bytes, 1), "the messages do not depend on the pieces");
  return 0;
}
