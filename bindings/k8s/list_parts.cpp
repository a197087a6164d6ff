#include "bindings/k8s/list_parts.hpp"

#include <algorithm>
#include <optional>
#include <utility>

#include "bindings/net/background_call.hpp"
#include "bindings/net/http/message.hpp"
#include "host/runtime/fiber/event.hpp"

namespace opshost::k8s {

namespace {

/// At most this many lists are read ahead at once. With more lists the server has work anyway.
constexpr std::size_t kMostAhead = 4;
/// The default of the API server's --request-timeout.
constexpr Duration kAheadTimeout = std::chrono::seconds(60);

Request part_of(Request list, std::string_view token) {
  if (!token.empty()) list.target += "&continue=" + net::percent_encoded(token);
  return list;
}

/// The token of the next part; empty: it does not stand before the items, as in lists of custom resources. This is a
/// guess: the script reads the token from the parsed document, and a part under another token is not used.
std::string token_in(std::string_view beginning) {
  constexpr std::string_view kField = R"("continue":")";
  beginning = beginning.substr(0, beginning.find(R"("items")"));
  const auto field = beginning.find(kField);
  if (field == std::string_view::npos) return {};
  beginning.remove_prefix(field + kField.size());
  const auto end = beginning.find('"');
  return end == std::string_view::npos ? std::string() : std::string(beginning.substr(0, end));
}

}  // namespace

/// A part that the script has not asked for yet.
struct ListParts::Ahead {
  Ahead(Call& begun_by, Request asked) : request(std::move(asked)), call(begun_by), progress(begun_by.executor()) {}

  Request request;
  net::BackgroundCall call;
  Event progress;
  std::string next_token;
  std::optional<Document> document;
  bool ended = false;
};

Awaitable<void> ListParts::receive(std::shared_ptr<Ahead> part, std::shared_ptr<Connection> connection) {
  const OnBeginning note_token = [&part](std::string_view beginning) {
    part->next_token = token_in(beginning);
    part->progress.notify();
  };
  try {
    part->document = co_await ask(part->call, *connection, part->request, note_token);
  } catch (const Error&) {
    // get() sends the request again, with the credentials and the timeout of its call, and reports that error.
    part->next_token.clear();
  }
  part->ended = true;
  part->progress.notify();
}

void ListParts::read_ahead(Call& call, const std::shared_ptr<Connection>& connection, Request request) {
  // Drop old parts: nobody takes the part of a walk that the script has ended early.
  std::erase_if(ahead_, [](const auto& part) { return part->ended && part->call.deadline() < Clock::now(); });
  if (ahead_.size() == kMostAhead) return;
  // Only the call that needs the part knows how long it may wait.
  request.waits_if_busy = false;
  const auto part = ahead_.emplace_back(std::make_shared<Ahead>(call, std::move(request)));
  part->call.stop_after(kAheadTimeout, part);
  begin_later(call.executor(), receive(part, connection));
}

std::shared_ptr<ListParts::Ahead> ListParts::take(const Request& request) {
  const auto found = std::ranges::find_if(ahead_, [&request](const auto& part) {
    return part->request.target == request.target && part->request.accept == request.accept;
  });
  if (found == ahead_.end()) return nullptr;
  auto part = std::move(*found);
  ahead_.erase(found);
  return part;
}

Awaitable<Document> ListParts::get(Call& call, std::shared_ptr<Connection> connection, Request list,
                                   std::string token) {
  bool next_is_begun = false;
  const auto begin_next = [&](const std::string& next_token) {
    if (!next_token.empty() && !std::exchange(next_is_begun, true))
      read_ahead(call, connection, part_of(list, next_token));
  };
  auto request = part_of(list, token);
  if (const auto part = take(request)) {
    const auto reaction = call.stop().on_stop([&part] { part->call.stop().stop(StopReason::cancelled); });
    for (begin_next(part->next_token); !part->ended; begin_next(part->next_token)) co_await part->progress.wait();
    call.saw(part->call.seen());
    if (part->document) co_return std::move(*part->document);
    if (call.stop().stopped()) throw Error("cancelled", "stopped while a part of the list was read");
  }
  const OnBeginning go_on = [&begin_next](std::string_view beginning) { begin_next(token_in(beginning)); };
  auto document = co_await ask(call, *connection, std::move(request), go_on);
  co_return document;
}

}  // namespace opshost::k8s
