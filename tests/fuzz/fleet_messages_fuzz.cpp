// Messages between a shard and its coordinator read the same in one piece and byte by byte, and after encoding.
#include <string>

#include "host/runtime/base/error.hpp"
#include "host/runtime/journal/fleet/messages.hpp"
#include "tests/fuzz/property.hpp"

namespace {

/// The messages, encoded again; and "!" where the bytes were refused.
std::string read(const std::string& bytes, std::size_t step) {
  opshost::journal::MessageReader reader;
  std::string messages;
  try {
    for (std::size_t i = 0; i < bytes.size(); i += step) {
      reader.feed(std::string_view(bytes).substr(i, step));
      while (const auto message = reader.next()) messages += message->encoded();
    }
  } catch (const opshost::Error& error) {
    holds(error.code() == "fleet.protocol", "a refusal is one of the protocol");
    messages += '!';
  }
  return messages;
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const std::string bytes = text_of(data, size);
  holds(read(bytes, bytes.size() + 1) == read(bytes, 1), "the messages do not depend on the pieces");
  const opshost::journal::Message message{.word = "value", .text = bytes, .name = "a"};
  opshost::journal::MessageReader reader;
  reader.feed(message.encoded());
  const auto back = reader.next();
  holds(back && back->text == bytes && back->name == "a" && !reader.next(), "any text comes back as it was sent");
  return 0;
}
