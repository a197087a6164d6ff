#include "host/runtime/lua/source/syntax_help.hpp"

#include <algorithm>
#include <array>
#include <charconv>
#include <optional>

#include "host/runtime/base/secrets/secret.hpp"
#include "host/runtime/lua/source/source_lexer.hpp"

namespace opshost {

namespace {

struct Elsewhere {
  std::string_view written;  ///< in other languages
  std::string_view here;     ///< the Lua form
};

constexpr std::array kElsewhere{
    Elsewhere{"!=", "\"is not\" is written ~="},
    Elsewhere{"<>", "\"is not\" is written ~="},
    Elsewhere{"!", "\"not\" is written not"},
    Elsewhere{"&&", "\"and\" is written and"},
    Elsewhere{"||", "\"or\" is written or"},
    Elsewhere{"&", "bitwise AND is written bit.band(a, b)"},
    Elsewhere{"|", "bitwise OR is written bit.bor(a, b)"},
    Elsewhere{"++", "Lua has no ++: write x = x + 1"},
    Elsewhere{"+=", "Lua has no +=: write x = x + ..."},
    Elsewhere{"-=", "Lua has no -=: write x = x - ..."},
    Elsewhere{"*=", "Lua has no *=: write x = x * ..."},
    Elsewhere{"/=", "Lua has no /=: write x = x / ..."},
    Elsewhere{"..=", "Lua has no ..=: write x = x .. ..."},
    Elsewhere{"//", "a comment begins with --"},
    Elsewhere{"/*", "a comment begins with --, a multi-line comment is --[[ ... ]]"},
    Elsewhere{"?", "\"a ? b : c\" is written a and b or c"},
    Elsewhere{"$", "a variable's name has no $ in front"},
    Elsewhere{"elif", "\"elif\" is written elseif"},
    Elsewhere{"elsif", "\"elsif\" is written elseif"},
};

struct Place {
  std::size_t line = 0;
  std::size_t begin = 0;  ///< start of the line in the source
  std::size_t end = 0;
};

/// The line that the message names: 2 for "x.lua:2: 'then' expected near '!'".
std::optional<Place> place_in(std::string_view message, std::string_view source) {
  for (auto colon = message.find(':'); colon != std::string_view::npos; colon = message.find(':', colon + 1)) {
    Place place;
    const char* const end = message.data() + message.size();
    const auto read = std::from_chars(message.data() + colon + 1, end, place.line);
    if (read.ec != std::errc() || read.ptr == end || *read.ptr != ':') continue;
    for (std::size_t line = 1; line < place.line; ++line) {
      const auto next = source.find('\n', place.begin);
      if (next == std::string_view::npos) return std::nullopt;
      place.begin = next + 1;
    }
    place.end = std::min(source.find('\n', place.begin), source.size());
    return place;
  }
  return std::nullopt;
}

/// The hint for the first foreign token in that line, outside of strings and comments; empty: none.
std::string_view help_in(std::string_view source, const Place& place) {
  SourceLexer lexer(source);
  for (Token token = lexer.next(); token.offset < place.end; token = lexer.next()) {
    const bool is_mark = token.kind == Token::Kind::symbol || token.kind == Token::Kind::broken;
    if (token.offset >= place.begin && (is_mark || token.kind == Token::Kind::name)) {
      const auto rest = source.substr(token.offset, place.end - token.offset);
      for (const Elsewhere& one : kElsewhere) {
        if (is_mark ? rest.starts_with(one.written) : token.text == one.written) return one.here;
      }
    }
    if (token.kind == Token::Kind::end || token.kind == Token::Kind::broken) break;
  }
  return {};
}

/// Removes a secret from messages such as `unfinished string near '"hunter2'`.
void hide_secret(std::string& message, std::string_view line) {
  constexpr std::string_view kNear = " near '";
  const auto near = message.find(kNear);
  if (near == std::string::npos || !message.ends_with('\'')) return;
  const auto begin = near + kNear.size();
  const auto quoted = message.substr(begin, message.size() - 1 - begin);
  if (!line.contains(quoted) || redact(line, TextKind::lua).contains(quoted)) return;
  message.replace(begin, quoted.size(), "***");
}

}  // namespace

std::string explained_syntax(std::string message, std::string_view source) {
  const auto place = place_in(message, source);
  if (!place) return message;
  hide_secret(message, source.substr(place->begin, place->end - place->begin));
  if (message.ends_with("'then' expected near '='")) return message + "; \"equals\" is written ==";
  // An error at the end of the text means that something is missing, so the line itself gets no hint.
  const auto help = message.ends_with("near '<eof>'") ? std::string_view() : help_in(source, *place);
  return help.empty() ? message : message + "; " + std::string(help);
}

}  // namespace opshost
