#pragma once

namespace opshost {

/// Opens placeholders for stdin, stdout and stderr if the caller closed them (`<&-`, `>&-`). Otherwise the next opened
/// files would get these numbers and receive our output. Reading the placeholder gives end of file, writing to it
/// fails. Call it before anything opens a file.
void fill_standard_descriptors();

}  // namespace opshost
