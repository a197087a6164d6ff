#pragma once
// Forwards bytes in both directions until both have ended.
#include <functional>
#include <memory>

#include "bindings/net/byte_stream.hpp"
#include "host/runtime/base/error.hpp"

namespace opshost::net {

/// Returns with both streams closed. An end in one direction is forwarded, and the other direction continues. An error
/// closes both, and `failed` gets it before. A stop of the call closes both, too.
Awaitable<void> relay(Call& call, std::unique_ptr<ByteStream> one, std::unique_ptr<ByteStream> other,
                      std::function<void(const Error&)> failed = nullptr);

}  // namespace opshost::net
