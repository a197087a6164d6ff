#include "bindings/k8s/refusal.hpp"

#include <algorithm>

#include "host/runtime/base/text/output_text.hpp"
#include "host/runtime/declare/value_of.hpp"
#include "host/runtime/json/record.hpp"

namespace opshost::k8s {

namespace {

constexpr std::size_t kShownMessage = 2000;

/// A Status document. Flow control, proxies and load balancers answer in plain text instead.
struct StatusMetadata {
  std::optional<std::string> go_on{};
};
OPSHOST_RECORD(StatusMetadata, "Of a Status document", (go_on, "where a list can go on", named("continue")))
struct StatusDetails {
  std::vector<Cause> causes{};
};
OPSHOST_RECORD(StatusDetails, "Of a Status document", (causes, "the individual causes"))
struct StatusDocument {
  std::string reason{};
  std::string message{};
  StatusDetails details{};
  StatusMetadata metadata{};
};
OPSHOST_RECORD(StatusDocument, "A refusal as the API sends it", (reason, ""), (message, ""), (details, ""),
               (metadata, ""))

StatusDocument read_status(std::string_view body) {
  if (body.starts_with('{')) {
    try {
      return json::read<StatusDocument>(body);
    } catch (const Error&) {
      // Not a Status document: the text itself is shown.
    }
  }
  while (body.ends_with('\n')) body.remove_suffix(1);
  return {.message = std::string(body)};
}

bool has_cause(const StatusDocument& said, std::string_view reason) {
  return std::any_of(said.details.causes.begin(), said.details.causes.end(),
                     [reason](const Cause& cause) { return cause.reason == reason; });
}

/// True if the request was for another object of that name, which is gone.
bool is_for_another(const StatusDocument& said) {
  return std::any_of(said.details.causes.begin(), said.details.causes.end(),
                     [](const Cause& cause) { return cause.field == "metadata.uid"; });
}

bool says(const StatusDocument& said, std::string_view words) { return said.message.contains(words); }

/// Servers report some mistakes of a request as failures of their own (500).
std::string code_of_failure(const StatusDocument& said) {
  // A field that the kind does not have, in a server-side apply.
  if (says(said, "failed to create typed patch object") || says(said, "field not declared in schema")) {
    return "k8s.invalid";
  }
  if (says(said, "more than one PodDisruptionBudget")) return "k8s.budget";
  return "k8s.server";
}

std::string code_of(std::int64_t status, const StatusDocument& said) {
  if (has_cause(said, "DisruptionBudget")) return "k8s.budget";
  if (is_for_another(said)) return "k8s.conflict";
  // The webhook chooses the status, mostly that of a missing permission.
  if (status < 500 && says(said, "admission webhook") && says(said, "denied the request")) return "k8s.invalid";
  switch (status) {
    case 401:
      return "k8s.unauthorized";
    case 403:
      return "k8s.forbidden";
    case 404:
      // In front of an API server others answer 404, too; and it does so itself for a kind that it does not have.
      return said.reason == "NotFound" ? "k8s.not_found" : "k8s.protocol";
    case 409:
      return said.reason == "AlreadyExists" ? "k8s.exists" : "k8s.conflict";
    case 410:
      return "k8s.expired";
    case 429:
      return "k8s.busy";
    default:
      break;
  }
  if (status < 400) return "k8s.protocol";
  return status < 500 ? "k8s.invalid" : code_of_failure(said);
}

/// A server that cannot decode a patch quotes the whole patched object, as JSON or as a Go map.
void hide_quoted_object(std::string& message) {
  const auto begin = std::min(message.find('{'), message.find("map["));
  if (begin == std::string::npos) return;
  // The reason follows the quoted object. If it cannot be found, everything may be part of the object.
  const auto end = message.rfind(message[begin] == '{' ? "}\": " : "]\": ");
  message.replace(begin, end == std::string::npos || end < begin ? std::string::npos : end + 1 - begin, "***");
}

/// Webhooks are asked before anything is stored.
bool is_before_storage(const StatusDocument& said) { return says(said, "failed calling webhook"); }

}  // namespace

Error refusal(std::int64_t status, std::string_view body, const RefusedRequest& request, const std::string& cluster) {
  auto said = read_status(body);
  // Of other kinds the quoted object would push the reason, such as a misspelled field, out of the shown text.
  if (request.text.contains("/secrets") || says(said, "patch: Invalid value: \"")) {
    hide_quoted_object(said.message);
    for (auto& cause : said.details.causes) hide_quoted_object(cause.message);
  }
  const std::string code = code_of(status, said);
  const Refusal detail{.status = status,
                       .reason = said.reason,
                       .message = one_line(said.message, kShownMessage),
                       .causes = said.details.causes,
                       .request = request.text,
                       .go_on = said.metadata.go_on};
  std::string message = detail.message;
  if (message.empty() || said.reason.empty()) {
    message = request.text + " was answered with status " + std::to_string(status) +
              (message.empty() ? std::string() : ": " + message);
  }
  const bool in_doubt = code == "k8s.server" || status < 400;
  return Error(code, message)
      .on(cluster)
      .retryable(status == 429 || status == 503 || status == 504)
      .maybe_applied(request.changes && in_doubt && !is_before_storage(said))
      .with(value_of(detail));
}

std::string servers_words(const Error& refusal) {
  const auto* message = refusal.detail().field("message");
  const auto* words = message == nullptr ? nullptr : message->get_if<std::string>();
  return words == nullptr ? std::string() : *words;
}

bool is_overload(const Error& refusal) {
  const auto* status = refusal.detail().field("status");
  const auto* number = status == nullptr ? nullptr : status->get_if<std::int64_t>();
  // ServerTimeout: an admission that waits for something else, such as the token of a new namespace.
  const auto* reason = refusal.detail().field("reason");
  const auto* word = reason == nullptr ? nullptr : reason->get_if<std::string>();
  return refusal.code() == "k8s.busy" || (number != nullptr && *number == 503) ||
         (word != nullptr && *word == "ServerTimeout");
}

}  // namespace opshost::k8s
