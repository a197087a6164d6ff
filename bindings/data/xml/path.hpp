#pragma once
// Paths to elements and attributes of an XML text: { "system", "property[name=haState]" }, { "server", "@port" }.
#include <cstdint>
#include <string>
#include <vector>

namespace opshost::data::xml {

/// What an element has, to match a step.
struct Condition {
  enum class Kind : std::uint8_t {
    either,     ///< [name=value]: the attribute, or without one the text of a child
    attribute,  ///< [@name=value]
    child,      ///< [./name=value]
  };
  Kind kind = Kind::either;
  std::string name{};
  std::string value{};
};

/// One element of a path, below the one before it.
struct Step {
  std::string text{};                   ///< as the caller wrote it
  std::string name{};                   ///< "*" is any name
  std::vector<Condition> conditions{};  ///< the element meets all of them
  std::size_t position = 0;             ///< among the matching children of one parent, from 1; 0: any
};

struct Path {
  std::vector<Step> steps{};  ///< below the root element; empty: the root element itself
  std::string attribute{};    ///< empty: the element's text
};

/// Throws Error usage.argument.
Path parse_path(const std::vector<std::string>& path);

}  // namespace opshost::data::xml
