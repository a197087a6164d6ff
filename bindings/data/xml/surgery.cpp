#include "bindings/data/xml/surgery.hpp"

#include <algorithm>

#include "bindings/data/xml/encoding.hpp"
#include "host/runtime/base/text/utf8.hpp"

namespace opshost::data::xml {

namespace {

constexpr std::string_view kCdataBegin = "<![CDATA[";
constexpr std::string_view kCdataEnd = "]]>";

bool is_in_utf8(const Source& source) { return encoding_of(source).kind == Encoding::Kind::utf8; }

/// Writes the characters beyond ASCII as references.
std::string as_ascii(std::string_view text) {
  std::string written;
  while (const auto character = decode_utf8(text)) {
    written += character->length == 1 ? std::string(1, text.front())
                                      : "&#" + std::to_string(static_cast<std::uint32_t>(character->value)) + ";";
    text.remove_prefix(character->length);
  }
  return written;
}

/// A name cannot have references.
std::string checked_name(const Source& source, const std::string& name) {
  if (is_ascii_text(name) || is_in_utf8(source)) return name;
  throw Error("data.unwritable", "the name " + describe(Value(name)) + " is not ASCII, and the text is in " +
                                     encoding_of(source).name + "; convert the text to UTF-8");
}

/// `quote`: that of the attribute; 0 for the text of an element, whose line breaks become those of the document.
std::string escaped(const Source& source, std::string_view value, char quote) {
  const auto line_break = line_break_of(source.text);
  std::string written;
  for (const char c : value) {
    if (c == '&') {
      written += "&amp;";
    } else if (c == '<') {
      written += "&lt;";
    } else if (c == '>' && quote == 0) {
      written += "&gt;";
    } else if (c == '"' && quote == c) {
      written += "&quot;";
    } else if (c == '\'' && quote == c) {
      written += "&apos;";
    } else if (c == '\r' || ((c == '\n' || c == '\t') && quote != 0)) {
      // A parser would read the character itself as another one.
      written += "&#" + std::to_string(static_cast<int>(c)) + ";";
    } else if (c == '\n') {
      written += line_break;
    } else {
      written += c;
    }
  }
  return is_in_utf8(source) ? written : as_ascii(written);
}

std::string text_of(const Source& source, const std::string& value) { return escaped(source, value, 0); }

std::string attribute_text(const Source& source, const std::string& name, const std::string& value) {
  return " " + checked_name(source, name) + "=\"" + escaped(source, value, '"') + "\"";
}

/// The blanks in front of the first word in the line.
std::string_view indent_of(std::string_view text, std::size_t offset) {
  const std::size_t begin = line_start(text, offset);
  return text.substr(begin, std::min(text.find_first_not_of(" \t", begin), text.size()) - begin);
}

bool begins_line(std::string_view text, std::size_t offset) {
  const std::size_t begin = line_start(text, offset);
  return is_blank(text.substr(begin, offset - begin));
}

/// True if the value of an element is one CDATA section.
bool is_cdata(std::string_view text) {
  if (!text.starts_with(kCdataBegin)) return false;
  return text.find(kCdataEnd) + kCdataEnd.size() == text.size();
}

/// Where a further attribute goes, and where <name/> is cut to become a start tag.
std::size_t end_of_attributes(const Element& element) {
  return element.attributes.empty() ? element.begin + 1 + element.name.size() : element.attributes.back().value_end + 1;
}

std::string end_tag(std::string_view name) { return "</" + std::string(name) + ">"; }

/// Writes new elements, one inside the other, each on a line of its own.
class NewElements {
 public:
  NewElements(const Path& path, std::size_t first, const Source& source, std::string unit)
      : path_(path), first_(first), source_(source), unit_(std::move(unit)), line_break_(line_break_of(source.text)) {}

  /// Without the first line's indentation and the last line's break.
  [[nodiscard]] std::string text(const std::string& value, std::string indent) const {
    std::string written;
    std::string end;
    for (std::size_t i = first_; i < path_.steps.size(); ++i) {
      const Step& step = path_.steps[i];
      const bool is_last = i + 1 == path_.steps.size();
      written += "<" + checked_name(source_, step.name);
      std::string children;
      for (const auto& [kind, name, wanted] : step.conditions) {
        if (kind == Condition::Kind::child) {
          children += line_break_ + indent + unit_ + "<" + checked_name(source_, name) + ">" +
                      text_of(source_, wanted) + end_tag(name);
        } else {
          written += attribute_text(source_, name, wanted);
        }
      }
      if (is_last && children.empty()) return written + last_end(step.name, value) + end;
      end.insert(0, line_break_ + indent + end_tag(step.name));
      if (is_last)
        return written.append(attribute_text(source_, path_.attribute, value)).append(">").append(children).append(end);
      indent += unit_;
      written += ">" + children + line_break_ + indent;
    }
    return written;
  }

