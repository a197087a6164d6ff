#include "bindings/mysql/syntax/executable_comments.hpp"

#include <algorithm>
#include <charconv>
#include <set>

namespace opshost::mysql::syntax {

namespace {

struct ExecutableComment {
  std::size_t offset = 0;
  std::string opening{};  ///< "/*!50110"
  bool only_mariadb = false;
  int version = 0;  ///< 0: none
};

struct ServerKind {
  bool mariadb = false;
  int version = 0;
};

/// A server that executes no such comment.
constexpr int kExecutesNone = -1;

ExecutableComment comment_at(std::string_view statement, std::size_t offset) {
  const auto opening = statement.substr(offset, executable_opening(statement.substr(offset)));
  ExecutableComment comment{
      .offset = offset, .opening = std::string(opening), .only_mariadb = opening.starts_with("/*M")};
  const auto digits = opening.substr(opening.find('!') + 1);
  std::from_chars(digits.data(), digits.data() + digits.size(), comment.version);
  return comment;
}

/// Between two tokens are only blanks and comments.
void find_comments(std::string_view statement, std::size_t begin, std::size_t end,
                   std::vector<ExecutableComment>& comments) {
  while (begin < end) {
    const auto rest = statement.substr(begin, end - begin);
    if (rest.starts_with("/*")) {
      if (executable_opening(rest) > 0) comments.push_back(comment_at(statement, begin));
      begin = statement.find("*/", begin + 2) + 2;
    } else if (rest.front() == '#' || rest.front() == '-') {
      const auto line_end = statement.find('\n', begin);
      begin = line_end == std::string_view::npos ? end : line_end + 1;
    } else {
      ++begin;
    }
  }
}

std::vector<ExecutableComment> comments_of(std::string_view statement, Backslash backslash) {
  std::vector<ExecutableComment> comments;
  Lexer lexer(statement, ExecutableComments::are_comments, backslash);
  std::size_t end = 0;
  for (;;) {
    const Token token = lexer.next();
    find_comments(statement, end, token.offset, comments);
    if (token.kind == TokenKind::end) return comments;
    end = token.offset + token.text.size();
  }
}

bool executes(const ServerKind& server, const ExecutableComment& comment) {
  if (comment.version > server.version) return false;
  // MariaDB leaves out what is for versions that only MySQL has.
  constexpr int kFirstOfMysql = 50700;
  constexpr int kLastOfMysql = 99999;
  if (!server.mariadb) return !comment.only_mariadb;
  return comment.only_mariadb || comment.version < kFirstOfMysql || comment.version > kLastOfMysql;
}

StatementReading reading_by(const ServerKind& server, std::string_view statement,
                            const std::vector<ExecutableComment>& comments) {
  StatementReading reading{.text = std::string(statement)};
  for (const ExecutableComment& comment : comments) {
    if (executes(server, comment)) continue;
    reading.text[comment.offset + comment.opening.find('!')] = ' ';
    if (!std::ranges::contains(reading.skips, comment.opening)) {
      reading.skips.push_back(comment.opening);
    }
  }
  return reading;
}

}  // namespace

std::vector<StatementReading> readings_of(std::string_view statement, Backslash backslash) {
  const auto comments = comments_of(statement, backslash);
  std::vector<StatementReading> readings;
  std::set<int> versions{kExecutesNone};
  for (const ExecutableComment& comment : comments) versions.insert(comment.version);
  constexpr std::size_t kMostVersions = 9;
  if (versions.size() > kMostVersions) {
    throw SqlFault{0, 1, "it has executable comments for more than 8 versions"};
  }
  const auto add = [&](const ServerKind& server) {
    StatementReading reading = reading_by(server, statement, comments);
    if (!std::ranges::contains(readings, reading.text, &StatementReading::text)) {
      readings.push_back(std::move(reading));
    }
  };
  for (const bool mariadb : {false, true}) {
    for (const int version : versions) add({.mariadb = mariadb, .version = version});
  }
  std::ranges::stable_sort(readings, {}, [](const StatementReading& reading) { return reading.skips.size(); });
  return readings;
}

}  // namespace opshost::mysql::syntax
