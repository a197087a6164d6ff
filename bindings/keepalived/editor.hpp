#pragma once
// Changes single statements of a keepalived.conf and keeps every other byte.
#include <memory>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "bindings/keepalived/records.hpp"
#include "bindings/keepalived/statements.hpp"

namespace opshost::keepalived {

/// The first words of each statement on the way: {"vrrp_instance VI_1", "priority"}.
using Path = std::vector<std::string>;
/// true: a keyword without a value.
using NewValue = std::variant<bool, double, std::string, Secret>;
using ValueWord = std::variant<std::string, Secret>;

/// A text that is being edited. After each edit it is read again and compared with what was wanted; an edit that would
/// change something else is refused (keepalived.edit), and the text stays as it was.
class Editor {
 public:
  /// Throws Error keepalived.syntax and data.limit. `must_stop` counts for this first reading.
  Editor(std::string text, ConfOptions options, MustStop must_stop = nullptr);
  Editor(const Editor&) = delete;
  Editor& operator=(const Editor&) = delete;
  ~Editor();

  [[nodiscard]] std::string subject() const { return options_.file.value_or("keepalived.conf"); }
  [[nodiscard]] std::string text() const;
  /// The text with "***" for passwords and keys, also in comments.
  [[nodiscard]] std::string masked() const;

  /// The words behind the statement's first ones; nullopt if there is no such statement.
  [[nodiscard]] std::optional<std::vector<ValueWord>> get(const Path& path) const;
  /// Creates a missing statement, and missing blocks around it other than those of the file itself.
  void set(const Path& path, const NewValue& value);
  /// Deletes a statement with its block, if there is one.
  void erase(const Path& path);

 private:
  struct Reading;
  /// How far a path leads.
  struct Found {
    std::size_t statement = 0;  ///< the last one that is there
    std::size_t steps = 0;      ///< of the path that are there
  };

  /// Throws Error keepalived.edit if more than one statement is meant, or if it may stand in a file that is not known.
  [[nodiscard]] Found find(const Path& path) const;
  /// Refuses what stands in another file, or comes from a definition.
  void check_is_written(const Path& path, std::size_t statement) const;
  /// Refuses what counts for other hosts only (@id).
  void check_is_for_all(const Path& path, const Found& found) const;
  void replace_value(const Path& path, std::size_t statement, const std::string& value, bool is_exact);
  /// The blocks to create around a missing statement, outermost first. Refuses a block that a person has to add.
  [[nodiscard]] std::vector<std::string> missing_blocks(const Path& path, const Found& found) const;
  void add_statement(const Path& path, const Found& found, const std::string& value, bool is_exact);
  /// nullptr: keepalived could not read the text.
  [[nodiscard]] std::unique_ptr<const Reading> read_again(std::string text) const;
  /// Takes the changed text over, or refuses it.
  template <class IsRight>
  void accept(std::unique_ptr<const Reading> changed, const IsRight& is_right);

  ConfOptions options_;
  std::unique_ptr<const Reading> reading_;
};

}  // namespace opshost::keepalived
