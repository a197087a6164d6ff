#include "bindings/ssh/running_checksum.hpp"

#include <exception>
#include <utility>

#include "bindings/net/background_call.hpp"
#include "bindings/place/files.hpp"
#include "bindings/ssh/remote_command.hpp"
#include "host/base/text.hpp"
#include "host/fiber/event.hpp"

namespace opshost::ssh {

namespace {

/// The host reads so much at a time: each time it starts a program.
constexpr std::uint64_t kReadStep = 8U * 1024U * 1024U;
constexpr std::uint64_t kReadBlock = 64U * 1024U;

/// Reads the file behind its writer: each line of stdin has a number of further blocks, and the last one "end". If
/// stdin ends without that, the copy was given up.
constexpr const char* kFollowingScript = R"sh(exec 3<"$1" || exit
while read -r blocks; do
  if [ "$blocks" = end ]; then cat <&3; break; fi
  dd bs=65536 count="$blocks" <&3 2>/dev/null
done | sha256sum
)sh";

RunOptions options_with(const AccessOptions& access) {
  RunOptions options;
  options.as_user = access.as_user;
  options.as_user_password = access.as_user_password;
  return options;
}

}  // namespace

struct RunningChecksum::State {
  State(Call& begun_by, std::shared_ptr<Connection> to, std::string path, const AccessOptions& access)
      : call(begun_by),
        connection(std::move(to)),
        options(options_with(access)),
        command{{"/bin/sh", "-c", kFollowingScript, "sh", std::move(path)}, {}},
        remote(call, *connection, options, token),
        finished(call.executor()) {
    remote.keep_input_open();
  }

  net::BackgroundCall call;
  std::shared_ptr<Connection> connection;
  RunOptions options;
  CommandToken token;
  Command command;
  RemoteCommand remote;
  Event finished;
  bool is_finished = false;
  std::optional<std::string> result;
};

RunningChecksum::RunningChecksum(Call& call, std::shared_ptr<Connection> connection, std::string path,
                                 const AccessOptions& access)
    : state_(std::make_shared<State>(call, std::move(connection), std::move(path), access)) {
  begin_later(call.executor(), run(state_));
}

RunningChecksum::~RunningChecksum() { state_->call.stop().stop(StopReason::cancelled); }

Awaitable<void> RunningChecksum::run(std::shared_ptr<State> state) {
  bool has_channel = false;
  try {
    std::string line = command_line(state->command, state->options, state->token);
    co_await state->remote.begin(std::move(line), false);
    has_channel = true;
    ++state->connection->running_checksums;
    co_await state->remote.hold();
    if (state->remote.complete()) {
      const CommandResult result = state->remote.finish();
      // Use the last line: the login may print others before it.
      const std::string_view lines = trimmed(result.output);
      if (result.exit_code == 0) state->result = place::checksum_in(lines.substr(lines.rfind('\n') + 1));
    }
  } catch (const std::exception&) {
    // The caller reads the file once more, and reports what is wrong.
    state->result.reset();
  }
  if (has_channel) --state->connection->running_checksums;
  state->is_finished = true;
  state->finished.notify();
}

void RunningChecksum::written(std::uint64_t size) {
  if (size < told_ + kReadStep) return;
  const std::uint64_t blocks = (size - told_) / kReadBlock;
  told_ += blocks * kReadBlock;
  state_->remote.add_input(std::to_string(blocks) + "\n");
}

void RunningChecksum::end() {
  state_->remote.add_input("end\n");
  state_->remote.end_input();
}

Awaitable<std::optional<std::string>> RunningChecksum::result(Call& call) {
  const auto state = state_;
  while (!state->is_finished && !call.stop().stopped()) co_await state->finished.wait(call);
  if (!state->is_finished) Session::throw_stopped();
  co_return state->result;
}

}  // namespace opshost::ssh
