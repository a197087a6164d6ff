#include "host/runtime/base/text/call_text.hpp"

#include <algorithm>

#include "host/runtime/base/file_effects.hpp"
#include "host/runtime/base/secrets/call_inputs.hpp"
#include "host/runtime/base/secrets/credentials.hpp"
#include "host/runtime/base/secrets/secret_names.hpp"

namespace opshost {

namespace {

/// Drops the outer subjects: "host h1 > engine tcp://h1:2376 > container web-1" becomes "container web-1 of engine
/// tcp://h1:2376".
std::string shown_subject(const std::string& subject) {
  const auto last = subject.rfind(kWithin);
  if (last == std::string::npos) return subject;
  auto name = subject.substr(last + kWithin.size());
  const auto before = subject.rfind(kWithin, last - 1);
  if (before == std::string::npos) return name;
  return name + " of " + subject.substr(before + kWithin.size(), last - before - kWithin.size());
}

constexpr std::size_t kShort = 80;

/// A password file may have no word that says so: its name does, or the fields of a line as in .pgpass and shadow.
bool may_have_secret(const Value& path, const std::string& content) {
  constexpr std::ptrdiff_t kColonsOfLogin = 4;
  const auto* name = path.get_if<std::string>();
  return mentions_secret(content) || std::ranges::count(content, ':') >= kColonsOfLogin ||
         (name != nullptr && speaks_of_credentials(std::string_view(*name).substr(name->rfind('/') + 1)));
}

std::string call_text_of(const std::string& function, const ValueList& given, const std::string& subject,
                         std::size_t max_string) {
  // The short form goes into logs and errors. A question shows what it asks about, unless that may be a secret.
  const auto arguments = with_inputs_replaced(function, given, [&](const std::string& input, CallInput) {
    return max_string == kShort || may_have_secret(given[0], input) ? size_of_text(input) : Value(input);
  });
  const auto content_position = new_content_position(function);
  std::string text;
  for (std::size_t i = 0; i < arguments.size(); ++i) {
    // `redact` does not know the forms that passwords have in files, so such a content is shown by its size.
    const auto* content = i + 1 == content_position ? arguments[i].get_if<std::string>() : nullptr;
    const bool is_hidden =
        content != nullptr && content->size() <= max_string && may_have_secret(arguments[0], *content);
    text += (i == 0 ? "" : ", ") + describe(arguments[i], is_hidden ? 0 : max_string);
  }
  // A function's arguments name its subject, a method's do not.
  const bool is_method = function.contains(':');
  return function + "(" + text + ")" + (is_method && !subject.empty() ? " on " + shown_subject(subject) : "");
}

}  // namespace

std::string call_text(const std::string& function, const ValueList& arguments, const std::string& subject) {
  return call_text_of(function, arguments, subject, kShort);
}

std::string whole_call_text(const std::string& function, const ValueList& arguments, const std::string& subject) {
  // Linux allows no longer word in a command.
  constexpr std::size_t kWhole = 128UL * 1024;
  // For files a plan also shows the diff, which tells more than the new text.
  return call_text_of(function, arguments, subject, new_content_position(function) != 0 ? kShort : kWhole);
}

}  // namespace opshost
