// The grammar. What keepalived 2.2.7 makes of each text was looked up in its dump (SIGUSR1).
#include <doctest/doctest.h>

#include <chrono>
#include <ctime>

#include "bindings/keepalived/meaning.hpp"
#include "tests/bindings/keepalived/support.hpp"

using namespace opshost::keepalived;
using keepalived_test::codes;
using keepalived_test::Files;
using keepalived_test::refusal;

namespace {

/// Reads the lines as those of an instance.
VrrpInstance instance(const std::string& lines, const ConfOptions& options = {}, const std::string& above = "") {
  const auto conf = read_configuration(
      above + "vrrp_instance V {\n interface eth0\n virtual_router_id 1\n" + lines + "\n}\n", options);
  REQUIRE(conf.instances.size() == 1);
  return conf.instances.front();
}

std::string password(const std::string& written, const std::string& above = "") {
  const auto read = instance("authentication {\n auth_type PASS\n auth_pass " + written + "\n}", {}, above);
  return read.auth_key ? read.auth_key->reveal() : "none";
}

std::vector<std::string> command(const std::string& line) {
  const auto conf = read_configuration("vrrp_script s {\n script " + line + "\n}\n", {});
  return conf.scripts.front().command;
}

std::string addresses(const VrrpInstance& instance) {
  std::string text;
  for (const auto& address : instance.addresses) {
    text += (text.empty() ? "" : ", ") + address.address + (address.label ? " " + *address.label : "");
  }
  return text;
}

using Arguments = std::vector<std::string>;

}  // namespace

TEST_CASE("words, quotes and comments") {
  CHECK(password("ab#cd") == "ab");
  CHECK(password("a\\#b#c") == "a");
  CHECK(password("\"a b#c\" x") == "a b#c");
  CHECK(password("ab\"cd\"") == "ab");
  CHECK(password("'a b'") == "'a");
  CHECK(password("ab\\\\cd") == "ab\\\\cd");
  CHECK(password("ab\\ncd!x") == "ab\\ncd");
  CHECK(password("a\"b}c\"d") == "a");
  CHECK(password("a${_HASH}b") == "a");
  CHECK(password("//x") == "//x");
}

TEST_CASE("braces may stand on the next line, and within a line") {
  CHECK(addresses(instance("virtual_ipaddress { 192.0.2.1/24 }")) == "192.0.2.1/24");
  CHECK(addresses(instance("virtual_ipaddress{\n192.0.2.1\n}\nvirtual_ipaddress\n{\n192.0.2.2 label eth0:2 }")) ==
        "192.0.2.1, 192.0.2.2 eth0:2");
  const auto conf = read_configuration("vrrp_instance \"C d\" { interface eth0\n virtual_router_id 4 }", {});
  CHECK(conf.instances.front().name == "C d");
  CHECK(conf.instances.front().vrid == 4);
}

TEST_CASE("a backslash continues definitions, and is a part of the word elsewhere") {
  const auto other = instance("priority 20 \\\nadvert_int 9");
  CHECK(other.priority == 100);
  CHECK(other.advert_every == std::chrono::seconds(9));
  const auto defined = instance("$BLOCK", {}, "$BLOCK=\\\n  priority 66 \\\n  nopreempt\n");
  CHECK(defined.priority == 66);
  CHECK_FALSE(defined.preempt);
}

TEST_CASE("definitions are replaced where a blank follows, or with braces") {
  CHECK(instance("priority $N", {}, "$N=77\n").priority == 77);
  CHECK(instance("priority ${N}7", {}, "$N=7\n").priority == 77);
  CHECK(addresses(instance("virtual_ipaddress {\n 192.0.2.$N/24\n 192.0.2.${N}/24\n}", {}, "$N=7\n")) ==
        "192.0.2.7/24");
  CHECK(instance("priority $A", {}, "$A=$B\n$B=55\n").priority == 55);
  CHECK(codes(read_configuration("$A=$A\nglobal_defs {\n router_id $A\n}\n", {})) ==
        "needs_version endless_definition");
}

TEST_CASE("sequences and lists") {
  CHECK(addresses(instance("virtual_ipaddress {\n ~SEQ(V,1,2,5) 192.0.2.${V}/24 dev eth0\n}")) ==
        "192.0.2.1/24, 192.0.2.3/24, 192.0.2.5/24");
  CHECK(addresses(instance("virtual_ipaddress {\n ~LST({P,Q},{10,1},{20,2}) 192.0.2.${P} label eth0:${Q}\n}")) ==
        "192.0.2.10 eth0:1, 192.0.2.20 eth0:2");
  CHECK(addresses(instance("virtual_ipaddress {\n ~SEQ(A, 2) ~SEQx(B, 0x1f, -15, 0x10) 2001:db8::${A}:${B}\n}")) ==
        "2001:db8::1:1f, 2001:db8::1:10, 2001:db8::2:1f, 2001:db8::2:10");
  CHECK(codes(read_configuration("~SEQ(A 2) x\n~SEQ(A, 1, -1, 5) x\n", {})) ==
        "needs_version invalid_sequence invalid_sequence");
}

