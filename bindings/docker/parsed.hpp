#pragma once
// Parses answers of an engine.
#include <string>

#include "host/runtime/base/error.hpp"

namespace opshost::docker {

/// Runs `parse`. If the answer is invalid, the error names the engine.
template <class Parse>
auto parsed(const std::string& engine, const Parse& parse) {
  try {
    return parse();
  } catch (const Error& error) {
    throw Error("docker.protocol", "the engine's answer is invalid: " + error.message()).on(engine);
  }
}

}  // namespace opshost::docker
