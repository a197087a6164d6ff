#pragma once
// Code that formats a value masks it early, because half of a secret would not be recognised later. If the text goes
// to stdout as data, its caller chooses the masks, and has to know whether one was applied.
#include <cstdint>

namespace opshost {

enum class Masks : std::uint8_t {
  none,
  own_secrets,    ///< the values of Secrets, but no patterns, and no passwords that the script has as plain text
  all_but_short,  ///< for reports that a program may read: a short secret may also be one of their names
  all,
};

/// While it exists, redact() on this thread applies only these masks, except to a TextKind::stored.
class MaskWatch {
 public:
  explicit MaskWatch(Masks masks);
  ~MaskWatch();
  MaskWatch(const MaskWatch&) = delete;
  MaskWatch& operator=(const MaskWatch&) = delete;

  [[nodiscard]] bool has_masked() const { return has_masked_; }

  /// Masks::all without a watch.
  static Masks current();
  /// Call it when a mask has changed a text.
  static void note_mask();

 private:
  MaskWatch* outer_;
  Masks masks_;
  bool has_masked_ = false;
};

}  // namespace opshost
