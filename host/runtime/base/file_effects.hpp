#pragma once
// What the functions of the bindings do to files and ZooKeeper nodes. Journals and saved plans have only the name of a
// function, and `show` loads no binding, so the declarations are one table here. Lua has it in file_effects.lua.
#include <cstddef>
#include <string_view>
#include <vector>

namespace opshost {

/// The positions of arguments count from 1, without the handle; 0: there is no such argument.
struct FileEffect {
  std::string_view action;                  ///< stdlib/internal/file_effects.lua explains each one
  std::vector<std::string_view> functions;  ///< "local.write_file"
  std::size_t path = 1;                     ///< what it reads or changes; of a rename, the destination
  std::size_t source = 0;                   ///< the file whose content the path gets
  std::size_t content = 0;
  std::size_t options = 2;  ///< where the function has them on a host
  bool is_staged = false;   ///< a kill may leave the new content in a temporary file beside the path
};

const std::vector<FileEffect>& file_effects();

/// The position of the argument with the new content of a file, or the text to append; 0: the function has none.
std::size_t new_content_position(std::string_view function);

}  // namespace opshost
