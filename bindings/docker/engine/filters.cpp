#include "bindings/docker/engine/filters.hpp"

#include <algorithm>

#include "bindings/net/http/message.hpp"
#include "host/runtime/base/error.hpp"
#include "host/runtime/base/text/json_text.hpp"
#include "host/runtime/base/value.hpp"

namespace opshost::docker {

namespace {

std::vector<std::string> texts_of_filter(const std::string& name, const FilterValues& values) {
  const auto* one = std::get_if<std::string>(&values);
  auto all = one != nullptr ? std::vector<std::string>{*one} : std::get<std::vector<std::string>>(values);
  if (all.empty()) throw Error("usage.argument", "`" + name + "` is an empty list; omit it to select everything");
  if (std::ranges::contains(all, ""))
    throw Error("usage.argument", "`" + name + "` is an empty text; omit it to select everything");
  return all;
}

}  // namespace

std::string filters_text(const std::vector<std::pair<std::string, std::optional<FilterValues>>>& filters) {
  ValueMap map;
  for (const auto& [name, values] : filters) {
    if (!values) continue;
    const auto texts = texts_of_filter(name, *values);
    map.emplace_back(name, ValueList(texts.begin(), texts.end()));
  }
  return map.empty() ? std::string() : net::percent_encoded(json_text(Value(std::move(map))));
}

bool has_labels(const std::map<std::string, std::string>& labels, const std::optional<FilterValues>& wanted) {
  return !wanted || std::ranges::all_of(texts_of_filter("label", *wanted), [&labels](const std::string& text) {
    const auto equals = text.find('=');
    const auto label = labels.find(text.substr(0, equals));
    return label != labels.end() && (equals == std::string::npos || label->second == text.substr(equals + 1));
  });
}

void check_filter(const std::string& name, const std::optional<FilterValues>& wanted) {
  if (wanted) texts_of_filter(name, *wanted);
}

}  // namespace opshost::docker
