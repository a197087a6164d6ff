// Each problem with its full text.
#include <doctest/doctest.h>

#include "bindings/keepalived/meaning.hpp"
#include "tests/bindings/keepalived/support.hpp"

using namespace opshost::keepalived;
using keepalived_test::problems;

namespace {

/// The problems of an instance with these lines; the first of them is line 10 of the file.
std::string problems_of(const std::string& lines, const std::string& below = "") {
  return problems(
      read_configuration("global_defs {\n router_id a\n}\nvrrp_instance V {\n interface eth0\n virtual_router_id "
                         "1\n virtual_ipaddress {\n  192.0.2.1\n }\n" +
                             lines + "\n}\n" + below,
                         {}));
}

std::string problems_of_text(const std::string& text) { return problems(read_configuration(text, {})); }

}  // namespace

TEST_CASE("lines that keepalived reads otherwise than people do") {
  CHECK(problems_of(" priority 100 advert_int 5") ==
        "10 warning second_statement: \"advert_int\" is not read, because it follows \"priority\"; give it a "
        "line of its "
        "own\n");
  CHECK(problems_of(" authentication {\n  auth_type PASS\n  auth_pass ab#cd\n }") ==
        "12 warning comment_in_word: the password ends before its # or !, where a comment begins; keepalived before "
        "1.2.20 "
        "takes all of it; put it in quotes (\")\n");
  CHECK(problems_of(" authentication {\n  auth_type PASS\n  auth_pass ab\\#cd\n }") ==
        "12 warning escaped_sign: a comment begins at \\# or \\!; only keepalived 2.0.9 to 2.1.5 read the character "
        "literally; put the word in quotes (\")\n");
  CHECK(problems_of(" nopreempt # why \\") ==
        "10 warning comment_continued: the comment ends in a backslash, which keepalived before 2.4.0 adds to the last "
        "word "
        "before the comment; delete the backslash\n");
  CHECK(problems_of(" debug 1 \\") ==
        "10 warning continued_line: the line ends in a backslash, which becomes a part of its last word; only "
        "definitions "
        "($NAME=TEXT) continue on the next line; delete the backslash\n");
  CHECK(problems_of(" priority $PRIO") ==
        "10 warning undefined_name: the line has a $NAME that no line above defines, so it stays as it is; add "
        "$NAME=TEXT "
        "above\n"
        "10 warning wrong_value: \"priority\" is \"$PRIO\", which is not a number from 1 to 255; keepalived uses 100; "
        "write "
        "a number in that range\n");
  CHECK(problems_of(" frob {\n  x 1\n }") ==
        "10 error unknown_block: keepalived does not know \"frob\" in vrrp_instance, and its } ends the block around "
        "it: the "
        "rest of that block is lost; delete it with its {}\n");
  CHECK(problems_of(" priority\xc2\xa0"
                    "100") ==
        "10 error false_blank: a no-break space (U+00A0) stands here; type an ordinary space instead\n"
        "10 warning unknown_keyword: keepalived does not know \"priority\xc2\xa0"
        "100\" in vrrp_instance, and skips it; "
        "check its spelling, or delete it\n");
  CHECK(problems_of_text("\xef\xbb\xbf# x\n" + std::string(1100, '#') + "\n") ==
        "1 error byte_order_mark: the file begins with a byte-order mark, so keepalived does not know its first "
        "keyword; save "
        "it as UTF-8 without the mark\n"
        "2 error line_too_long: the line is longer than 1022 bytes; keepalived reads the rest as a line of its own; "
        "make it shorter\n");
}

TEST_CASE("values that keepalived ignores") {
  CHECK(
      problems_of(" state master\n priority 300\n advert_int 0.5\n priority") ==
      "10 warning wrong_value: \"state\" is \"master\", which keepalived treats as BACKUP; write MASTER or BACKUP, in "
      "capitals\n"
      "11 warning wrong_value: \"priority\" is \"300\", which is not a number from 1 to 255; keepalived uses 100; "
      "write a number in that range\n"
      "12 warning advert_rounded: VRRP 2 has whole seconds only, so \"advert_int\" counts as 1; write that, or "
      "`version 3` "
      "on all hosts\n"
      "13 error missing_value: \"priority\" has no value, and keepalived exits there; add the value\n"
      "13 warning duplicate: \"priority\" appears in line 11 too, and the last one counts; delete one of them\n");
  CHECK(problems_of(" version 3\n authentication {\n  auth_type PASS\n  auth_pass a\n }") ==
        "11 warning auth_ignored: VRRP 3 has no authentication, so the block is ignored; delete it\n");
  CHECK(problems_of(" unicast_src_ip 192.0.2.9") ==
        "10 warning unicast_without_peers: there is no \"unicast_peer\", so adverts still use multicast; add "
        "the "
        "other hosts\n");
  CHECK(problems_of(" virtual_ipaddress_excluded {\n  192.0.2.2 192.0.2.3\n  192.0.2.300\n  192.0.2.4 dev\n }") ==
        "11 warning ignored_words: \"192.0.2.3\" is ignored; write each address on a line of its own\n"
        "12 error wrong_address: \"192.0.2.300\" is not an IP address, so keepalived skips it; write an IPv4 or IPv6 "
        "address\n"
        "13 error missing_value: \"dev\" has no value, so keepalived skips the address; add the value\n");
  CHECK(problems_of_text("global_defs {\n router_id a\n vrrp_strict\n enable_script_security 0\n}\n") ==
        "3 warning strict_blocks: \"vrrp_strict\" drops packets to the virtual addresses, and refuses unicast and "
        "passwords; "
        "delete it\n"
        "4 warning switched_on: \"enable_script_security 0\" enables it, because the value is ignored; delete the "
        "line\n");
}

