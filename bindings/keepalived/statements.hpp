#pragma once
// The statements and blocks of a keepalived.conf, with their places in the text.
#include <cstdint>
#include <exception>
#include <string>
#include <string_view>
#include <vector>

#include "bindings/keepalived/lexer.hpp"
#include "bindings/keepalived/records.hpp"

namespace opshost::keepalived {

enum class StatementKind : std::uint8_t {
  statement,
  definition,  ///< a line of $NAME=TEXT
  include,
  for_others,  ///< it counts for other hosts only: the id on its line is not this host's
};

/// Where the words of a statement come from.
enum class Origin : std::uint8_t {
  written,
  definition,  ///< the line has a $NAME
  sequence,    ///< the line begins with ~SEQ or ~LST
};

struct Statement {
  StatementKind kind = StatementKind::statement;
  Origin origin = Origin::written;
  std::string condition{};  ///< "@id"
  /// Its line, or a line of its braces, begins with a condition. So other hosts read other blocks there.
  bool is_conditional = false;
  std::vector<Word> words{};
  std::size_t file = 0;  ///< in Tree::files; 0 is the text itself
  std::size_t line = 0;
  std::size_t begin = 0;  ///< with its condition
  std::size_t end = 0;    ///< of its words
  std::size_t open = kNowhere;
  std::size_t close = kNowhere;
  std::size_t owner = 0;
  std::size_t depth = 0;
  std::size_t next = 0;  ///< the first statement behind it and its block

  [[nodiscard]] bool has_block() const { return open != kNowhere; }
  /// Behind its words or its block.
  [[nodiscard]] std::size_t whole_end() const { return close == kNowhere ? end : close + 1; }
  /// Its first word; empty for a block without a name.
  [[nodiscard]] const std::string& keyword() const;
  /// The word behind the keyword, from 1; empty if there is none.
  [[nodiscard]] const std::string& word(std::size_t position) const;
  [[nodiscard]] bool is(std::string_view first) const { return kind == StatementKind::statement && keyword() == first; }
};

struct Tree {
  /// In the order of the text; the first one stands for the whole text.
  std::vector<Statement> statements{};
  std::vector<std::string> files{};
  std::vector<IncludedFiles> includes{};
  bool is_whole = true;  ///< the texts of all included files were given
  /// What can be seen without knowing what the keywords mean.
  std::vector<Problem> problems{};

  /// Calls `visit(position, statement)` for each statement directly in a block.
  template <class Visit>
  void each(std::size_t owner, const Visit& visit) const {
    for (std::size_t i = owner + 1; i < statements[owner].next; i = statements[i].next) visit(i, statements[i]);
  }
  /// The name of a statement's file, for records; nullopt for the text itself.
  [[nodiscard]] std::optional<std::string> file_of(const Statement& statement) const;
};

/// Polled while a text is read. If it returns true, Interrupted is thrown.
using MustStop = bool (*)();
struct Interrupted : std::exception {};

/// Throws Error keepalived.syntax for braces and quotes that have no counterpart, and for UTF-16; data.limit for a
/// text that is too large.
Tree read_statements(std::string_view text, const ConfOptions& options, MustStop must_stop = nullptr);

/// The words of a statement; what a command's quotes and escapes mean depends on the keyword.
Words statement_words(std::string_view text);

}  // namespace opshost::keepalived
