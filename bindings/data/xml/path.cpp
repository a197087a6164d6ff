#include "bindings/data/xml/path.hpp"

#include <algorithm>
#include <charconv>

#include "host/runtime/base/error.hpp"

namespace opshost::data::xml {

namespace {

/// True for the names that XML allows. Of the characters beyond ASCII it takes all.
bool is_name(std::string_view name) {
  const auto is_letter = [](char c) {
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || c == '_' || c == ':' ||
           static_cast<unsigned char>(c) >= 0x80;
  };
  const auto is_further = [&](char c) { return is_letter(c) || (c >= '0' && c <= '9') || c == '-' || c == '.'; };
  return !name.empty() && is_letter(name.front()) && std::all_of(name.begin(), name.end(), is_further);
}

[[noreturn]] void bad_step(const std::string& step) {
  throw Error(
      "usage.argument",
      "argument 1 \"path\": " + describe(Value(step)) +
          ": a step is a name, with conditions or a position if needed: \"property[name=haState]\", \"Connector[2]\"");
}

class StepReader {
 public:
  explicit StepReader(const std::string& text) : step_{.text = text}, rest_(step_.text) {}

  Step run() && {
    skip("./");
    step_.name = name_up_to("[");
    while (skip("[") && !take_position()) take_condition();
    return step_;
  }

 private:
  [[noreturn]] void fail() const { bad_step(step_.text); }

  std::string name_up_to(std::string_view end) {
    const std::size_t length = std::min(rest_.find_first_of(end), rest_.size());
    const std::string name(rest_.substr(0, length));
    const bool is_any = name == "*" && end == "[";
    if (!is_name(name) && !is_any) fail();
    rest_.remove_prefix(length);
    return name;
  }

  bool skip(std::string_view prefix) {
    if (!rest_.starts_with(prefix)) return false;
    rest_.remove_prefix(prefix.size());
    return true;
  }

  /// [2], which ends the step.
  bool take_position() {
    const auto read = std::from_chars(rest_.data(), rest_.data() + rest_.size(), step_.position);
    if (read.ptr == rest_.data()) return false;
    if (step_.position == 0 || rest_.substr(static_cast<std::size_t>(read.ptr - rest_.data())) != "]") fail();
    return true;
  }

  /// [name=value]; also as XPath writes it: [@name='value'], [./name='value'].
  void take_condition() {
    using Kind = Condition::Kind;
    const Kind kind = skip("@") ? Kind::attribute : skip("./") ? Kind::child : Kind::either;
    const std::string name = name_up_to("=");
    if (rest_.empty()) fail();
    rest_.remove_prefix(1);
    const bool is_quoted = rest_.starts_with('"') || rest_.starts_with('\'');
    const std::string end = is_quoted ? std::string(1, rest_.front()) + "]" : "]";
    if (is_quoted) rest_.remove_prefix(1);
    const std::size_t length = rest_.find(end);
    if (length == std::string_view::npos) fail();
    step_.conditions.push_back({.kind = kind, .name = name, .value = std::string(rest_.substr(0, length))});
    rest_.remove_prefix(length + end.size());
    if (!rest_.empty() && rest_.front() != '[') fail();
  }

  Step step_;
  std::string_view rest_;
};

}  // namespace

Path parse_path(const std::vector<std::string>& path) {
  if (path.empty()) {
    throw Error(
        "usage.argument",
        "argument 1 \"path\": {}: name the elements below the root: { \"system\", \"property[name=haState]\" }");
  }
  Path parsed;
  for (const std::string& step : path) {
    if (&step == &path.back() && step.starts_with('@')) {
      parsed.attribute = step.substr(1);
      if (!is_name(parsed.attribute)) bad_step(step);
    } else {
      parsed.steps.push_back(StepReader(step).run());
    }
  }
  return parsed;
}

}  // namespace opshost::data::xml
