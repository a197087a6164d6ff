#pragma once
// Reads a text line by line, as keepalived does: comments, conditions, definitions, includes, braces.
#include <bitset>
#include <string>
#include <string_view>
#include <vector>

#include "bindings/keepalived/definitions.hpp"
#include "bindings/keepalived/statements.hpp"
#include "host/runtime/base/error.hpp"

namespace opshost::keepalived {

class Reader {
 public:
  Reader(const ConfOptions& options, MustStop must_stop);

  /// Throws Error keepalived.syntax and data.limit.
  Tree read(std::string_view text);

 private:
  /// What of keepalived's language not every version knows.
  enum class Feature : std::uint8_t { inner_brace, condition, other_condition, definition, sequence, list, check };
  static constexpr std::size_t kFeatures = 7;
  /// Of definitions, sequences and includes: a few characters can mean millions of lines.
  static constexpr std::size_t kMostReplacedLines = 100'000;

  /// A part of a line.
  struct Part {
    std::string_view text;
    std::size_t at = 0;  ///< where it stands in the file, if nothing in it was replaced
    Origin origin = Origin::written;
    std::size_t begin = kNowhere;  ///< of its condition
    std::string condition{};
    int depth = 0;          ///< of definitions in definitions
    bool is_final = false;  ///< names in it stay as they are
  };

  void read_file(std::size_t file, std::string_view text);
  void read_line(std::size_t begin, std::size_t end);
  void continue_definition(std::string_view text);
  void read_part(Part part);
  /// Each of these returns true if it took the rest of the part.
  bool take_condition(Part& part);
  bool take_definition(const Part& part);
  bool take_sequence(const Part& part);
  bool take_expansion(const Part& part);
  bool take_include(const Part& part);
  void read_included(const std::string& name);
  /// From the same folder for all files, so that paths can be compared.
  [[nodiscard]] std::string path_of(std::size_t file) const;
  void define_folder();
  void read_replaced(const std::string& text, const Part& from, Origin origin, bool is_final);

  Statement& add(StatementKind kind, const Part& part, std::vector<Word> words);
  /// What a line consists of whose words are not read one by one.
  static std::vector<Word> whole_line(std::string_view text) {
    const Word word{.text = std::string(text), .begin = 0, .end = text.size()};
    return {word};
  }
  void add_words(const Part& part, std::string_view text);
  void open_block(const Part& part);
  void close_block(const Part& part);

  void report(const char* code, Severity severity, std::string text, const char* since = nullptr);
  void report_once(Feature feature, const char* what, const char* since);
  void report_comment(const Line& line);
  void report_template();
  void report_inner_brace();
  [[nodiscard]] Error syntax(std::size_t line, const std::string& problem) const;
  void refuse_open_block() const;
  /// Counts work, in bytes of text that take as long to read. Throws Error data.limit, and Interrupted.
  void spend(std::size_t bytes);
  /// The same for lines that definitions, sequences and includes make.
  void count_replaced(std::size_t lines);
  [[nodiscard]] Error limit(const std::string& problem) const;

  const ConfOptions& options_;
  const MustStop must_stop_;
  const std::string folder_;
  Definitions definitions_;
  Tree tree_;
  /// A block that is not closed yet.
  struct OpenBlock {
    std::size_t statement = 0;
    std::size_t indent = 0;
  };
  std::vector<OpenBlock> open_;     ///< the blocks around the current line
  std::size_t awaiting_ = 0;        ///< a statement whose { may still come; 0: none
  std::size_t misplaced_ = 0;       ///< the first block whose } stands further left than its beginning; 0: none
  std::size_t misplaced_line_ = 0;  ///< of that }
  std::bitset<kFeatures> reported_;
  std::string collecting_;  ///< the name of the definition that the next line continues
  std::size_t replaced_lines_ = 0;
  std::size_t spent_ = 0;
  std::size_t conflict_line_ = 0;  ///< the first one
  std::size_t template_line_ = 0;  ///< the last one

  // The current line.
  std::string_view text_;
  std::size_t file_ = 0;
  std::size_t number_ = 0;
  std::size_t line_begin_ = 0;
  Line line_;
  bool has_condition_ = false;
  std::vector<std::size_t> including_;
};

}  // namespace opshost::keepalived
