#include "bindings/zk/lock.hpp"

#include <unistd.h>

#include <algorithm>
#include <array>
#include <charconv>
#include <cstdio>
#include <cstdlib>

#include "bindings/zk/path.hpp"
#include "bindings/zk/tag.hpp"
#include "host/runtime/fiber/event.hpp"

namespace opshost::zk {

namespace {

using namespace std::chrono_literals;

/// Part of a place's name, between the tag and the number that the server appends.
constexpr std::string_view kPlace = "lock-";
constexpr std::size_t kNumberDigits = 10;
constexpr std::string_view kNumerals = "0123456789";
constexpr Duration kBetweenTries = 200ms;

/// The number in the name of a place; nullopt for other nodes. The server counts in 32 bits and prints them signed:
/// "lock-2147483647" is followed by "lock--2147483648".
std::optional<std::uint32_t> number_of(std::string_view name) {
  if (tag_of(name).empty()) return std::nullopt;
  const auto begin = std::max(name.find_last_not_of(kNumerals) + 1, name.size() - std::min(name.size(), kNumberDigits));
  const auto digits = name.substr(begin);
  const bool is_negative = name.substr(0, begin).ends_with("--");
  if (digits.size() + (is_negative ? 1 : 0) < kNumberDigits) return std::nullopt;
  std::int64_t number = 0;
  std::from_chars(digits.data(), digits.data() + digits.size(), number);
  return static_cast<std::uint32_t>(is_negative ? -number : number);
}

std::string sortable(std::int64_t zxid) {
  std::array<char, 20> text{};
  std::snprintf(text.data(), text.size(), "%016llx", static_cast<unsigned long long>(zxid));
  return text.data();
}

double seconds_since_1970() {
  return std::chrono::duration<double>(std::chrono::system_clock::now().time_since_epoch()).count();
}

Awaitable<std::shared_ptr<LockPlace>> take_place(Call& call, SessionPtr session, std::string lock, std::string tagged,
                                                 std::string owner, std::optional<Acl> acl) {
  CreateOptions options;
  options.ephemeral = options.sequential = options.tagged = options.makepath = true;
  options.acl = std::move(acl);
  const auto node = co_await create_node(call, session, std::move(tagged), std::move(owner), options);
  const Asked asked("look at", node);
  const auto full = full_path(*session, node);
  const auto begin = [&](zhandle_t* handle, Reply* reply) {
    return zoo_aexists(handle, full.c_str(), 0, Reply::on_stat, reply);
  };
  std::shared_ptr<Reply> reply;
  try {
    reply = co_await session->ask(call, asked, Repeat::freely, begin);
  } catch (const Error& error) {
    throw Error(error).maybe_applied();
  }
  if (reply->code != ZOK) {
    const Error error = co_await explain(call, session, reply->code, asked);
    throw Error(error).maybe_applied(reply->code != ZNONODE);
  }
  co_return std::make_shared<LockPlace>(session, lock, node, sortable(reply->stat.czxid));
}

}  // namespace

std::vector<std::string> in_order(std::vector<std::string> names) {
  std::erase_if(names, [](const auto& name) { return !number_of(name); });
  std::sort(names.begin(), names.end(), [](const auto& a, const auto& b) { return number_of(a) < number_of(b); });
  return names;
}

std::string default_owner() {
  const char* user = std::getenv("SUDO_USER");
  if (user == nullptr) user = std::getenv("USER");
  std::array<char, 256> host{};
  gethostname(host.data(), host.size() - 1);
  return (user == nullptr ? "uid " + std::to_string(getuid()) : std::string(user)) + "@" + host.data() + " pid " +
         std::to_string(getpid());
}

bool LockPlace::session_ended() const { return connection_->ended() || connection_ != session_->connection(); }

Error LockPlace::lost_error(const std::string& why) const {
  return Error("zk.lock_lost", "the lock " + describe(Value(lock_), 200) + " is lost: " + why).on(session_->target());
}

// After such a standstill the lock stays in doubt until its node was read again, whatever the servers answer meanwhile.
bool LockPlace::in_doubt() {
  if (over_) return false;
  if (doubted_) return true;
  if (Clock::now() < lost_at()) return false;
  doubted_ = true;
  session_->wake();
  return true;
}

// A server without a quorum does not know whether the others have ended our session.
bool LockPlace::served() const {
  return connection_ == session_->connection() && connection_->state() == Connection::State::connected;
}

Awaitable<void> LockPlace::until_served(Call& call) {
  while (!served()) {
    if (session_ended()) throw lost_error("the session ended while it waited");
    if (call.stop().stopped()) {
      throw Error("cancelled", "stopped while it waited for the lock " + lock_).on(session_->target());
    }
    if (session_->usable()) {
      call.saw("the server " + connection_->server() + " has no quorum");
      co_await session_->wait_for_change(call, kNoDeadline);
    } else {
      co_await session_->until_usable(call);
    }
  }
}

// Asks only the current server. If there is none, the caller has to report the lock as suspended at once.
Awaitable<LockPlace::Own> LockPlace::watch_own(Call& call) {
  const auto full = full_path(*session_, node_);
  const auto begin = [&](zhandle_t* handle, Reply* reply, Watch* watch) {
    return zoo_awexists(handle, full.c_str(), watch == nullptr ? nullptr : Watch::on_event, watch, Reply::on_stat,
                        reply);
  };
  const Asked asked("look at", node_);
  const auto found = co_await session_->ask_watched_once(call, asked, Watch::Kind::node, full, true, begin);
  if (!found.first || !served()) co_return Own::unknown;
  if (found.first->code == ZNONODE) co_return Own::gone;
  if (found.first->code != ZOK) {
    const Error error = co_await explain(call, session_, found.first->code, asked);
    throw error;
  }
  own_ = found.second;
  co_return Own::there;
}

// Watches only the next place ahead, so that one release wakes one waiter instead of all.
Awaitable<void> LockPlace::wait_for(Call& call, std::string node) {
  const auto full = full_path(*session_, node);
  const auto begin = [&](zhandle_t* handle, Reply* reply, Watch* watch) {
    return zoo_awget(handle, full.c_str(), watch == nullptr ? nullptr : Watch::on_event, watch, Reply::on_data, reply);
  };
  const Asked asked("look at", node);
  const auto found = co_await session_->ask_watched(call, asked, Watch::Kind::node, full, false, begin);
  if (found.first->code == ZNONODE) co_return;
  if (found.first->code != ZOK) {
    const Error error = co_await explain(call, session_, found.first->code, asked);
    throw error;
  }
  const auto age = seconds_since_1970() - static_cast<double>(found.first->stat.ctime) * 1e-3;
  const auto seen = describe(Value(found.first->text), 200) + " is ahead in the queue, for " +
                    humanize_duration(seconds_to_duration(std::max(age, 0.0)).value_or(Duration{}));
  call.saw(seen);
  co_await Watch::wait(call, found.second);
  if (call.stop().stopped()) {
    call.saw(seen);
    throw Error("cancelled", "stopped while it waited for the lock " + lock_).on(session_->target());
  }
}

Awaitable<void> LockPlace::wait_turn(Call& call) {
  while (true) {
    co_await until_served(call);
    auto names = co_await get_children(call, session_, lock_);
    names = in_order(std::move(names));
    const auto own = std::find(names.begin(), names.end(), name_of(node_));
    if (own == names.end()) throw lost_error("its node " + node_ + " was deleted while it waited");
    if (own != names.begin()) {
      co_await wait_for(call, join(lock_, *(own - 1)));
      continue;
    }
    if (!served()) continue;
    const auto found = co_await watch_own(call);
    if (found == Own::there) co_return;
    if (found == Own::gone) throw lost_error("its node " + node_ + " was deleted");
  }
}

Awaitable<LockNews> LockPlace::wait_news(Call& call, LockState known) {
  while (!call.stop().stopped()) {
    if (session_ended()) co_return LockNews{LockState::lost, "the servers ended our session"};
    if (!served()) {
      const auto until = lost_at();
      if (Clock::now() >= until) {
        co_return LockNews{LockState::lost, "no server has answered for the " +
                                                humanize_duration(connection_->session_timeout()) +
                                                " after which they pass it to the next client"};
      }
      if (known != LockState::suspended) co_return LockNews{LockState::suspended, "the connection is lost"};
      co_await session_->wait_for_change(call, until);
      continue;
    }
    // Our node changed, or this process stood still: the lock counts as suspended until the node was read again.
    const bool doubted = std::exchange(doubted_, false);
    if (known == LockState::held && (own_->fired() || doubted)) {
      co_return LockNews{LockState::suspended, doubted ? "this process was suspended" : "its node was changed"};
    }
    if (known == LockState::suspended) {
      const auto found = co_await watch_own(call);
      if (found == Own::gone) co_return LockNews{LockState::lost, "another client deleted its node " + node_};
      if (found == Own::there) co_return LockNews{LockState::held, "a server answers"};
      continue;
    }
    co_await session_->until_news(call, own_);
  }
  throw Error("cancelled", "stopped while it monitored the lock " + lock_).on(session_->target());
}

Awaitable<void> LockPlace::leave(Call& call) {
  over_ = true;  // only now: a holder in doubt stays paused until it is stopped
  while (true) {
    if (session_ended()) throw lost_error("the servers ended our session");
    std::optional<Error> failed;
    try {
      co_await delete_node(call, session_, node_, std::nullopt);
      co_return;
    } catch (const Error& error) {
      failed = error;
    }
    if (call.stop().stopped() || failed->code() != "zk.connection_lost") {
      if (session_ended()) throw lost_error("the servers ended our session");
      throw Error("zk.lock_left", "the lock " + describe(Value(lock_), 200) + " could not be released: its node " +
                                      describe(Value(node_), 200) +
                                      " may still be there, and keeps it until our session " + "ends (" +
                                      humanize_duration(connection_->session_timeout()) +
                                      " after this process). Delete that node to free it")
          .on(session_->target())
          .maybe_applied()
          .because(*failed);
    }
    co_await pause_for(call, kBetweenTries);
  }
}

Awaitable<std::shared_ptr<LockPlace>> enter_lock(Call& call, SessionPtr session, std::string lock, std::string owner,
                                                 std::optional<Acl> acl) {
  check_path(lock);
  // Our own tag instead of create_node's: we then know the name even if the request fails.
  const auto tagged = join(lock, new_tag() + std::string(kPlace));
  if (!session->usable()) co_await session->until_usable(call);
  const auto connection = session->connection();
  std::optional<Error> failed;
  try {
    co_return co_await take_place(call, session, lock, tagged, std::move(owner), std::move(acl));
  } catch (const Error& error) {
    failed = error;
  }
  // The place disappears when its session ends.
  const bool is_there_no_more = connection->ended() || connection != session->connection();
  if (!failed->is_maybe_applied() || is_there_no_more) throw Error(*failed);
  throw Error("zk.lock_left", "whether we got a place in the queue of the lock " + describe(Value(lock), 200) +
                                  " is not known: a node whose name begins with " + describe(Value(tagged), 200) +
                                  " may be there, and would keep it until our session ends (" +
                                  humanize_duration(connection->session_timeout()) +
                                  " after this process). Delete that node to free it")
      .on(session->target())
      .maybe_applied()
      .because(*failed);
}

Awaitable<std::vector<Contender>> contenders_of(Call& call, SessionPtr session, std::string lock) {
  const auto stat = co_await node_exists(call, session, lock);
  if (!stat) co_return std::vector<Contender>();
  auto names = co_await get_children(call, session, lock);
  names = in_order(std::move(names));
  std::vector<Contender> contenders;
  for (const auto& name : names) {
    const auto node = co_await find_node(call, session, join(lock, name));
    if (!node) continue;
    const auto age = std::max(seconds_since_1970() - node->stat.ctime, 0.0);
    contenders.push_back({.node = node->path,
                          .owner = node->data,
                          .session = node->stat.owner_session.value_or(""),
                          .since = node->stat.ctime,
                          .age = seconds_to_duration(age).value_or(Duration{}),
                          .holds = contenders.empty()});
  }
  co_return contenders;
}

}  // namespace opshost::zk
