#pragma once
// The folder in a pod's memory through which the processes of `opshost shard` work together.

namespace opshost::journal {

inline constexpr const char* kPodFolder = "/opshost-shard";
/// Locked while a shard runs.
inline constexpr const char* kPodLock = "/opshost-shard/lock";
/// The state folder of the shard.
inline constexpr const char* kPodState = "/opshost-shard/state";
/// If one of these exists, the shard begins no further host. The coordinator has said so, or the pod is being deleted.
inline constexpr const char* kPodStop = "/opshost-shard/state/stop";
inline constexpr const char* kPodDeleted = "/opshost-shard/deleted";
/// If it exists, the pod ends.
inline constexpr const char* kPodDismissed = "/opshost-shard/dismissed";

}  // namespace opshost::journal