TEST_CASE("scripts that do not do what they should") {
  const std::string scripts =
      "vrrp_script a b {\n script /bin/check 3306\n weight -20\n}\nvrrp_script a c {\n script /x\n}\n";
  CHECK(
      problems_of_text(scripts) ==
      "1 warning wrong_name: the name of the script is only \"a\"; write it without blanks, or in quotes (\")\n"
      "2 warning ignored_arguments: keepalived runs the program without its arguments; put the whole command in quotes "
      "(\")\n"
      "5 warning wrong_name: the name of the script is only \"a\"; write it without blanks, or in quotes (\")\n"
      "5 error duplicate_name: line 1 has a vrrp_script \"a\" too, and only the first one counts; give them different "
      "names\n");
  CHECK(problems_of(" track_script {\n  late\n  none\n  late x\n }", "vrrp_script late {\n script \"/x\"\n}\n") ==
        "11 error not_tracked: keepalived ignores the entry, because vrrp_script \"late\" is defined after it, in line "
        "16; move it above the instance\n"
        "12 error not_tracked: there is no vrrp_script \"none\", so keepalived ignores the entry; add it, above the "
        "instance\n"
        "13 error ignored_entry: keepalived ignores \"late\", because \"x\" follows; write `late weight NUMBER`, from "
        "-253 to "
        "253, or the name alone\n"
        "13 error not_tracked: keepalived ignores the entry, because vrrp_script \"late\" is defined after it, in line "
        "16; move it above the instance\n");
}

TEST_CASE("nopreempt") {
  const std::string text =
      "global_defs {\n router_id a\n}\nvrrp_script s {\n script \"/x\"\n weight -30\n}\nvrrp_instance V {\n interface "
      "eth0\n "
      "virtual_router_id 1\n state BACKUP\n nopreempt\n virtual_ipaddress {\n  192.0.2.1\n }\n track_script {\n  s\n "
      "}\n}\n";
  CHECK(problems_of_text(text) ==
        "12 warning never_takes_over: with \"nopreempt\" this host never takes over from a running host, even if "
        "script weights lower that host's priority; delete \"nopreempt\", or the weights\n");
  CHECK(problems_of(" state MASTER\n nopreempt") ==
        "11 warning nopreempt_ignored: \"nopreempt\" does nothing with `state MASTER` or priority 255; write `state "
        "BACKUP`\n");
}

TEST_CASE("what ends keepalived, and what is between blocks") {
  CHECK(problems_of_text(
            "vrrp_instance V {\n}\nvrrp_instance W x {\n}\nvrrp_sync_group G {\n group {\n  V\n  X\n }\n}\n") ==
        "- warning no_router_id: there is no \"router_id\", so keepalived looks up the name of the host, and sends no "
        "adverts "
        "while name servers do not respond; add it to global_defs\n"
        "1 error missing_vrid: \"V\" has no \"virtual_router_id\", and keepalived exits; add one from 1 to 255\n"
        "1 error missing_interface: \"V\" has no \"interface\", and keepalived exits; add it\n"
        "1 note no_address: \"V\" has no virtual address\n"
        "3 error wrong_name: keepalived skips the block, because \"vrrp_instance\" needs a name of one word; write it "
        "without "
        "blanks, or in quotes (\")\n"
        "5 warning unknown_instance: there is no vrrp_instance \"X\"; check the spelling\n");
  CHECK(
      problems_of(
          "", "vrrp_instance W {\n interface eth0\n virtual_router_id 1\n virtual_ipaddress {\n  192.0.2.2\n }\n}\n") ==
      "12 error duplicate_vrid: \"W\" and \"V\" have the same \"virtual_router_id\", 1, and keepalived exits; give "
      "each its own id\n");
}
