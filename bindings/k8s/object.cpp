#include "bindings/k8s/object.hpp"

#include <map>
#include <utility>

#include "bindings/k8s/log_end.hpp"
#include "bindings/net/http/message.hpp"
#include "host/runtime/base/text/json_parse.hpp"
#include "host/runtime/base/text/json_text.hpp"
#include "host/runtime/json/record.hpp"

namespace opshost::k8s {

namespace {

constexpr const char* kJson = "application/json";
constexpr const char* kMergePatch = "application/merge-patch+json";
constexpr const char* kApplyPatch = "application/apply-patch+yaml";
constexpr const char* kStrategicPatch = "application/strategic-merge-patch+json";

/// A change as the API has it.
struct Verb {
  const char* method;
  const char* type;  ///< of the body
  const char* subresource = "";
};

/// Changes by the names of their functions.
const std::map<std::string, Verb, std::less<>>& verbs() {
  static const std::map<std::string, Verb, std::less<>> known{
      {"set", {.method = "PATCH", .type = kMergePatch}},
      {"patch", {.method = "PATCH", .type = "application/json-patch+json"}},
      {"apply", {.method = "PATCH", .type = kApplyPatch}},
      {"replace", {.method = "PUT", .type = kJson}},
      {"create", {.method = "POST", .type = kJson}},
      {"restart", {.method = "PATCH", .type = kMergePatch}},
      {"evict", {.method = "POST", .type = kJson, .subresource = "/eviction"}},
      {"delete", {.method = "DELETE", .type = kJson}},
  };
  return known;
}

const Verb& verb_named(std::string_view name) {
  const auto found = verbs().find(name);
  if (found == verbs().end()) throw Error("internal.declaration", "no change is called " + std::string(name));
  return found->second;
}

Value& field_of(ValueMap& map, const std::string& name) {
  for (auto& [known, value] : map) {
    if (known == name) return value;
  }
  return map.emplace_back(name, ValueMap()).second;
}

/// The same patch for one object alone: the server refuses it for another one of that name.
std::string only_for(const std::string& uid, const std::string& patch) {
  auto document = parse_json(patch);
  if (!document) throw Error("internal.declaration", "a patch is not valid JSON");
  if (auto* operations = document->get_if<ValueList>()) {
    operations->insert(operations->begin(), ValueMap{{"op", "test"}, {"path", "/metadata/uid"}, {"value", uid}});
  } else if (auto* fields = document->get_if<ValueMap>()) {
    auto* metadata = field_of(*fields, "metadata").get_if<ValueMap>();
    if (metadata != nullptr) field_of(*metadata, "uid") = uid;
  }
  return json_text(*document);
}

Request request_of(const Verb& verb, const Object& object, const Body& body, const ChangeOptions& options) {
  Request request{.method = verb.method, .target = object.path() + verb.subresource, .type = verb.type};
  if (options.lists == "merge") request.type = kStrategicPatch;
  if (body.manifest) request.body = body.manifest->json;
  const bool is_patch = request.method == "PATCH" && request.type != kApplyPatch;
  if (is_patch && !object.uid().empty()) request.body = only_for(object.uid(), request.body);
  const bool has_owner = request.method != "DELETE" && *verb.subresource == '\0';
  if (!has_owner) return request;
  request.target += "?fieldManager=" + net::percent_encoded(options.manager.value_or("opshost"));
  // Without it the server drops a misspelled field. Servers before 1.25 ignore the parameter.
  request.target += "&fieldValidation=Strict";
  if (options.force.value_or(false)) request.target += "&force=true";
  return request;
}

/// The change is made: an answer that cannot be read leaves the fields open.
Written written(const std::string& body) {
  try {
    auto known = json::read<Identity>(body).metadata;
    return {.name = std::move(known.name),
            .in = std::move(known.in),
            .uid = std::move(known.uid),
            .resource_version = std::move(known.resource_version),
            .deletion_timestamp = std::move(known.deletion_timestamp)};
  } catch (const Error&) {
    return {};
  }
}

Awaitable<Written> change(Call& call, const Verb& verb, std::shared_ptr<Object> object, Body body,
                          ChangeOptions options) {
  const auto connection = object->connection();
  auto request = request_of(verb, *object, body, options);
  request.changes = true;
  if (body.manifest && !body.manifest->name.empty()) call.note("manifest", body.manifest->shown);
  const auto answer = co_await connection->send(call, std::move(request));
  std::optional<Error> failed;
  try {
    const auto text = co_await connection->read_all(call, *answer);
    auto result = written(text);
    result.created = answer->status() == 201;
    result.warnings = warnings_of(*answer);
    co_return result;
  } catch (const Error& error) {
    failed = error;
  }
  // The status was a success: the change was made, even if the rest of the answer is missing.
  failed->set_maybe_applied(true);
  throw *failed;
}

/// Reads an answer line by line. A line has any length: it may be a whole object.
class Lines {
 public:
  enum class End : std::uint8_t {
    whole,  ///< every line has its line break
    open,   ///< the text of a program, which may end anywhere
  };

