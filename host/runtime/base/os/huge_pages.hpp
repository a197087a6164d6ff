#pragma once
// Huge pages for the heap. With 4 KiB pages, page faults are the main cost of building big tables.

namespace opshost {

/// Reserves address space for the first 512 MiB of the heap and requests huge pages there (madvise). Memory is taken
/// only when it is used. Call it before threads start. It does nothing where address space is limited (ulimit -v,
/// ulimit -d, vm.overcommit_memory = 2), the kernel refuses, or a sanitizer has its own heap.
///
/// Cost: memory that a script has freed stays with the process until it ends.
/// Gain: parsing a JSON document of half a million objects takes a fifth less CPU time.
void use_huge_pages() noexcept;

}  // namespace opshost
