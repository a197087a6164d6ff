#pragma once

namespace opshost::fiber {

/// A wait that may be for a person. Deadlines do not end it, nor the waits of fibers around it.
class PersonWait {
 public:
  [[nodiscard]] virtual bool is_for_person() const = 0;

 protected:
  PersonWait() = default;
  PersonWait(const PersonWait&) = default;
  PersonWait& operator=(const PersonWait&) = default;
  ~PersonWait() = default;
};

}  // namespace opshost::fiber
