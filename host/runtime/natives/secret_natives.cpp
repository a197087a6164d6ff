// Creates and blanks secrets, and knows them by their names, for stdlib.
#include <sys/random.h>

#include <algorithm>
#include <cerrno>

#include "host/runtime/base/secrets/account_passwords.hpp"
#include "host/runtime/base/secrets/credentials.hpp"
#include "host/runtime/base/secrets/displayed.hpp"
#include "host/runtime/base/secrets/private_keys.hpp"
#include "host/runtime/base/secrets/redacted_ranges.hpp"
#include "host/runtime/base/secrets/revealed.hpp"
#include "host/runtime/base/secrets/secret_names.hpp"
#include "host/runtime/base/secrets/secret_patterns.hpp"
#include "host/runtime/base/secrets/secret_registry.hpp"
#include "host/runtime/gate/refused_subjects.hpp"
#include "host/runtime/gate/unfilled_text.hpp"
#include "host/runtime/natives/declared.hpp"
#include "host/runtime/natives/secret_sources.hpp"
#include "host/runtime/natives/shown_value.hpp"

namespace opshost::lua {

namespace {

/// A secret for a whole text, whose words are not redacted elsewhere.
Secret hidden_text(std::string text, std::string origin) {
  const UnregisteredSecrets scope;
  return {std::move(text), std::move(origin)};
}

std::optional<std::string> text_of_secret(const RawValue& value) {
  if (lua_type(value.state, value.index) != LUA_TUSERDATA) return std::nullopt;
  const auto converted = value_from_lua(value.state, value.index);
  const auto* secret = secret_in(converted);
  return secret == nullptr ? std::nullopt : std::optional(secret->reveal());
}

Secret source_secret(std::string text, const std::string& source) {
  return note_source(make_secret(std::move(text), source), source);
}

std::vector<Fields> secrets_read_after(std::size_t count) {
  std::vector<Fields> list;
  for (auto i = count; i < read_secrets().size(); ++i)
    list.push_back({{"source", read_secrets()[i].source}, {"text", read_secrets()[i].secret.reveal()}});
  return list;
}

std::string random_bytes(std::size_t count) {
  std::string bytes(count, '\0');
  // The static executable has its own getentropy for kernels before 3.17, which getrandom needs.
  constexpr std::size_t kMostAtOnce = 256;
  for (std::size_t filled = 0; filled < count; filled += kMostAtOnce) {
    if (::getentropy(bytes.data() + filled, std::min(kMostAtOnce, count - filled)) != 0)
      throw Error("secret.not_readable", "the system's random source failed: " + errno_text(errno));
  }
  return bytes;
}

std::string redacted(const RawString& text) { return redact(text.text); }

std::string with_all_masks(const RawString& text) { return displayed(text.text); }

std::string with_short_masks(const RawString& text) { return without_short_secrets(text.text); }

bool has_short_secret(const RawValue& given) {
  const auto value = value_from_lua(given.state, given.index);
  return value_without_short_secrets(value) != value;
}

std::string redacted_as_stored(const RawString& text) { return redact(text.text, TextKind::stored); }

void check_text_filled_in(std::string text) { check_filled_in({Value(std::move(text))}); }

bool has_word_for_credentials(const RawString& text) { return speaks_of_credentials(text.text); }

std::vector<std::int64_t> positions_of(const std::vector<TextRange>& ranges) {
  std::vector<std::int64_t> positions;
  for (const auto& range : ranges) {
    positions.push_back(static_cast<std::int64_t>(range.begin) + 1);
    positions.push_back(static_cast<std::int64_t>(range.end) + 1);
  }
  return positions;
}

std::vector<std::int64_t> redacted_positions(const RawString& text) { return positions_of(redacted_ranges(text.text)); }

std::vector<std::int64_t> key_positions(const RawString& text) { return positions_of(find_private_keys(text.text)); }

std::vector<std::int64_t> input_positions(const RawString& command, const RawString& input) {
  return positions_of(find_passwords_in_input(command.text, input.text));
}

std::optional<std::int64_t> key_mark_position(const RawString& text) {
  const auto mark = find_private_key_mark(text.text);
  return mark ? std::optional(static_cast<std::int64_t>(*mark) + 1) : std::nullopt;
}

std::int64_t secrecy_level(const RawString& name) { return static_cast<std::int64_t>(secrecy_of_name(name.text)); }

bool names_secret(const RawString& name) { return is_secret_name(name.text); }

bool holds_secret(const RawString& name, const RawValue& value) {
  return is_secret_field(name.text, value_from_lua(value.state, value.index));
}

bool is_hidden_field(const RawString& name, const RawValue& value) {
  return hides_field(name.text, value_from_lua(value.state, value.index));
}

}  // namespace

void declare_secret_natives(Module& natives) {
  // A script may have a secret before it loads the module `ops`, which declares the type.
  handle_class<Secret>().subject = [](const void* secret) { return static_cast<const Secret*>(secret)->shown(); };
  handle_class<Secret>().is_secret = true;
  natives.observe("reveal", text_of_secret, {{"value"}}, "The text of a secret; nil for any other value");
  natives.observe("new_secret", make_secret, {{"value"}, {"origin"}}, "Create a secret; `origin` is shown instead");
  natives.observe("source_secret", source_secret, {{"value"}, {"source"}},
                  "Create a secret that a source of ops.secret has given; a resume notices if it changes");
  natives.observe("secrets_read_after", secrets_read_after, {{"count"}},
                  "{source, text} of the secrets that such sources have given, without the first `count`");
  natives.observe("random_bytes", random_bytes, {{"count"}}, "Bytes from the system's random source");
  natives.observe("hidden_text", hidden_text, {{"text"}, {"origin"}},
                  "Create a secret for a whole text, whose words are not redacted elsewhere");
  natives.observe("redact", redacted, {{"text"}}, "The text with *** in place of secrets");
  natives.observe("displayed", with_all_masks, {{"text"}}, "The text with all masks, for people only");
  natives.observe("without_short_secrets", with_short_masks, {{"text"}}, "The masks that `redact` lacks");
  natives.observe("has_short_secret", has_short_secret, {{"value"}}, "True if those would change a text in it");
  natives.observe("redact_as_stored", redacted_as_stored, {{"text"}}, "The text as a journal has it");
  natives.observe("check_filled_in", check_text_filled_in, {{"text"}},
                  "Raise if the text contains a secret's placeholder or a template of the inventory");
  natives.observe("refuse_template", refuse_template, {{"template"}, {"origin"}},
                  "Refuse every change that contains this template; `origin` nil allows it again");
  natives.observe("refuse_subject", refuse_subject, {{"subject"}, {"message"}},
                  "Refuse every change of the handles with this name, except in undos");
  natives.observe("check_subject", check_subject, {{"subject"}, {"step"}}, "Raise if that step may not change it");
  natives.observe("speaks_of_credentials", has_word_for_credentials, {{"text"}},
                  "True for a path or a line with a word for credentials");
  natives.observe("redacted_positions", redacted_positions, {{"text"}},
                  "For each part that `redact` replaces, its first position and the one after its last");
  natives.observe("private_key_positions", key_positions, {{"text"}}, "The same for the secret parts of private keys");
  natives.observe("password_input_positions", input_positions, {{"command"}, {"input"}},
                  "The same for the passwords in the standard input of a command line");
  natives.observe("private_key_mark", key_mark_position, {{"text"}},
                  "Where the first line of a private key is, even without the rest; nil: nowhere");
  natives.observe("secrecy_of_name", secrecy_level, {{"name"}}, "0: none, 1: possible, 2: probable, 3: certain");
  natives.observe("is_secret_name", names_secret, {{"name"}}, "True for the name of a field that holds a secret");
  natives.observe("is_secret_field", holds_secret, {{"name"}, {"value"}},
                  "True if the field is a secret, by its name, and not a reference");
  natives.observe("hides_field", is_hidden_field, {{"name"}, {"value"}},
                  "The same, but false inside `for_stdout` if stdout has no such masks");
}

}  // namespace opshost::lua