TEST_CASE("a name in braces that is not defined ends the block") {
  const auto conf = read_configuration("vrrp_instance V {\n priority ${PRIO}\n}\n", {});
  CHECK(keepalived_test::problems(conf).find(
            "2 error undefined_name: no line above defines the ${NAME} here, so its } ends the block around it; add "
            "$NAME=TEXT above\n") != std::string::npos);
}

TEST_CASE("lines for one host") {
  const std::string lines = "@me priority 61\n@other priority 62\n@^me advert_int 3\n@^other advert_int 4";
  const auto mine = instance(lines, {.config_id = "me"});
  CHECK(mine.priority == 61);
  CHECK(mine.advert_every == std::chrono::seconds(4));
  CHECK(instance(lines, {.config_id = "other"}).priority == 62);
}

TEST_CASE("of two statements one counts") {
  const auto read = instance("state MASTER\nstate BACKUP\npriority 5\npriority 6\nnotify \"/a\"\nnotify \"/b\"");
  CHECK(read.initial == InitialState::primary);
  CHECK(read.priority == 6);
  CHECK(read.notify.size() == 1);
  CHECK(read.notify.front().command == Arguments{"/a"});
  CHECK(instance("state master").initial == InitialState::backup);
  CHECK(instance("state MASTER").priority == 255);
}

TEST_CASE("commands are read as a shell does") {
  CHECK(command("/bin/true a b") == Arguments{"/bin/true"});
  CHECK(command("\"/bin/true a 'b c' #d\"") == Arguments{"/bin/true", "a", "b c", "#d"});
  CHECK(command("'/bin/true a \"b c\"'") == Arguments{"/bin/true", "a", "b c"});
  CHECK(command("\"/bin/true a\"\" b\"") == Arguments{"/bin/true", "a", "b"});
  CHECK(command("\"/bin/true a{b}c \\x41\\102 d\\\\ne\"") == Arguments{"/bin/true", "a{b}c", "AB", "d\ne"});
}

TEST_CASE("includes are relative to the file they stand in") {
  ConfOptions options{.file = "/etc/keepalived/keepalived.conf",
                      .files = Files{{"conf.d/a.conf", "priority 7\ninclude ../more/{x,y}.conf\n"},
                                     {"/etc/keepalived/more/y.conf", "advert_int 3\n"},
                                     {"/etc/keepalived/more/z.conf", "advert_int 4\n"}}};
  const auto read = instance("include conf.d/*.conf", options);
  CHECK(read.priority == 7);
  CHECK(read.advert_every == std::chrono::seconds(3));
  options.files = Files{{"conf.d/a.conf", "include a.conf\n"}};
  CHECK(codes(read_configuration("include conf.d/a.conf\nincluder b.conf\n", options)) ==
        "needs_version include_missing include_loop");
  CHECK(codes(read_configuration("include conf.d/a.conf\n", {})) == "include_unread");
}

TEST_CASE("what keepalived cannot read is refused, with the line") {
  CHECK(refusal([] { read_configuration("a\n}\n", {.file = "k.conf"}); }) ==
        "keepalived.syntax: k.conf:2:1: there is a } without a {; delete it, or add the { of its block");
  CHECK(refusal([] {
          read_configuration("vrrp_instance V {\n  virtual_ipaddress {\n    192.0.2.1\n}\nglobal_defs {\n}\n", {});
        }) ==
        "keepalived.syntax: line 2, column 1: \"virtual_ipaddress\" has no }; add it before line 4, whose } belongs to "
        "the block around it");
  CHECK(refusal([] { read_configuration("vrrp_instance V {\n notify \"/bin/a b\n}\n", {}); }) ==
        "keepalived.syntax: line 2, column 1: a quote (\") is not closed; add the second one");
  CHECK(refusal([] {
          read_configuration(std::string("\xff\xfe"
                                         "a\0",
                                         4),
                             {});
        }) == "keepalived.syntax: line 1, column 1: the text is UTF-16; save it as UTF-8");
  CHECK(refusal([] { read_configuration(std::string(100, '{'), {}); }) ==
        "keepalived.syntax: line 1, column 1: the blocks are nested too deeply");
}

TEST_CASE("a file of a megabyte is read at once") {
  std::string text = "global_defs {\n router_id a\n}\n";
  for (int i = 0; text.size() < 1'000'000; ++i) {
    text += "vrrp_instance V" + std::to_string(i) + " {\n  interface eth" + std::to_string(i) +
            " # c\n  virtual_router_id 5\n  virtual_ipaddress {\n    192.0.2.1/24\n  }\n}\n";
  }
  const std::clock_t begin = std::clock();
  CHECK(codes(read_configuration(text, {})).empty());
  const std::string braces = [] {
    std::string line;
    for (int i = 0; i < 200'000; ++i) line += "a{}";
    return line;
  }();
  read_configuration(braces, {});
  // Processor time: it takes less than 1 s, and minutes if something grows with the square of the size.
  CHECK((std::clock() - begin) / CLOCKS_PER_SEC < 20);
}
