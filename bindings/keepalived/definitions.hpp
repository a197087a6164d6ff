#pragma once
// $NAME=TEXT, $NAME and ${NAME}, ~SEQ and ~LST of keepalived.conf: texts that keepalived puts in place of others.
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace opshost::keepalived {

/// What a line became.
struct Expansion {
  std::vector<std::string> lines{};
  std::size_t replacements = 0;
  bool is_endless = false;  ///< a definition leads back to itself, or the line gets too long; the rest stays as it was
};

/// "$NAME=TEXT": the name, and where the text begins. nullopt: the line defines nothing.
struct DefinitionStart {
  std::string name{};
  std::size_t value = 0;
};
std::optional<DefinitionStart> definition_start(std::string_view line);

class Definitions {
 public:
  /// With those that keepalived has itself.
  Definitions();

  /// Begins a definition. `goes_on`: further lines follow.
  void define(const std::string& name, std::string first_line, bool goes_on);
  void add_line(const std::string& name, std::string line);

  /// Replaces the names in a line. nullopt: there is none that is defined.
  [[nodiscard]] std::optional<Expansion> expand(std::string_view line) const;
  /// True for a word that is only a name ($NAME, ${NAME}) without a definition in the file.
  [[nodiscard]] bool is_undefined(std::string_view word) const;

 private:
  struct Definition {
    std::vector<std::string> lines{};
    bool has_lines = false;  ///< counts only at the end of a line
  };
  std::map<std::string, Definition, std::less<>> definitions_;
};

/// "~SEQ(V,1,2,9) REST" and "~LST({V,W},{1,2},{3,4}) REST".
struct Sequence {
  std::vector<std::string> names{};
  std::vector<std::vector<std::string>> values{};
  std::string rest{};
};
/// nullopt: keepalived cannot read it. At most `most` values.
std::optional<Sequence> read_sequence(std::string_view line, const Definitions& definitions, std::size_t most);

}  // namespace opshost::keepalived