 private:
  [[nodiscard]] std::string last_end(const std::string& name, const std::string& value) const {
    if (!path_.attribute.empty()) return attribute_text(source_, path_.attribute, value) + "/>";
    return ">" + text_of(source_, value) + end_tag(name);
  }

  const Path& path_;
  std::size_t first_;
  const Source& source_;
  std::string unit_;
  std::string line_break_;
};

}  // namespace

void check_writable(const std::string& value) {
  const auto refuse = [&](const std::string& problem) {
    throw Error("data.unwritable", "the text " + describe(Value(value), 40) + " " + problem);
  };
  if (!is_utf8(value)) refuse("is not UTF-8");
  const auto is_control = [](char c) { return c >= 0 && c < ' ' && c != '\t' && c != '\n' && c != '\r'; };
  const bool has_non_character = value.contains("\xEF\xBF\xBE") || value.contains("\xEF\xBF\xBF");
  if (has_non_character || std::any_of(value.begin(), value.end(), is_control)) {
    refuse("has a control character, which XML cannot write");
  }
}

std::string with_text(const Source& source, const Element& element, const std::string& value) {
  const auto text = source.text;
  if (element.is_empty_tag()) {
    return with_cut(text, end_of_attributes(element), element.end,
                    ">" + text_of(source, value) + end_tag(element.name));
  }
  if (element.is_text_split) {
    throw source.refusal(element.begin, "the text of <" + printable(element.name) +
                                            "> has a comment or an instruction in it, which would be lost; change it "
                                            "by hand");
  }
  const auto old = text.substr(element.text_begin, element.text_end - element.text_begin);
  const bool stays_cdata = is_cdata(old) && !value.contains(kCdataEnd) && !value.contains('\r') &&
                           (is_ascii_text(value) || is_in_utf8(source));
  if (!stays_cdata) return with_cut(text, element.text_begin, element.text_end, text_of(source, value));
  std::string lines;
  const auto line_break = line_break_of(text);
  for (const char c : value) lines += c == '\n' ? line_break : std::string_view(&c, 1);
  return with_cut(text, element.text_begin + kCdataBegin.size(), element.text_end - kCdataEnd.size(), lines);
}

std::string with_attribute(const Source& source, const Element& element, const std::string& name,
                           const std::string& value) {
  const Attribute* known = element.attribute(name);
  if (known != nullptr) {
    const char quote = source.text[known->value_end];
    return with_cut(source.text, known->value_begin, known->value_end, escaped(source, value, quote));
  }
  const std::size_t end = end_of_attributes(element);
  return with_cut(source.text, end, end, attribute_text(source, name, value));
}

std::string without_attribute(const Source& source, const Element& element, const Attribute& attribute) {
  const auto position = static_cast<std::size_t>(&attribute - element.attributes.data());
  const std::size_t begin =
      position == 0 ? element.begin + 1 + element.name.size() : element.attributes[position - 1].value_end + 1;
  return with_cut(source.text, begin, attribute.value_end + 1, "");
}

std::string with_elements(const Source& source, const std::vector<Element>& elements, const Element& owner,
                          const Path& path, std::size_t first, const std::string& value) {
  const auto text = source.text;
  const std::string line_break(line_break_of(text));
  const std::string unit = elements.size() > 1 && begins_line(text, elements[1].begin) && elements[1].depth == 1 &&
                                   !indent_of(text, elements[1].begin).empty()
                               ? std::string(indent_of(text, elements[1].begin))
                               : "  ";
  const NewElements added(path, first, source, unit);
  const std::string outer(indent_of(text, owner.begin));
  const auto position = static_cast<std::size_t>(&owner - elements.data());
  const bool has_elements = owner.next > position + 1;
  const std::string inner = has_elements ? std::string(indent_of(text, elements[position + 1].begin)) : outer + unit;
  if (owner.is_empty_tag()) {
    return with_cut(text, end_of_attributes(owner), owner.end,
                    ">" + line_break + inner + added.text(value, inner) + line_break + outer + end_tag(owner.name));
  }
  if (!has_elements && !is_blank(owner.text)) {
    throw source.refusal(owner.begin, "<" + printable(owner.name) +
                                          "> has a text, and an element beside it would change its meaning; change it "
                                          "by hand");
  }
  const std::size_t at = owner.content_end;
  if (begins_line(text, at) && line_start(text, at) >= owner.tag_end) {
    const std::size_t line = line_start(text, at);
    return with_cut(text, line, line, inner + added.text(value, inner) + line_break);
  }
  if (has_elements) return with_cut(text, at, at, added.text(value, inner));
  return with_cut(text, at, at, line_break + inner + added.text(value, inner) + line_break + outer);
}

std::string without_element(const Source& source, const Element& element) {
  const auto text = source.text;
  const std::size_t end = next_line(text, element.end);
  const bool has_lines = begins_line(text, element.begin) && is_blank(text.substr(element.end, end - element.end));
  return has_lines ? with_cut(text, line_start(text, element.begin), end, "")
                   : with_cut(text, element.begin, element.end, "");
}

}  // namespace opshost::data::xml
