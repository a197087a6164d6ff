#pragma once
// The texts of an inventory: the file itself and the variable files beside it. Offsets run through all texts, so one
// number identifies a place.
#include <cstddef>
#include <deque>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "host/runtime/base/error.hpp"
#include "host/runtime/base/text/text_place.hpp"

namespace opshost::data::inventory {

class Sources {
 public:
  /// Stores the text and returns its first offset. `file` names it in errors and may be empty.
  std::size_t add(std::string text, std::string file);
  /// Returns an offset for a value that was read elsewhere. `line` is 0 if it has none.
  std::size_t add_place(std::string file, std::size_t line);

  [[nodiscard]] const std::string& file_at(std::size_t offset) const { return source(offset).file; }
  [[nodiscard]] std::size_t line_at(std::size_t offset) const { return place_in(source(offset), offset).line; }
  /// The text that starts at this offset.
  [[nodiscard]] std::string_view text_at(std::size_t begin) const { return source(begin).text; }
  /// "hosts.yml:3:14" (place_text).
  [[nodiscard]] std::string place(std::size_t offset) const;
  /// An Error with the place in its message and its detail.
  [[nodiscard]] Error error(const char* code, std::size_t offset, const std::string& problem) const;

 private:
  struct Source {
    std::string text;
    std::string file;
    std::size_t begin = 0;
    std::vector<std::size_t> lines{};  ///< offsets of the line starts in the text
    std::optional<TextPlace> fixed{};  ///< see add_place
  };

  [[nodiscard]] const Source& source(std::size_t offset) const;
  [[nodiscard]] static TextPlace place_in(const Source& source, std::size_t offset);

  std::deque<Source> sources_;
};

}  // namespace opshost::data::inventory
