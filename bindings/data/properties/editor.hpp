#pragma once
// Edits a Java properties text and keeps every other byte.
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "host/runtime/declare/record.hpp"

namespace opshost::data::properties {

struct Property {
  std::string name{};
  std::string value{};
  std::uint64_t line = 0;
};
OPSHOST_RECORD(Property, "A property of a Java properties text", (name, "its name, without escapes"),
               (value, "its value, without escapes"), (line, "the line where it begins, from 1"))

/// A text that is being edited. After each edit the text is read again and compared with what was expected. An edit
/// that would change something else is refused (data.edit), and the text stays as it was.
class Editor {
 public:
  /// Throws Error data.syntax for what Java does not read.
  Editor(std::string text, std::string file);
  Editor(const Editor&) = delete;
  Editor& operator=(const Editor&) = delete;
  ~Editor();

  [[nodiscard]] std::string subject() const { return file_.empty() ? "properties" : file_; }
  [[nodiscard]] std::string text() const;

  /// Of two equal names the last one counts, as in Java.
  [[nodiscard]] std::optional<std::string> get(const std::string& name) const;
  /// Replaces the value, or appends the property. Throws Error data.duplicate_key for a name that is there twice,
  /// and data.edit for a new name in a text with sections.
  void set(const std::string& name, const std::string& value);
  /// Does nothing if there is no such property.
  void erase(const std::string& name);
  [[nodiscard]] std::vector<Property> list() const;

 private:
  struct Reading;

  /// The position of the only entry with this name; nullopt: none.
  [[nodiscard]] std::optional<std::size_t> find_only(const std::string& name) const;
  void replace_if_right(std::string text, const std::vector<std::pair<std::string, std::string>>& expected,
                        std::size_t offset);

  std::string file_;
  std::unique_ptr<const Reading> reading_;
};

}  // namespace opshost::data::properties
