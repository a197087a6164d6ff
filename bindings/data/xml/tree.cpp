#include "bindings/data/xml/tree.hpp"

#include <expat.h>

#include <algorithm>
#include <array>
#include <exception>
#include <memory>

#include "host/runtime/base/text/text.hpp"
#include "host/runtime/base/text/utf8.hpp"

namespace opshost::data::xml {

namespace {

/// Limits the memory for a malicious text.
constexpr std::size_t kMostElements = 1'000'000;
/// expat takes lengths as int.
constexpr std::size_t kPieceSize = std::size_t{1} << 30U;

constexpr std::string_view kXmlBlanks = " \t\r\n";

// expat 2.9 deprecates the functions whose types are too small for large texts on some platforms.
#if XML_MAJOR_VERSION > 2 || (XML_MAJOR_VERSION == 2 && XML_MINOR_VERSION >= 9)
constexpr auto* current_byte_index = XML_GetCurrentByteIndex64;
constexpr auto* current_byte_count = XML_GetCurrentByteCount64;
#else
constexpr auto* current_byte_index = XML_GetCurrentByteIndex;
constexpr auto* current_byte_count = XML_GetCurrentByteCount;
#endif

struct FreeParser {
  void operator()(XML_ParserStruct* parser) const { XML_ParserFree(parser); }
};

/// The first reference to an entity that is not one of XML's own five; npos: none.
std::size_t find_foreign_entity(std::string_view text) {
  constexpr std::array<std::string_view, 6> kKnown{"&#", "&lt;", "&gt;", "&amp;", "&apos;", "&quot;"};
  for (std::size_t at = text.find('&'); at != std::string_view::npos; at = text.find('&', at + 1)) {
    const auto reference = text.substr(at);
    const bool is_known =
        std::any_of(kKnown.begin(), kKnown.end(), [&](std::string_view known) { return reference.starts_with(known); });
    if (!is_known) return at;
  }
  return std::string_view::npos;
}

class Reader {
 public:
  explicit Reader(const Source& source) : source_(source), text_(source.text), parser_(XML_ParserCreate("UTF-8")) {
    if (parser_ == nullptr) throw std::bad_alloc();
    XML_SetUserData(parser_.get(), this);
    XML_SetXmlDeclHandler(parser_.get(), call<&Reader::take_declaration>);
    XML_SetStartDoctypeDeclHandler(parser_.get(), call<&Reader::take_doctype>);
    XML_SetSkippedEntityHandler(parser_.get(), call<&Reader::take_skipped_entity>);
    XML_SetElementHandler(parser_.get(), call<&Reader::begin_element>, call<&Reader::end_element>);
    XML_SetCharacterDataHandler(parser_.get(), call<&Reader::take_text>);
    XML_SetCdataSectionHandler(parser_.get(), call<&Reader::take_cdata_mark>, call<&Reader::take_cdata_mark>);
  }

  std::vector<Element> run() && {
    for (auto rest = text_;;) {
      const std::size_t size = std::min(rest.size(), kPieceSize);
      const bool is_last = size == rest.size();
      const auto status = XML_Parse(parser_.get(), rest.data(), static_cast<int>(size), is_last ? 1 : 0);
      if (failure_) std::rethrow_exception(failure_);
      if (status != XML_STATUS_OK) fail();
      if (is_last) return std::move(elements_);
      rest.remove_prefix(size);
    }
  }

 private:
  /// Calls a method for expat, which is C: an exception must not pass through it.
  template <auto Method, class... Args>
  static void call(void* self, Args... args) {
    Reader& reader = *static_cast<Reader*>(self);
    if (reader.failure_) return;
    try {
      (reader.*Method)(args...);
    } catch (...) {
      reader.failure_ = std::current_exception();
      XML_StopParser(reader.parser_.get(), XML_FALSE);
    }
  }

  /// The place of what expat has just read.
  [[nodiscard]] std::size_t begin_of_event() const {
    return static_cast<std::size_t>(current_byte_index(parser_.get()));
  }
  [[nodiscard]] std::size_t end_of_event() const {
    return begin_of_event() + static_cast<std::size_t>(current_byte_count(parser_.get()));
  }

  void take_declaration(const XML_Char* /*version*/, const XML_Char* encoding, int /*standalone*/) const {
    if (encoding == nullptr || lower_case(encoding) == "utf-8") return;
    throw source_.error("data.syntax", begin_of_event(),
                        "the text says that its encoding is " + printable(encoding) +
                            "; save it as UTF-8 and write encoding=\"UTF-8\" here to change it in place");
  }

  void take_doctype(const XML_Char* /*name*/, const XML_Char* /*system*/, const XML_Char* /*id*/, int is_inside) const {
    if (is_inside == 0) return;
    throw source_.error("data.syntax", begin_of_event(),
                        "the DOCTYPE declares entities or attributes in [ ], which are not expanded here; write what "
                        "they mean where they are used, and delete the declarations");
  }

  void take_skipped_entity(const XML_Char* /*name*/, int /*is_parameter*/) const {
    throw foreign_entity(begin_of_event());
  }

