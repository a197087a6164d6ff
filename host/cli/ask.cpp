#include "host/cli/ask.hpp"

#include <poll.h>
#include <signal.h>

#include <boost/asio/posix/stream_descriptor.hpp>
#include <boost/asio/signal_set.hpp>
#include <memory>

#include "host/runtime/fiber/shared_descriptor.hpp"
#include "host/runtime/terminal/prompt.hpp"

namespace opshost::cli {

namespace {

using Input = asio::posix::stream_descriptor;

Awaitable<void> readable(Call& call, int descriptor) {
  Input input = copy_for_waiting(call.executor(), descriptor);
  const auto on_stop = call.stop().on_stop([&input] { input.cancel(); });
  boost::system::error_code ignored;  // the next read reports the error
  if (!call.stop().stopped()) {
    co_await input.async_wait(Input::wait_read, asio::redirect_error(asio::use_awaitable, ignored));
  }
  if (call.stop().stopped()) throw Error("cancelled", "stopped before a person answered");
}

}  // namespace

Awaitable<bool> confirm_in_loop(Call& call, std::string question) {
  auto prompter = Prompter::open();
  if (prompter) prompter->ask(question);
  auto answer = prompter ? Prompter::Answer::unclear : Prompter::Answer::gone;
  while (answer == Prompter::Answer::unclear) {
    co_await readable(call, prompter->descriptor());
    answer = prompter->read_answer();
  }
  if (answer == Prompter::Answer::gone)
    throw Error("answer.needed", "\"" + question + "\": there is no terminal to ask on");
  co_return answer == Prompter::Answer::yes;
}

bool confirm_at_rest(fiber::Scheduler& scheduler, const std::string& question, const std::function<bool()>& is_over) {
  auto prompter = Prompter::open();
  if (!prompter) return false;
  prompter->ask(question);
  auto answer = Prompter::Answer::unclear;
  while (answer == Prompter::Answer::unclear) {
    wait_for_input(scheduler, prompter->descriptor(), nullptr, is_over);
    if (scheduler.interrupted() || is_over()) {
      prompter->show("\n");
      return false;
    }
    pollfd line{.fd = prompter->descriptor(), .events = POLLIN, .revents = 0};
    if (poll(&line, 1, 0) > 0) answer = prompter->read_answer();  // else the terminal has another size
  }
  return answer == Prompter::Answer::yes;
}

void wait_for_input(fiber::Scheduler& scheduler, int descriptor, const std::function<void()>& came_back,
                    const std::function<bool()>& is_over) {
  struct News {
    bool is_there = false;
    int signal = 0;
  };
  const auto news = std::make_shared<News>();
  Input input = copy_for_waiting(scheduler.io().get_executor(), descriptor);
  input.async_wait(Input::wait_read, [news](const boost::system::error_code&) { news->is_there = true; });
  asio::signal_set signals(scheduler.io(), SIGWINCH, SIGCONT);
  signals.async_wait([news](const boost::system::error_code& cancelled, int signal) {
    if (!cancelled) *news = {.is_there = true, .signal = signal};
  });
  scheduler.run_until([&] { return news->is_there || scheduler.interrupted() || (is_over && is_over()); });
  if (news->signal == SIGCONT && came_back) came_back();
}

bool wait_for_reader(fiber::Scheduler& scheduler, Output& output, const std::function<bool()>& is_over) {
  const auto is_stopped = [&] { return scheduler.interrupted() || is_over(); };
  while (output.kept() > 0 && !is_stopped()) {
    const auto is_ready = std::make_shared<bool>(false);
    Input reader = copy_for_waiting(scheduler.io().get_executor(), output.descriptor());
    reader.async_wait(Input::wait_write, [is_ready](const boost::system::error_code&) { *is_ready = true; });
    scheduler.run_until([&] { return *is_ready || is_stopped(); });
    if (*is_ready) output.keep_on();
  }
  if (output.kept() == 0) return true;
  output.forget();
  return false;
}

}  // namespace opshost::cli
