#include "host/cli/repl/editor/line_editor.hpp"

#include <histedit.h>
#include <poll.h>
#include <sys/ioctl.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <cstdlib>
#include <limits>
#include <stdexcept>
#include <utility>

#include "host/cli/repl/editor/text_above_entry.hpp"
#include "host/runtime/base/os/terminal.hpp"
#include "host/runtime/base/text/utf8.hpp"
#include "host/runtime/terminal/display_width.hpp"

namespace opshost {

namespace {

constexpr int kHistoryEntries = 2000;
constexpr char kEndOfInput = '\x04';  // Ctrl-D
constexpr std::string_view kMarkPastes = "\x1b[?2004h";
constexpr std::string_view kMarkNoPastes = "\x1b[?2004l";

/// Sets a UTF-8 locale for libedit, because servers often run with the locale "C".
class WithLocale {
 public:
  explicit WithLocale(locale_t locale) : before_(uselocale(locale)) {}
  ~WithLocale() { uselocale(before_); }
  WithLocale(const WithLocale&) = delete;
  WithLocale& operator=(const WithLocale&) = delete;

 private:
  locale_t before_;
};

using Show = std::function<void(std::string_view)>;

ssize_t show_bytes(void* show, const char* bytes, std::size_t size) {
  try {
    (*static_cast<const Show*>(show))({bytes, size});
  } catch (const std::exception&) {
    return 0;  // for a FILE this means that nothing was written
  }
  return static_cast<ssize_t>(size);
}

FILE* open_output(Show& show) {
  return fopencookie(&show, "w", {.read = nullptr, .write = show_bytes, .seek = nullptr, .close = nullptr});
}

bool moves_cursor() {
  const char* terminal = std::getenv("TERM");
  return terminal != nullptr && *terminal != '\0' && std::string_view(terminal) != "dumb";
}

LineView::Size size_of(int terminal) {
  winsize size{};
  const bool is_known = ioctl(terminal, TIOCGWINSZ, &size) == 0 && size.ws_row > 0;
  return {.columns = terminal_width(terminal), .rows = is_known ? size.ws_row : LineView::Size().rows};
}

bool has_input(int terminal) {
  pollfd wanted{.fd = terminal, .events = POLLIN, .revents = 0};
  return poll(&wanted, 1, 0) != 0;  // also if it is gone: the next read reports that
}

/// Aligned with the text behind the prompt where that is wide enough.
std::string continuation_of(const std::string& prompt) {
  constexpr std::string_view kMark = ">> ";
  const std::size_t width = display_width(prompt);
  return std::string(width > kMark.size() ? width - kMark.size() : 0, ' ') + std::string(kMark);
}

}  // namespace

LineEditor::LineEditor(int input, int output, Hooks hooks)
    : input_(input),
      hooks_(std::move(hooks)),
      draws_(moves_cursor()),
      view_(wants_color(output)),
      entries_(kHistoryEntries),
      libedit_output_(draws_ ? Show([](std::string_view) {}) : hooks_.show),
      utf8_(newlocale(LC_CTYPE_MASK, "C.UTF-8", nullptr), freelocale),
      in_(fopen("/dev/null", "re"), std::fclose),  // required by libedit, but never read: see next_character
      out_(open_output(libedit_output_), std::fclose),
      history_(history_init(), history_end),
      editor_(nullptr, el_end) {
  if (!in_ || !out_ || !history_) throw std::runtime_error("no memory for the line editor");
  const WithLocale locale(utf8_.get());
  editor_.reset(el_init_fd("opshost", in_.get(), out_.get(), out_.get(), input, output, output));
  if (!editor_) throw std::runtime_error("the line editor cannot use this terminal");
  HistEvent event{};
  history(history_.get(), &event, H_SETSIZE, kHistoryEntries);
  history(history_.get(), &event, H_SETUNIQUE, 1);
  EditLine* const editor = editor_.get();
  el_set(editor, EL_CLIENTDATA, this);
  el_set(editor, EL_PROMPT, prompt_of);
  el_set(editor, EL_EDITOR, "emacs");
  el_set(editor, EL_HIST, history, history_.get());
  el_set(editor, EL_GETCFN, next_character);
  bind_keys();
}

LineEditor::~LineEditor() = default;

LineEditor& LineEditor::of(editline* editor) {
  void* self = nullptr;
  el_get(editor, EL_CLIENTDATA, &self);
  return *static_cast<LineEditor*>(self);
}

template <LineEditor::Command Method>
unsigned char LineEditor::call(editline* editor, int /*key*/) {
  auto& self = of(editor);
  try {
    return (self.*Method)();
  } catch (const std::exception&) {
    self.failure_ = std::current_exception();
    return CC_ERROR;
  }
}

void LineEditor::bind(const wchar_t* key, const wchar_t* command) {
  el_wset(editor_.get(), EL_BIND, key, command, nullptr);
}

void LineEditor::bind_keys() {
  struct Key {
    const wchar_t* key;
    const wchar_t* command;  ///< its name in ~/.editrc; static, because libedit keeps the pointer
    unsigned char (*function)(editline*, int);
  };
  static constexpr std::array kKeys{
      Key{L"^M", L"enter", call<&LineEditor::enter>},
      Key{L"\\e^M", L"break-line", call<&LineEditor::break_line>},
      Key{L"^I", L"complete-name", call<&LineEditor::complete>},
      Key{L"^R", L"search-entry", call<&LineEditor::search>},
      Key{L"^P", L"line-or-entry-up", call<&LineEditor::go_up>},
      Key{L"^N", L"line-or-entry-down", call<&LineEditor::go_down>},
      Key{L"^A", L"line-begin", call<&LineEditor::go_to_begin>},
      Key{L"^E", L"line-end", call<&LineEditor::go_to_end>},
      Key{L"^U", L"kill-to-line-begin", call<&LineEditor::kill_to_begin>},
      Key{L"^K", L"kill-to-line-end", call<&LineEditor::kill_to_end>},
      Key{L"^W", L"kill-blank-word", call<&LineEditor::kill_blank_word>},
      Key{L"\\e^?", L"kill-word-before", call<&LineEditor::kill_word_before>},
      Key{L"\\ed", L"kill-word", call<&LineEditor::kill_word>},
      Key{L"^Y", L"yank-killed", call<&LineEditor::yank>},
      Key{L"^_", L"undo-change", call<&LineEditor::undo>},
      Key{L"\\e.", L"insert-last-word", call<&LineEditor::insert_last_word>},
      Key{L"\\e[200~", L"paste-marked", call<&LineEditor::paste>},
      Key{L"^L", L"clear-all", call<&LineEditor::clear_screen>},
  };
  struct Alias {
    const wchar_t* key;
    const wchar_t* command;
  };
  // Terminals send either sequence for the same key, whatever terminfo says.
  static constexpr std::array kAliases{
      Alias{L"^J", L"enter"},
      Alias{L"\\e^J", L"break-line"},
      Alias{L"\\e[A", L"line-or-entry-up"},
      Alias{L"\\eOA", L"line-or-entry-up"},
      Alias{L"\\e[B", L"line-or-entry-down"},
      Alias{L"\\eOB", L"line-or-entry-down"},
      Alias{L"\\e[H", L"line-begin"},
      Alias{L"\\eOH", L"line-begin"},
      Alias{L"\\e[1~", L"line-begin"},
      Alias{L"\\e[F", L"line-end"},
      Alias{L"\\eOF", L"line-end"},
      Alias{L"\\e[4~", L"line-end"},
      Alias{L"\\e[3~", L"ed-delete-next-char"},
      Alias{L"\\e[5~", L"ed-search-prev-history"},
      Alias{L"\\e[6~", L"ed-search-next-history"},
      Alias{L"\\e[1;5D", L"ed-prev-word"},
      Alias{L"\\e[1;3D", L"ed-prev-word"},
      Alias{L"\\e[1;5C", L"em-next-word"},
      Alias{L"\\e[1;3C", L"em-next-word"},
  };
  EditLine* const editor = editor_.get();
  for (const auto& [key, command, function] : kKeys) {
    el_wset(editor, EL_ADDFN, command, L"a command of opshost", function);
    bind(key, command);
  }
  for (const auto& [key, command] : kAliases) bind(key, command);
  el_source(editor, nullptr);
  // Bound again, because `bind -v` in ~/.editrc resets all keys. "-a": those of vi's command mode.
  for (const wchar_t* const key : {L"^M", L"^J"}) {
    bind(key, L"enter");
    el_wset(editor, EL_BIND, L"-a", key, L"enter", nullptr);
  }
  bind(L"^I", L"complete-name");
  const wchar_t* keys = nullptr;
  el_wget(editor, EL_EDITOR, &keys);
  marks_pastes_ = keys != nullptr && std::wstring_view(keys) == L"emacs";  // vi's Escape cannot begin a sequence
  if (marks_pastes_) bind(L"\\e[200~", L"paste-marked");
}

char* LineEditor::prompt_of(editline* editor) { return of(editor).prompt_.data(); }

std::optional<std::string> LineEditor::read_line(const std::string& prompt, Style style) {
  const WithLocale locale(utf8_.get());
  prompt_ = prompt;
  prompt_style_ = style;
  note_.clear();
  typed_ahead_ = -1;
  entries_.begin();
  undone_.begin({});
  el_resize(editor_.get());
  int length = 0;
  const char* line = el_gets(editor_.get(), &length);
  const bool is_read = line != nullptr && length > 0 && !failure_;
  std::string text = is_read ? std::string(line, static_cast<std::size_t>(length)) : to_utf8(edited().text);
  if (is_read && text.ends_with('\n')) text.pop_back();
  if (draws_) {
    finish(text);
  } else {
    hooks_.show("\n");
  }
  if (failure_) std::rethrow_exception(std::exchange(failure_, nullptr));
  return is_read ? std::optional(std::move(text)) : std::nullopt;
}

void LineEditor::remember(const std::string& entry) {
  const WithLocale locale(utf8_.get());
  entries_.remember(to_wide(entry));
  HistEvent event{};
  history(history_.get(), &event, H_ENTER, entry.c_str());  // for vi mode and Alt-P
}

// --- What is typed ---

int LineEditor::waiting_bytes() const {
  int count = 0;
  return ioctl(input_, FIONREAD, &count) == 0 ? count : 0;
}

/// nullopt: the text was cancelled, or the terminal is gone.
std::optional<char> LineEditor::next_byte() {
  if (typed_ahead_ < 0) {
    typed_ahead_ = waiting_bytes();
    tcgetattr(input_, &mode_);
  }
  while (true) {
    if (waiting_bytes() == 0) draw();
    if (const TextAboveEntry above(view_.erased(), view_.again()); !hooks_.wait()) return std::nullopt;
    if (!has_input(input_)) continue;  // the terminal has another size
    char byte = 0;
    const ssize_t got = ::read(input_, &byte, 1);  // one byte at a time: text typed ahead belongs to the next reader
    if (got == 0 || (got < 0 && errno != EAGAIN && errno != EINTR)) return std::nullopt;
    if (got < 0) continue;
    const bool was_ahead = typed_ahead_ > 0;
    if (was_ahead) --typed_ahead_;
    // Linux returns a Ctrl-D that was typed while a line ran (terminal in its normal mode) as NUL.
    return was_ahead && byte == '\0' ? kEndOfInput : byte;
  }
}

std::optional<wchar_t> LineEditor::next_key() {
  std::string bytes;
  while (const auto byte = next_byte()) {
    const bool goes_on = (static_cast<unsigned char>(*byte) & 0xC0U) == 0x80U;
    if (!goes_on) bytes.clear();  // the earlier bytes were not a character
    bytes += *byte;
    if (const auto code_point = decode_utf8(bytes)) return static_cast<wchar_t>(code_point->value);
  }
  return std::nullopt;
}

int LineEditor::next_character(editline* editor, wchar_t* character) {
  auto& self = of(editor);
  try {
    self.undone_.note(self.edited());
    if (const auto key = self.next_key()) {
      *character = *key;
      if (*key != L'\t') self.has_listed_ = false;
      return 1;
    }
  } catch (const std::exception&) {
    self.failure_ = std::current_exception();
  }
  return -1;
}

void LineEditor::come_back() {
  tcsetattr(input_, TCSANOW, &mode_);
  takes_pastes_ = false;
  view_.forget();
}

// --- What is shown ---

LineView::Picture LineEditor::picture(const EditedText& edited) const {
  const std::string text = to_utf8(edited.text);
  std::vector<StyledText> styled{{.text = text}};
  if (hooks_.paint) styled = hooks_.paint(text);
  return {.prompt = {{.text = prompt_, .style = prompt_style_}},
          .continuation = continuation_of(prompt_),
          .text = std::move(styled),
          .cursor = to_utf8(std::wstring_view(edited.text).substr(0, edited.cursor)).size(),
          .note = note_};
}

void LineEditor::draw() {
  if (!draws_) return;
  std::string out = view_.draw(picture(edited()), size_of(input_));
  if (marks_pastes_ && !std::exchange(takes_pastes_, true)) out += kMarkPastes;
  if (!out.empty()) hooks_.show(out);
}

/// Shows the whole text, also if it has more rows than the terminal, and goes below it.
void LineEditor::finish(const std::string& text) {
  note_.clear();
  EditedText whole{.text = to_wide(text)};
  whole.cursor = whole.text.size();
  auto size = size_of(input_);
  std::string out = view_.draw(picture(whole), size);
  if (view_.is_cut()) {
    size.rows = std::numeric_limits<int>::max();
    out += view_.draw(picture(whole), size);
  }
  if (std::exchange(takes_pastes_, false)) out += kMarkNoPastes;
  hooks_.show(out + view_.leave());
}

}  // namespace opshost

#ifdef __SANITIZE_ADDRESS__
/// libtinfo leaks a word for each terminal.
extern "C" const char* __lsan_default_suppressions();
extern "C" const char* __lsan_default_suppressions() { return "leak:libtinfo.so\n"; }
#endif
