#pragma once
// Code that formats a value masks it early, because half of a secret would not be recognised later. If the text goes
// to stdout as data, its caller has to know that.

namespace opshost {

/// Notices the masks that this thread applies while it exists.
class MaskWatch {
 public:
  /// `prevents`: nothing is masked meanwhile.
  explicit MaskWatch(bool prevents);
  ~MaskWatch();
  MaskWatch(const MaskWatch&) = delete;
  MaskWatch& operator=(const MaskWatch&) = delete;

  [[nodiscard]] bool has_masked() const { return has_masked_; }

  /// Call it before a mask changes a text. False: leave the text as it is.
  static bool allows_mask();

 private:
  MaskWatch* outer_;
  bool prevents_;
  bool has_masked_ = false;
};

}  // namespace opshost
