#!/usr/bin/env bash
# What the manual of the last release showed is there in this opshost, and takes and gives what it did:
# new names pass, one that is missing or has become another kind of thing fails.
# opshost: not portable
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"

# lost OLD NEW: what of OLD is not so any more in NEW. An argument, option or flag may take more than it did. What is
# answered may be one more of a list of choices, but not nil where it never was.
lost() {
  awk -F '\t' '
    # The alternatives of a type; "?" is one of them, and what stands in <> or quotes is not parted.
    function alternatives(type, into, i, c, depth, quoted, word, count) {
      split("", into)
      if (sub(/\?$/, "", type)) into["?"]
      if (type ~ /^\([^()]*\)$/) type = substr(type, 2, length(type) - 2)
      for (i = 1; i <= length(type) + 1; i++) {
        c = substr(type, i, 1)
        if (c == "\"") quoted = !quoted
        if (c == "<" || c == "(") depth++
        if (c == ">" || c == ")") depth--
        if (i > length(type) || (c == "|" || c == ",") && !depth && !quoted) {
          sub(/^ /, "", word)
          into[word]
          word = ""
        } else word = word c
      }
    }
    # Whether an argument has become a record with all options of its earlier one, which still exists.
    function has_grown(module, old, new, start, name, other, count) {
      if (sub(/\?$/, "", old) > sub(/\?$/, "", new)) return 0
      start = "option " module " " old "."
      for (name in now) {
        if (index(name, start) != 1) continue
        other = "option " module " " new "." substr(name, length(start) + 1)
        if (!(other in now) || !fits("option", now[name], now[other])) return 0
        count++
      }
      return count > 0
    }
    function fits(kind, old, new, was, is, one) {
      if (old == new || kind == "function" && old == "") return 1
      if (old ~ /^\(?table<.*>\)?\?$/ && new ~ /^\(?table<.*>\)?\?$/) {
        gsub(/^\(|\)?\?$/, "", old)
        gsub(/^\(|\)?\?$/, "", new)
      }
      if (old ~ /^table<string, .*>$/ && new ~ /^table<string, .*>$/)
        return fits(kind, substr(old, 15, length(old) - 15), substr(new, 15, length(new) - 15))
      alternatives(old, was)
      alternatives(new, is)
      if (kind ~ /^(argument|option)$/ && "any" in is) return 1
      if (kind ~ /^(function|field|detail)$/ && "?" in is && !("?" in was)) return 0
      for (one in was) {
        if (!(one in is) && !(one == "?" && kind ~ /^(function|field|detail)$/)) return 0
      }
      return 1
    }
    /^#/ { next }
    NR == FNR { now[$1] = $2; next }
    !($1 in now) { print $1 " is gone"; next }
    {
      split($1, words, " ")
      if (fits(words[1], $2, now[$1]) || words[1] == "argument" && has_grown(words[2], $2, now[$1])) next
      print $1 " was " $2 " and is " now[$1]
    }' "$2" "$1"
}

released=$OPSHOST_SOURCE/tests/project/api_names.txt
"$OPSHOST_SOURCE/tests/support/api_names" "$OPSHOST" >now.txt
"$OPSHOST_SOURCE/tests/support/api_names_of_libraries" "$OPSHOST" >>now.txt
lost "$released" now.txt >lost.txt
same "the released names" "" "$(cat lost.txt)"

# The comparison itself: each kind of loss is seen, and what only grew passes.
tab=$'\t'
cat >old.txt <<END
# a comment
argument docker.connect 1 endpoint${tab}string?
argument docker.connect 2 options${tab}string
choice local TempType${tab}"directory", "file"
error docker.gone${tab}
field local FileInfo.size${tab}integer
field local FileInfo.name${tab}string
flag run --inventory${tab}
flag run --inventory${tab}FILE
function local.exists${tab}FileInfo?
END
cat >new.txt <<END
argument docker.connect 1 endpoint${tab}string
argument docker.connect 2 options${tab}string|integer
choice local TempType${tab}"directory", "file", "fifo"
field local FileInfo.size${tab}integer?
field local FileInfo.name${tab}table<string, string>
flag run --inventory${tab}
flag run --new${tab}
function local.exists${tab}FileInfo
END
same "a loss" "argument docker.connect 1 endpoint was string? and is string
error docker.gone is gone
field local FileInfo.size was integer and is integer?
field local FileInfo.name was string and is table<string, string>
flag run --inventory was FILE and is " "$(lost old.txt new.txt)"

finish
