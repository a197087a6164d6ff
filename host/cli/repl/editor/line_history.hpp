#pragma once
// The entries that a person typed before, each of one or several lines.
#include <cstddef>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace opshost {

class LineHistory {
 public:
  explicit LineHistory(std::size_t limit) : limit_(limit) {}

  /// Adds an entry; one that equals the latest is added once.
  void remember(std::wstring entry);

  /// A new text is edited.
  void begin();
  /// The entry before or behind the one that is edited, with what was changed in it; nullopt: there is none. `edited`
  /// is kept for the way back.
  std::optional<std::wstring> older(const std::wstring& edited);
  std::optional<std::wstring> newer(const std::wstring& edited);

  /// The text between the last blanks of the entry `back` entries ago (0: the latest); nullopt: no such entry.
  [[nodiscard]] std::optional<std::wstring> last_word(std::size_t back) const;

  struct Found {
    std::size_t entry = 0;
    std::size_t offset = 0;  ///< of the pattern
  };
  /// The latest entry before entry `before` that has the pattern in it. Without capitals in it, case is ignored.
  [[nodiscard]] std::optional<Found> find_older(std::wstring_view pattern, std::size_t before) const;

  [[nodiscard]] std::size_t size() const { return entries_.size(); }
  [[nodiscard]] const std::wstring& entry(std::size_t index) const { return entries_[index]; }
  /// Continues with this entry, as if one had gone back to it.
  void go_to(std::size_t index, const std::wstring& edited);

 private:
  [[nodiscard]] std::wstring at() const;

  std::size_t limit_;
  std::vector<std::wstring> entries_{};
  std::size_t at_ = 0;                            ///< the edited entry; entries_.size(): the new text
  std::map<std::size_t, std::wstring> edited_{};  ///< entries that were changed, and the new text
};

}  // namespace opshost