  [[nodiscard]] Error foreign_entity(std::size_t at) const {
    const auto name = text_.substr(at, text_.find(';', at) - at + 1);
    return source_.error("data.syntax", at,
                         "the entity " + printable(name) +
                             " comes from a DTD, which is not loaded, or is not declared; write the character itself");
  }

  void begin_element(const XML_Char* /*name*/, const XML_Char** attributes) {
    if (elements_.size() == kMostElements) {
      throw source_.error("data.limit", begin_of_event(),
                          "there are more than " + std::to_string(kMostElements) + " elements");
    }
    Element element{.depth = open_.size(), .begin = begin_of_event(), .tag_end = end_of_event()};
    const auto tag = text_.substr(element.begin, element.tag_end - element.begin);
    // expat leaves such a reference in an attribute out, silently, where a DTD is named.
    const std::size_t entity = find_foreign_entity(tag);
    if (entity != std::string_view::npos) throw foreign_entity(element.begin + entity);
    element.name = tag.substr(1, tag.find_first_of(" \t\r\n/>") - 1);
    for (std::size_t at = element.begin + 1 + element.name.size(); *attributes != nullptr; attributes += 2) {
      element.attributes.push_back(attribute_behind(at, attributes[1]));
      at = element.attributes.back().value_end + 1;
    }
    element.text_begin = element.text_end = element.tag_end;
    open_.push_back(elements_.size());
    elements_.push_back(std::move(element));
  }

  /// Finds an attribute in a tag that expat has checked.
  [[nodiscard]] Attribute attribute_behind(std::size_t at, const XML_Char* value) const {
    const std::size_t begin = text_.find_first_not_of(kXmlBlanks, at);
    const std::size_t name_end = text_.find_first_of(" \t\r\n=", begin);
    const std::size_t quote = text_.find_first_of("\"'", name_end);
    return {.name = text_.substr(begin, name_end - begin),
            .value = value,
            .begin = begin,
            .value_begin = quote + 1,
            .value_end = text_.find(text_[quote], quote + 1)};
  }

  void end_element(const XML_Char* /*name*/) {
    Element& element = elements_[open_.back()];
    open_.pop_back();
    element.content_end = begin_of_event();
    element.end = end_of_event();
    element.next = elements_.size();
    if (element.text_begin == element.text_end) element.text_begin = element.text_end = element.content_end;
  }

  void take_text(const XML_Char* text, int length) {
    extend_text();
    elements_[open_.back()].text.append(text, static_cast<std::size_t>(length));
  }

  void take_cdata_mark() { extend_text(); }

  /// What expat has just read belongs to the text of the open element.
  void extend_text() {
    Element& element = elements_[open_.back()];
    if (element.text_begin == element.text_end) {
      element.text_begin = begin_of_event();
    } else if (element.text_end != begin_of_event()) {
      element.is_text_split = true;
    }
    element.text_end = end_of_event();
  }

  [[noreturn]] void fail() const {
    const XML_Error code = XML_GetErrorCode(parser_.get());
    if (code == XML_ERROR_NO_MEMORY) throw std::bad_alloc();
    const std::size_t at = std::min(begin_of_event(), text_.size());
    const std::size_t entity =
        code == XML_ERROR_UNDEFINED_ENTITY ? find_foreign_entity(text_.substr(at)) : std::string_view::npos;
    if (entity != std::string_view::npos) throw foreign_entity(at + entity);
    const std::size_t bad = code == XML_ERROR_INVALID_TOKEN ? find_ill_formed(text_) : std::string_view::npos;
    if (bad != std::string_view::npos) {
      throw source_.error("data.syntax", bad, "this byte is not UTF-8; save the text as UTF-8 to change it in place");
    }
    throw source_.error("data.syntax", at, problem(code));
  }

  [[nodiscard]] std::string problem(XML_Error code) const {
    const Element* open = open_.empty() ? nullptr : &elements_[open_.back()];
    const std::string name = open == nullptr ? "" : "<" + printable(open->name) + ">" + source_.in_line(open->begin);
    switch (code) {
      case XML_ERROR_TAG_MISMATCH:
        return "this end tag is not that of " + name + ", which is open; correct one of the two";
      case XML_ERROR_NO_ELEMENTS:
        return open == nullptr ? "the text has no element" : name + " is not closed; add its end tag";
      case XML_ERROR_INVALID_TOKEN:
        return "this is not well-formed XML; in texts and attributes, & is written &amp; and < is written &lt;";
      case XML_ERROR_MISPLACED_XML_PI:
        return "something stands in front of <?xml; delete it, blanks and line breaks too";
      default:
        return std::string(XML_ErrorString(code)) + "; correct the text here";
    }
  }

  const Source& source_;
  std::string_view text_;
  std::unique_ptr<XML_ParserStruct, FreeParser> parser_;
  std::vector<Element> elements_;
  std::vector<std::size_t> open_;  ///< positions in elements_
  std::exception_ptr failure_;
};

}  // namespace

const Attribute* Element::attribute(std::string_view wanted) const {
  const auto found = std::find_if(attributes.begin(), attributes.end(),
                                  [&](const Attribute& attribute) { return attribute.name == wanted; });
  return found == attributes.end() ? nullptr : &*found;
}

std::vector<Element> read_elements(const Source& source) { return Reader(source).run(); }

}  // namespace opshost::data::xml
