#pragma once
// Runs programs in the containers of a pod.
#include <cstdint>
#include <memory>
#include <optional>
#include <string>

#include "bindings/common/command.hpp"
#include "bindings/k8s/object.hpp"
#include "host/runtime/base/command.hpp"

namespace opshost::k8s {

struct ProgramOptions {
  std::optional<std::string> container{};
  net::SecretText input{};
  AcceptedCodes accept = ExitCodeList{0};
  Size max_output = 16_MiB;
  Callback<std::string, std::string> on_line{};
  std::optional<std::string> stdout_file{};
  bool repeatable = false;
  Duration timeout = std::chrono::seconds(60);
  bool shows_last_line = false;  ///< not an option of scripts: the live progress wants a LastLine
};
OPSHOST_RECORD(ProgramOptions, "Options for running a program in a pod", (container, "the container"),
               (input, "text for its stdin", named("stdin")), (accept, "exit codes that count as success, or \"any\""),
               (max_output, "limit for each output"), (on_line, "called with each line"), (stdout_file, ""),
               (repeatable, ""), (timeout, "timeout"))

struct ProgramResult : place::CommandOutput {
  std::int64_t exit_code = 0;
};
OPSHOST_DERIVED_RECORD(ProgramResult, place::CommandOutput, "The result of a program in a pod",
                       (exit_code, "its exit code"))

/// Throws Error("usage.argument") for options that do not go together.
void check_program(const Command& command, const ProgramOptions& options);

/// Runs a program to its end. Where the connection ends before its exit code is known, it may still run: the server
/// ends none.
Awaitable<ProgramResult> run_program(Call& call, std::shared_ptr<Object> pod, Command command, ProgramOptions options);

}  // namespace opshost::k8s