  Lines(std::shared_ptr<Connection> connection, Answer answer, End end)
      : connection_(std::move(connection)), answer_(std::move(answer)), end_(end) {}

  Awaitable<std::optional<std::string>> next(Call& call) {
    call.saw("connected, but received no data");
    for (;;) {
      const auto end = text_.find('\n', searched_);
      if (end != std::string::npos) {
        std::string line = text_.substr(0, end);
        text_.erase(0, end + 1);
        searched_ = 0;
        co_return line;
      }
      searched_ = text_.size();
      const auto piece = co_await connection_->read(call, *answer_);
      if (piece.empty()) break;
      text_ += piece;
    }
    searched_ = 0;
    if (text_.empty()) co_return std::nullopt;
    if (end_ == End::open) co_return std::exchange(text_, {});
    throw Error("k8s.connection_lost", "the connection ended in the middle of a line")
        .on(connection_->cluster())
        .retryable();
  }

 private:
  std::shared_ptr<Connection> connection_;
  Answer answer_;
  End end_;
  std::string text_;
  std::size_t searched_ = 0;  ///< the first bytes, which have no line break
};

Awaitable<std::shared_ptr<Lines>> open_lines(Call& call, std::shared_ptr<Connection> connection, std::string path,
                                             std::string accept, Lines::End end) {
  Request request{.target = std::move(path), .accept = std::move(accept), .lasts = true};
  auto answer = co_await connection->send(call, std::move(request));
  co_return std::make_shared<Lines>(connection, std::move(answer), end);
}

Awaitable<void> request_last_line(Call& call, Connection& connection, LogEnd& end) {
  if (end.target().empty()) co_return;
  Request request{.target = end.target(), .accept = "*/*"};
  const auto answer = co_await connection.send(call, std::move(request));
  const auto text = co_await connection.read_all(call, *answer);
  end.expect(text);
}

Awaitable<std::optional<std::string>> next_log_line(Call& call, std::shared_ptr<Connection> connection,
                                                    std::shared_ptr<Lines> lines, std::shared_ptr<LogEnd> end) {
  auto line = co_await lines->next(call);
  if (line) {
    end->saw(*line);
    co_return line;
  }
  bool is_node_lost = false;
  try {
    if (end->is_followed()) co_await request_last_line(call, *connection, *end);
  } catch (const Error& error) {
    if (call.stop().stopped()) throw;
    // Any other refusal means that the container has no log any more.
    is_node_lost = error.is_retryable() || error.code() == "k8s.server";
  }
  if (!is_node_lost && end->is_reached()) co_return std::nullopt;
  throw Error("k8s.connection_lost",
              "the log ended before its last line: the server has lost its connection to the node")
      .on(connection->cluster())
      .retryable();
}

Awaitable<std::optional<json::Document>> next_document(Call& call, std::shared_ptr<Lines> lines, std::string cluster) {
  auto line = co_await lines->next(call);
  while (line && line->empty()) line = co_await lines->next(call);
  if (!line) co_return std::nullopt;
  co_return json::Document{.text = std::move(*line), .error_code = kProtocol, .target = std::move(cluster)};
}

}  // namespace

Awaitable<Document> get(Call& call, std::shared_ptr<Object> object, std::string path, ReadOptions options) {
  Request request{.target = std::move(path), .accept = std::move(options.accept)};
  const auto& token = options.continue_from;
  auto answer = token ? object->list_parts().get(call, object->connection(), std::move(request), *token)
                      : ask(call, *object->connection(), std::move(request));
  auto document = co_await std::move(answer);
  if (options.keep_nulls) document.content.nulls = json::Nulls::keep;
  co_return document;
}

Awaitable<Stream<json::Document>> follow(Call& call, std::shared_ptr<Object> object, std::string path,
                                         ReadOptions options) {
  const auto lines =
      co_await open_lines(call, object->connection(), std::move(path), options.accept, Lines::End::whole);
  const std::string cluster = object->connection()->cluster();
  co_return Stream<json::Document>([lines, cluster](Call& step) { return next_document(step, lines, cluster); });
}

Awaitable<Stream<std::string>> lines(Call& call, std::shared_ptr<Object> object, std::string path,
                                     ReadOptions options) {
  const auto connection = object->connection();
  const auto end = std::make_shared<LogEnd>(path);
  if (!end->is_followed()) co_await request_last_line(call, *connection, *end);
  const auto text = co_await open_lines(call, connection, std::move(path), options.accept, Lines::End::open);
  co_return Stream<std::string>([=](Call& step) { return next_log_line(step, connection, text, end); },
                                !options.timeout);
}

Awaitable<Document> preview(Call& call, std::shared_ptr<Object> object, std::string verb, Body body,
                            ChangeOptions options) {
  auto request = request_of(verb_named(verb), *object, body, options);
  // For these the server takes `dryRun` from the body alone, and would carry them out.
  if (verb == "delete" || verb == "evict") throw Error("internal.declaration", verb + " has no dry run");
  request.target += "&dryRun=All";
  auto document = co_await ask(call, *object->connection(), std::move(request));
  if (options.keep_nulls.value_or(false)) document.content.nulls = json::Nulls::keep;
  co_return document;
}

Awaitable<Written> set(Call& call, std::shared_ptr<Object> object, Body body, ChangeOptions options) {
  return change(call, verb_named("set"), std::move(object), std::move(body), std::move(options));
}
Awaitable<Written> patch(Call& call, std::shared_ptr<Object> object, Body body, ChangeOptions options) {
  return change(call, verb_named("patch"), std::move(object), std::move(body), std::move(options));
}
Awaitable<Written> apply(Call& call, std::shared_ptr<Object> object, Body body, ChangeOptions options) {
  return change(call, verb_named("apply"), std::move(object), std::move(body), std::move(options));
}
Awaitable<Written> replace(Call& call, std::shared_ptr<Object> object, Body body, ChangeOptions options) {
  return change(call, verb_named("replace"), std::move(object), std::move(body), std::move(options));
}
Awaitable<Written> create(Call& call, std::shared_ptr<Object> object, Body body, ChangeOptions options) {
  return change(call, verb_named("create"), std::move(object), std::move(body), std::move(options));
}
Awaitable<Written> restart(Call& call, std::shared_ptr<Object> object, Body body, ChangeOptions options) {
  return change(call, verb_named("restart"), std::move(object), std::move(body), std::move(options));
}
Awaitable<Written> evict(Call& call, std::shared_ptr<Object> object, Body body, ChangeOptions options) {
  return change(call, verb_named("evict"), std::move(object), std::move(body), std::move(options));
}
Awaitable<Written> delete_object(Call& call, std::shared_ptr<Object> object, Body body, ChangeOptions options) {
  return change(call, verb_named("delete"), std::move(object), std::move(body), std::move(options));
}

}  // namespace opshost::k8s
