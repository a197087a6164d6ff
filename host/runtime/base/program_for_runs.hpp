#pragma once
#include <cstdlib>
#include <filesystem>
#include <string>

#include "host/runtime/base/command.hpp"

namespace opshost {

/// The start of a printed command for a run: "opshost". A relative OPSHOST_STATE would not work from another directory,
/// so it is put in front as an absolute path. The first call makes the variable absolute: call it before a chdir.
inline const std::string& program_for_runs() {
  static const std::string program = [] {
    const char* state = std::getenv("OPSHOST_STATE");
    if (state == nullptr || *state == '\0' || *state == '/') return std::string("opshost");
    const std::string absolute = std::filesystem::absolute(state);
    ::setenv("OPSHOST_STATE", absolute.c_str(), 1);
    return "OPSHOST_STATE=" + shell_word(absolute) + " opshost";
  }();
  return program;
}

}  // namespace opshost
