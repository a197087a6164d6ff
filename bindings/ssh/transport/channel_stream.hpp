#pragma once
// Adapts a channel to a ByteStream, for other bindings.
#include <memory>

#include "bindings/net/byte_stream.hpp"
#include "bindings/ssh/transport/channel.hpp"

namespace opshost::ssh {

/// `keeps` lives as long as the stream; pass the connection.
std::unique_ptr<net::ByteStream> make_channel_stream(Channel channel, std::shared_ptr<void> keeps);

}  // namespace opshost::ssh
