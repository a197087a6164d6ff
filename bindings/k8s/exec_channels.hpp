#pragma once
// The WebSocket of a program in a pod.
#include <string>
#include <string_view>

#include "bindings/net/http/web_socket.hpp"

namespace opshost::k8s {

/// The first byte of each message.
enum class Channel : char { input = 0, output = 1, errors = 2, status = 3 };

/// Never offer v5. The API server translates it to SPDY, and reports "Success" itself when its connection to the node
/// ends. It passes v4 through, so the status is the node's own, and follows all output.
inline constexpr const char* kExecProtocols = "v4.channel.k8s.io";

/// Sends text to the program's stdin, in pieces: the server takes only messages of one frame.
inline void send_input(net::WebSocket& socket, std::string_view text) {
  constexpr std::size_t kPiece = 32U << 10U;
  for (std::size_t i = 0; i < text.size(); i += kPiece)
    socket.send(static_cast<char>(Channel::input) + std::string(text.substr(i, kPiece)));
}

}  // namespace opshost::k8s
