#pragma once
// The WebSocket of a program in a pod.
#include <string>
#include <string_view>

#include "bindings/net/http/web_socket.hpp"

namespace opshost::k8s {

/// The first byte of each message.
enum class Channel : char { input = 0, output = 1, errors = 2, status = 3 };

/// The newer protocol alone is refused by older servers.
inline constexpr const char* kExecProtocols = "v5.channel.k8s.io, v4.channel.k8s.io";

/// Sends text to the program's stdin, in pieces: the server takes only messages of one frame.
inline void send_input(net::WebSocket& socket, std::string_view text) {
  constexpr std::size_t kPiece = 32U << 10U;
  for (std::size_t i = 0; i < text.size(); i += kPiece)
    socket.send(static_cast<char>(Channel::input) + std::string(text.substr(i, kPiece)));
}

}  // namespace opshost::k8s
