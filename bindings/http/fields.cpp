#include "bindings/http/fields.hpp"

#include <algorithm>
#include <cmath>
#include <map>

#include "bindings/net/http/message.hpp"
#include "host/runtime/base/error.hpp"
#include "host/runtime/base/secrets/revealed.hpp"
#include "host/runtime/base/secrets/secret_registry.hpp"
#include "host/runtime/base/text/json_text.hpp"

namespace opshost::http {

namespace {

using FormFields = std::map<std::string, Value>;

FormFields form_fields(const Value& table, const std::string& option) {
  if (const auto* map = table.get_if<ValueMap>()) return {map->begin(), map->end()};
  const auto* list = table.get_if<ValueList>();
  if (table.is_null() || (list != nullptr && list->empty())) return {};
  throw Error("usage.argument", "`" + option + "` takes a table of names and values, such as { page = 2 }");
}

/// A list's elements, or the value itself. An empty Lua table may arrive as a map.
ValueList field_values(const Value& value) {
  if (const auto* list = value.get_if<ValueList>()) return *list;
  const auto* map = value.get_if<ValueMap>();
  return map != nullptr && map->empty() ? ValueList{} : ValueList{value};
}

std::string field_text(const Value& value, const std::string& path) {
  if (const auto* secret = secret_in(value)) return secret->reveal();
  if (const auto* text = value.get_if<std::string>()) return *text;
  const auto* number = value.get_if<double>();
  // Such a number is a time in nanoseconds or an id, and servers do not read integers with an exponent.
  if (number != nullptr && std::trunc(*number) == *number && std::abs(*number) < 0x1p63)
    return std::to_string(static_cast<std::int64_t>(*number));
  const bool is_scalar = value.get_if<bool>() != nullptr || value.get_if<std::int64_t>() != nullptr ||
                         value.get_if<std::uint64_t>() != nullptr || (number != nullptr && std::isfinite(*number));
  if (is_scalar) return json_text(value);
  throw Error("usage.argument", describe(Value(path)) + ": expected a string, a finite number, a boolean, a secret " +
                                    "or a list of them, got " + describe(value));
}

bool has_secret_field(const FormFields& fields) {
  return std::ranges::any_of(fields, [](const auto& field) {
    return std::ranges::any_of(field_values(field.second), [](const Value& one) { return secret_in(one) != nullptr; });
  });
}

}  // namespace

std::string encode_fields(const Value& table, const std::string& option) {
  std::string text;
  for (const auto& [name, given] : form_fields(table, option)) {
    const auto path = option + "." + name;
    for (const auto& value : field_values(given)) {
      if (value.is_null()) continue;
      if (!text.empty()) text += '&';
      text += net::percent_encoded(name) + "=" + net::percent_encoded(field_text(value, path));
    }
  }
  return text;
}

net::SecretText with_query(const net::SecretText& url, const Value& query) {
  const auto encoded = encode_fields(query, "query");
  if (encoded.empty()) return url;
  auto text = net::reveal(url).substr(0, net::reveal(url).find('#'));
  if (!text.contains('?')) {
    text += '?';
  } else if (!text.ends_with('?') && !text.ends_with('&')) {
    text += '&';
  }
  text += encoded;
  if (!net::is_secret(url) && !has_secret_field(form_fields(query, "query"))) return text;
  const UnregisteredSecrets scope;
  return Secret(text, net::is_secret(url) ? std::get<Secret>(url).origin() : "a URL with a secret in `query`");
}

}  // namespace opshost::http
