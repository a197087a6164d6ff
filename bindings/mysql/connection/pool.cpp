#include "bindings/mysql/connection/pool.hpp"

#include <algorithm>

#include "host/runtime/log/log.hpp"

namespace opshost::mysql {

namespace {

using namespace std::chrono_literals;

/// Less than the 5 s that the host waits for a stopped call.
constexpr Duration kKillTime = 2s;
constexpr Duration kCutAfter = 3s;

/// Blocking. Uses a connection of its own, since the other one is busy.
void kill_query(Settings settings, const ServerAddress& address, std::uint64_t id) {
  settings.connect_timeout = kKillTime;
  const auto second = Link::open(settings, address);
  second->run("KILL QUERY " + std::to_string(id));
}

}  // namespace

Lease::Lease(std::shared_ptr<Link> link, std::shared_ptr<Pool> pool, bool goes_back)
    : held_(std::make_shared<Held>(std::move(link), std::move(pool), goes_back)) {}

Lease::Held::~Held() {
  if (goes_back) pool->give_back(std::move(link));
}

std::shared_ptr<Link> Pool::take_free(Access access) {
  while (!free_.empty()) {
    // Prefer a connection that already has this access: changing it costs a round trip.
    const auto same =
        std::find_if(free_.rbegin(), free_.rend(), [access](const auto& link) { return link->access() == access; });
    const auto taken = same == free_.rend() ? std::prev(free_.end()) : std::prev(same.base());
    auto link = std::move(*taken);
    free_.erase(taken);
    if (link->is_usable()) return link;
  }
  return nullptr;
}

Awaitable<std::shared_ptr<Link>> Pool::open_link(Call& call) {
  const auto self = shared_from_this();
  std::optional<Error> failed;
  try {
    const auto address = co_await resolver_.find(call, settings_);
    Settings chosen = settings_;
    if (skips_tls_) chosen.prefers_tls = false;
    auto open = [settings = std::move(chosen), address] { return Link::open(settings, address); };
    auto link = co_await call.blocking().run(call, std::move(open));
    skips_tls_ = !link->settings().prefers_tls;
    if (link->sent_cleartext_unverified() && !std::exchange(warned_of_cleartext_, true)) {
      log(Level::warn, settings_.target() +
                           ": the password was sent in plain text to a server whose certificate was not verified; set "
                           "`ca` in `tls`, or ssl-ca in the option file");
    }
    co_return link;
  } catch (const Error& error) {
    skips_tls_ = false;
    failed = resolver_.explained(error);
  }
  throw Error(*failed);
}

Awaitable<Lease> Pool::open_own(Call& call) {
  auto link = co_await open_link(call);
  co_return Lease(std::move(link), shared_from_this(), false);
}

Awaitable<Lease> Pool::acquire(Call& call, Access access) {
  auto link = take_free(access);
  if (!link) link = co_await open_link(call);
  Lease lease(std::move(link), shared_from_this(), true);
  if (lease->access() != access) co_await on_link(call, lease, [access](Link& opened) { opened.set_access(access); });
  co_return lease;
}

void Pool::give_back(std::shared_ptr<Link> link) {
  if (closed_ || free_.size() >= kMostFree || !link->is_clean()) return;
  free_.push_back(std::move(link));
}

void Pool::close() {
  closed_ = true;
  free_.clear();
}

Awaitable<void> cancel_statement(Call& call, std::shared_ptr<Link> link) {
  auto job = [settings = link->settings(), address = link->address(), id = link->id()] {
    kill_query(settings, address, id);
  };
  co_await call.blocking().run(call, std::move(job));
}

namespace detail {

/// Outlives the call: KILL QUERY may still be in flight when the statement has ended.
struct Interruption::State : std::enable_shared_from_this<State> {
  State(Call& call, std::shared_ptr<Link> link)
      : outer(call), call(call.executor(), call.blocking()), link(std::move(link)), timer(call.executor()) {}

  void begin() {
    link->spoil();
    // A proxy may number its connections differently: the number could be that of someone else's statement.
    if (link->settings().plain) return give_up("a plain connection sends no KILL QUERY");
    begin_later(call.executor(), kill(shared_from_this()));
    timer.expires_after(kCutAfter);
    timer.async_wait([self = shared_from_this()](const boost::system::error_code& cancelled) {
      if (cancelled) return;
      const auto within = format_duration(kCutAfter);
      self->give_up(self->sent ? "it did not end within " + within + " of KILL QUERY"
                               : "KILL QUERY could not be sent within " + within);
    });
  }

  /// The last resort is to close the socket. A busy server does not notice that.
  void give_up(const std::string& why) {
    if (ended) return;
    outer.saw("the connection was closed, but the statement may still run on the server: " + why);
    link->cut();
  }

  static Awaitable<void> kill(std::shared_ptr<State> self) {
    std::optional<std::string> failed;
    try {
      co_await cancel_statement(self->call, self->link);
    } catch (const std::exception& failure) {
      failed = failure.what();
    }
    self->sent = !failed;
    if (failed) self->give_up("KILL QUERY could not be sent: " + *failed);
  }

  Call& outer;  ///< valid until `ended`
  DetachedCall call;
  std::shared_ptr<Link> link;
  asio::steady_timer timer;
  bool ended = false;
  bool sent = false;  ///< the server has accepted KILL QUERY
};

Interruption::Interruption(Call& call, std::shared_ptr<Link> link) : link_(std::move(link)) {
  if (call.stop().stopped()) throw Error("cancelled", "stopped before the statement was sent");
  refuse_if_in_call(*link_);
  reaction_ = call.stop().on_stop([this, &call] {
    state_ = std::make_shared<State>(call, link_);
    state_->begin();
  });
  link_->set_in_call(true);
}

Interruption::~Interruption() {
  link_->set_in_call(false);
  if (!state_) return;
  state_->ended = true;
  state_->timer.cancel();
}

void refuse_if_in_call(const Link& link) {
  if (!link.in_call()) return;
  throw Error("mysql.busy",
              "another fiber's statement is running in the same session or transaction, which has only one connection; "
              "use it in one fiber, or open a session for each")
      .on(link.settings().target());
}

void throw_if_stopped(Call& call, Link& link) {
  if (!call.stop().stopped()) return;
  link.spoil();
  throw Error("cancelled", "stopped while the statement ran").on(link.settings().target()).maybe_applied();
}

}  // namespace detail

}  // namespace opshost::mysql
