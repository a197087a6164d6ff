#pragma once
// Blocking threads that outlive their pool.

namespace opshost {

/// True once a BlockingThreads was destroyed while one of its threads still worked. The process must then end with
/// std::quick_exit: exit handlers and static destructors free what that thread uses, such as the locks of OpenSSL.
[[nodiscard]] bool has_stuck_threads();

}  // namespace opshost
