-- Assignments of a shell text changed in place: bash and dash then have the new value, and all else stays as it is.
local data = require "data"
local machine = require "local"
local t = require "testing"
local test = t.test

-- Applies {name, value} pairs, or {name} to delete, and compares the text.
local function becomes(before, steps, after)
  local script = data.edit_assignments(before)
  for _, step in ipairs(steps) do
    if step[2] == nil then script:delete(step[1]) else script:set(step[1], step[2]) end
  end
  t.equal(script:text(), after)
end

-- The values that a shell has in these variables after it ran the text.
local function values_in(shell, text, names)
  local file = machine.temp() .. "/script"
  machine.write_file(file, text)
  local show = [[. "$0" >/dev/null 2>&1; for name; do eval "printf '%s\\0' \"\${$name-unset}\""; done]]
  local output, values = machine.read({ shell, "-c", show, file, unpack(names) }).stdout, {}
  for value in output:gmatch("([^%z]*)%z") do values[#values + 1] = value end
  return values
end

-- Sets a variable, and compares what the shells have then.
local function sets(text, name, value)
  local script = data.edit_assignments(text)
  script:set(name, value)
  for _, shell in ipairs { "bash", "dash" } do t.equal(values_in(shell, script:text(), { name }), { value }) end
  t.equal(script:get(name), value)
end

local DEFAULTS = [[
# Settings of the server
PORT=80 # default
export NAME="the web"
HOST='a'\''b'
EMPTY=
#DEBUG=yes
# export USER="web"   # who runs it
# LIMIT=5 means five at a time
JAVA_OPTS="$JAVA_OPTS -Xmx1g"
HOME_BIN=~/bin
TODAY=`date`
A=1 B=2
]]

test("values are read without quotes, and those that the shell computes as they stand", function()
  local script = data.edit_assignments(DEFAULTS)
  t.equal(script:list(), {
    { name = "PORT", value = "80", exported = false, line = 2 },
    { name = "NAME", value = "the web", exported = true, line = 3 },
    { name = "HOST", value = "a'b", exported = false, line = 4 },
    { name = "EMPTY", value = "", exported = false, line = 5 },
    { name = "JAVA_OPTS", value = { expression = '"$JAVA_OPTS -Xmx1g"' }, exported = false, line = 9 },
    { name = "HOME_BIN", value = { expression = "~/bin" }, exported = false, line = 10 },
    { name = "TODAY", value = { expression = "`date`" }, exported = false, line = 11 },
    { name = "A", value = "1", exported = false, line = 12 },
    { name = "B", value = "2", exported = false, line = 12 },
  })
  t.equal({ script:get "NAME", script:get "B" }, { "the web", "2" })
  t.equal(script:get "JAVA_OPTS", { expression = '"$JAVA_OPTS -Xmx1g"' })
  t.equal(script:get "DEBUG", nil)
end)

test("assignments in comments are listed apart", function()
  t.equal(data.edit_assignments(DEFAULTS):list { commented = true }, {
    { name = "DEBUG", value = "yes", exported = false, line = 6 },
    { name = "USER", value = "web", exported = true, line = 7 },
  })
end)

test("words are read as the shells read them", function()
  local words = { "a", "''", '""', "a'b c'\"d e\"f\\ g", [["a\\b\"c\$d\`e\f"]], [['\'\''\n']], "a\\\nb", '"a\\\nb"',
    "'a\nb'", "$", '"$"', "5$", "a=b", "*", "a:b", "a#b", "x~", "'~'", "{a,b}", "\\~", '"~"' }
  local lines, names, expected = {}, {}, {}
  for i, word in ipairs(words) do
    names[i] = "V" .. i
    lines[i] = names[i] .. "=" .. word
  end
  local text = table.concat(lines, "\n") .. "\n"
  local script = data.edit_assignments(text)
  for i, name in ipairs(names) do expected[i] = script:get(name) end
  t.equal(values_in("bash", text, names), expected)
  t.equal(values_in("dash", text, names), expected)
end)

test("values are replaced with their quotes and comments kept", function()
  becomes(DEFAULTS,
    { { "PORT", "8080" }, { "NAME", "new" }, { "HOST", "b" }, { "EMPTY", "a b" }, { "A", "$x" }, { "B", "it's" } },
    (DEFAULTS:gsub("80", "8080"):gsub("the web", "new"):gsub("'a'\\''b'", "'b'"):gsub("EMPTY=", '%0"a b"')
      :gsub("A=1 B=2", "A='$x' B=\"it's\"")))
  becomes("A=\\a\n", { { "A", "a" } }, "A=\\a\n")
  becomes("A='1\n2'\nB=3\n", { { "A", "x" } }, "A='x'\nB=3\n")
end)

test("an expression is written as it stands", function()
  local old, new = data.edit_assignments(DEFAULTS), data.edit_assignments("JAVA_OPTS=-Xmx512m\n")
  new:set("JAVA_OPTS", old:get "JAVA_OPTS")
  t.equal(new:text(), 'JAVA_OPTS="$JAVA_OPTS -Xmx1g"\n')
  for expression, shown in pairs {
    ["$A $B"] = "$A $B", ["a; b"] = "a; b", ['"'] = '\\"', ["a\\"] = "a\\\\", ["a #b"] = "a #b",
  } do
    t.raises("data.unwritable",
      ('the expression "%s" is not a single shell word; put it in double quotes'):format(shown),
      function() new:set("JAVA_OPTS", { expression = expression }) end)
  end
end)

test("every value reaches bash and dash", function()
  local values = { "", " ", "a b", "'", '"', "''", "\\", "\\\\", "a\\", "$HOME", "${x}", "`id`", "$(id)", "!x", "a\nb",
    "\n", "*", "~", "#", "a #b", ";", "&", "a=b", "\u{e4}\u{4e2d}", "\t", "-n", "a'b\"c$d`e\\f", "\r", "{a,b}",
    "V=1\nV=2", "\255\129\136" }
  for _, value in ipairs(values) do
    for _, old in ipairs { "V=1\n", "V='1'\n", 'V="1"\n', "export V=1\n", "" } do sets(old, "V", value) end
  end
end)

test("values with quotes are written as systemd reads them, too", function()
  for old, quote in pairs { ["V=1\n"] = "", ["V='1'\n"] = "'" } do
    becomes(old, { { "V", "a'b\"c$d`e\\f!" } }, 'V="a\'b\\"c\\$d\\`e\\\\f!"\n')
    becomes(old, { { "V", "it's" } }, 'V="it\'s"\n')
    becomes(old, { { "V", "a b" } }, quote == "" and 'V="a b"\n' or "V='a b'\n")
  end
end)

test("a new variable comes in front of its first use", function()
  becomes("A=1\n#O=$H\nB=$HH\nO=\"-x ${H}\"\nC=1\n", { { "H", "2" } },
    "A=1\n#O=$H\nB=$HH\nH=2\nO=\"-x ${H}\"\nC=1\n")
  becomes("A=1\nO=$H\ncd /opt\n", { { "H", "2" } }, "A=1\nH=2\nO=$H\ncd /opt\n")
  becomes("T='a\nb'; O=${H:-1}\nC=1\n", { { "H", "2" } }, "H=2\nT='a\nb'; O=${H:-1}\nC=1\n")
  becomes("A=1\nrun()\n{\n  echo $H\n}\nB=1\nrun\n", { { "H", "2" } },
    "A=1\nH=2\nrun()\n{\n  echo $H\n}\nB=1\nrun\n")
  becomes("A=1\ntest -f x &&\n  O=$H\n", { { "H", "2" } }, "A=1\nH=2\ntest -f x &&\n  O=$H\n")
  sets("O=$V\nV2=1\n", "V", "a b")
end)

test("new variables come to the end, or in front of the first command", function()
  becomes("A=1\n# end\n", { { "B", "2" } }, "A=1\n# end\nB=2\n")
  becomes("A=1", { { "B", "2" } }, "A=1\nB=2")
  becomes("A=1", { { "A", "\r" } }, 'A="\r"\n')
  becomes("#!/bin/sh\n# start\n\nA=1 # a\n\ncd /opt\nC=1\nexec ./run\n", { { "B", "2" } },
    "#!/bin/sh\n# start\n\nA=1 # a\nB=2\n\ncd /opt\nC=1\nexec ./run\n")
  becomes("#!/bin/sh\nstart()\n{\n  A=1\n}\nstart\n", { { "B", "2" } }, "#!/bin/sh\nB=2\nstart()\n{\n  A=1\n}\nstart\n")
end)

test("assignments go with their lines", function()
  becomes(DEFAULTS, { { "PORT" }, { "NAME" }, { "TODAY" }, { "DEBUG" } },
    (DEFAULTS:gsub("PORT[^\n]*\n", ""):gsub("export NAME[^\n]*\n", ""):gsub("TODAY[^\n]*\n", "")))
  local script = data.edit_assignments(DEFAULTS, { file = "web" })
  t.raises("data.edit", "web:12:1: A shares its line with other commands; delete it by hand", function()
    script:delete "A"
  end)
  t.equal(script:text(), DEFAULTS)
end)

local START = [==[
#!/bin/bash
PORT=80
A=1
if [ -z "$X" ]; then C1=1; fi
test -f x && C2=1
test -f x ||
  C3=1
case $1 in (a|b) C4=1;; *) C5=1; esac
while read -r C6; do C7=1; done < /dev/null
for C8 in a b; do :; done
( C9=1 )
{ C10=1; }
C11=1 | cat
C12=1 &
function first { F1=1; }
second() {
  local PORT=1
  F2=1
}
cat <<EOF
H1=1
EOF
cat <<-'END' >/dev/null
	H2=1
	END
TEXT="
T1=1
"
declare D1=1
read D2 </dev/null
: ${E1:=1} "${E2=1}"
ARRAY=(a # )
  b)
B+=2
LANG=C sort </dev/null
N1=1 export N2
[[ $A == (a|b) && $B =~ ^[[:digit:]]+$ ]] && N3=1
echo $(case x in x) N4=1;; esac) $((1 << 2)) ${A#'}'} # it's
N5=$(( (1 + 2) * 3 ))
exit 0
N6=')'
]==]

test("what is not at the top level is refused by its name", function()
  local script = data.edit_assignments(START, { file = "start" })
  local other = ", and only %s=value at the top level can be read and changed; change it by hand"
  for name, where in pairs {
    C1 = '4:22: C1 is set inside of "if"',
    C2 = "5:14: C2 is set after && or ||",
    C3 = "7:3: C3 is set after && or ||",
    C4 = '8:18: C4 is set inside of "case"',
    C5 = '8:28: C5 is set inside of "case"',
    C6 = '9:15: C6 is set inside of "while"',
    C7 = '9:22: C7 is set inside of "while"',
    C8 = '10:5: C8 is set inside of "for"',
    C9 = '11:3: C9 is set inside of "("',
    C10 = '12:3: C10 is set inside of "{"',
    C11 = "13:1: C11 is set in a pipeline",
    C12 = "14:1: C12 is set in the background",
    F1 = '15:18: F1 is set in the function "first"',
    F2 = '18:3: F2 is set in the function "second"',
    H1 = "21:1: H1 is a line of a here-document",
    H2 = "24:2: H2 is a line of a here-document",
    T1 = "27:1: T1 is a line of a multi-line string",
    D1 = '29:9: D1 is set by the command "declare"',
    D2 = '30:6: D2 is set by the command "read"',
    E1 = "31:5: E1 is set by an expansion with =",
    E2 = "31:15: E2 is set by an expansion with =",
    ARRAY = "32:1: ARRAY is an array",
    B = "34:1: B is appended to with +=",
    N1 = '36:1: N1 is set in front of the command "export"',
    N3 = "37:46: N3 is set after && or ||",
  } do
    local problem = "start:" .. where .. other:format(name)
    t.raises("data.not_top_level", problem, function() script:get(name) end)
    t.raises("data.not_top_level", problem, function() script:set(name, "2") end)
    t.raises("data.not_top_level", problem, function() script:delete(name) end)
  end
  t.equal({ script:get "PORT", script:get "TEXT", script:get("N5").expression },
    { "80", "\nT1=1\n", "$(( (1 + 2) * 3 ))" })
  t.equal({ script:get "LANG", script:get "N2", script:get "N4", script:get "N6" }, {})
  t.equal(script:text(), START)
  becomes(START, { { "PORT", "81" }, { "TEXT", "x" }, { "NEW", "1" } },
    (START:gsub("PORT=80\nA=1\n", "PORT=81\nA=1\nNEW=1\n"):gsub("\nT1=1\n", "x")))
end)

test("a variable that something else may change later is refused", function()
  local function refused(text, problem)
    t.raises("data.not_top_level",
      problem .. ", and only A=value at the top level can be read and changed; change it by hand",
      function() data.edit_assignments(text):set("A", "") end)
  end
  refused("A=1\ntest -f x && A=2\n", "line 2, column 14: A is set after && or ||")
  refused("f() { A=2; }\nA=1\nf\n", 'line 1, column 7: A is set in the function "f"')
  refused("A=1\n: ${A:=2}\n", "line 2, column 5: A is set by an expansion with =")
  for line, where in pairs {
    ["printf -v A 2"] = '11: A is set by the command "printf"',
    ["printf -vA 2"] = '10: A is set by the command "printf"',
    ["command export A=2"] = '16: A is set by the command "export"',
    ['export "A=2"'] = '9: A is set by the command "export"',
    ["declare 'A=2'"] = '10: A is set by the command "declare"',
    ["builtin read A"] = '14: A is set by the command "read"',
    ["let A++"] = '5: A is set by the command "let"',
    ['let "B = 2, A *= 2 + 1"'] = '13: A is set by the command "let"',
    ["((B > 1, A = 2))"] = "10: A is set in arithmetic",
    [": $((A+=2))"] = "6: A is set in arithmetic",
    ['echo "$((++A))"'] = "12: A is set in arithmetic",
    ["for ((A=0; A<2; A++)); do :; done"] = '7: A is set inside of "for"',
    ["eval 'B=1; A=2'"] = '12: A is set by the command "eval"',
    ['eval "export A=2"'] = '14: A is set by the command "eval"',
  } do
    refused("A=1\n" .. line .. "\n", "line 2, column " .. where)
    t.truthy(values_in("bash", "A=1\n" .. line .. " <<<2\n", { "A" })[1] ~= "1", line)
  end
  for _, line in ipairs { "printf A", "command -v A", "((A == 1, 2 <= A, A != 3))", ": $((A + 1)) $((A <= 2))",
    "let 'B = A + 1'", "eval 'run --A=2 $A'", "printf %s -v A" } do
    becomes("A=1\n" .. line .. "\n", { { "A", "3" } }, "A=3\n" .. line .. "\n")
  end
  becomes("A=1\n: ${A:=2}\n", { { "A", "3" } }, "A=3\n: ${A:=2}\n")
  becomes("test -f x && A=2\nA=1\n", { { "A", "3" } }, "test -f x && A=2\nA=3\n")
end)

test("a variable that is assigned twice is read from its last line, and not changed", function()
  local script = data.edit_assignments("A=1\nB=2\nexport A=3\n", { file = "x" })
  t.equal(script:get "A", "3")
  local problem = "x:3:8: A is already set above (line 1); delete one of the two lines"
  t.raises("data.duplicate_key", problem, function() script:set("A", "4") end)
  t.raises("data.duplicate_key", problem, function() script:delete "A" end)
end)

test("a variable that a later line extends is not changed, and neither line is called needless", function()
  t.raises("data.duplicate_key", "line 2, column 1: A is already set above (line 1), and $A uses that value, so both "
    .. "lines count; change the right one by hand", function() becomes('A=1\nA="$A 2"\n', { { "A", "3" } }) end)
end)

test("a value with blanks and without quotes is refused, because systemd reads all of it", function()
  local script = data.edit_assignments("B=1\nA=-Xms1g -Xmx2g\n", { file = "web" })
  t.raises("data.not_top_level", 'web:2:1: A has unquoted spaces: a shell runs "-Xmx2g" as a command, and '
    .. "systemd reads it as a part of the value; put the value in quotes, or start a script with a #! line",
    function() script:set("A", "1") end)
  for _, text in ipairs { "A=my server\n", "A= x\n", "A=1\nA=a b=2 c\n", "#!/bin/sh\nA=-a -b\n", "A=db;name=x\n" } do
    t.raises("data.not_top_level", nil, function() data.edit_assignments(text):get "A" end)
    t.raises("data.not_top_level", nil, function() data.edit_assignments(text):delete "A" end)
  end
  t.equal(#data.edit_assignments("A=1;B=2\n"):list(), 2)
  becomes("A=1;export A\n", { { "A", "2" } }, "A=2;export A\n")
  becomes("B=1\nA=-a -b\n", { { "B", "2" } }, "B=2\nA=-a -b\n")
end)

test("a new variable is exported if all others are, or on request", function()
  becomes("export A=1\n", { { "B", "2" } }, "export A=1\nexport B=2\n")
  becomes("# export A=1\n", { { "A", "2" } }, "# export A=1\nexport A=2\n")
  becomes("export A=1\nC=1\n", { { "B", "2" } }, "export A=1\nC=1\nB=2\n")
  local script = data.edit_assignments("  A=1 # a\nexport B=1\nC=1 D=1\n")
  script:set("A", "1", { exported = true })
  script:set("B", "2", { exported = false })
  script:set("E", "3", { exported = true })
  t.equal(script:text(), "  export A=1 # a\nB=2\nC=1 D=1\nexport E=3\n")
  t.raises("data.edit", "line 3, column 5: D shares its line with other commands; change its export by hand",
    function() script:set("D", "1", { exported = true }) end)
end)

test("wrong names and values are refused", function()
  local script = data.edit_assignments "A=1\\"
  for _, name in ipairs { "", "a b", "1a", "a-b" } do
    t.raises("usage.argument",
      ('argument 1 "name": "%s": a variable name consists of letters, digits and _, and must not begin '
      .. "with a digit"):format(name), function() script:get(name) end)
  end
  t.raises("data.unwritable", 'the text "a\\x00" has a NUL byte, which a shell variable cannot hold',
    function() script:set("A", "a\0") end)
  t.raises("data.edit", "line 1, column 5: the change would alter other commands of the script too; change it by hand",
    function() script:set("B", "1") end)
  t.equal(script:text(), "A=1\\")
end)

test("a text that no shell reads is refused with its line", function()
  for text, problem in pairs {
    ["A=1\r\nB=2\r\n"] = "1:4: the line ends with a carriage return (CRLF), which the shell reads as "
      .. "part of the line; save the text with Unix line endings (LF)",
    ["# settings\rA=1\r"] = "1:1: the lines end with carriage returns alone, as on old Macs, so the shell reads only "
      .. "one line; save the text with Unix line endings (LF)",
    ["\u{feff}A=1\n"] = "1:1: the text begins with a byte order mark, which the shell reads as part of the first "
      .. "word; save it without one",
    ["\255\254A\0=\0"] = "1:1: the text is UTF-16; save it as UTF-8",
    ["A=1\nB=\0"] = "2:3: <*>NUL byte<*>",
    ["A=1\nB='x\n"] = "2:3: this quote is not closed; add the closing character",
    ["A=1\nB=\"x\n"] = "2:3: this quote is not closed; add the closing character",
    ["A=$'x"] = "1:3: this quote is not closed; add the closing character",
    ["A=`x"] = "1:3: this backquote is not closed; add the closing character",
    ["A=${x"] = "1:3: this bracket is not closed; add the closing character",
    ["A=$((x"] = "1:4: this bracket is not closed; add the closing character",
    ["A=$(x"] = '1:4: this "(" is not closed; add the closing parenthesis',
    ["if x; then\nA=1\n"] = '1:1: "if" has no "fi"; add it',
    ["A=1\nfi\n"] = '2:1: "fi" has no matching opening token; add one, or delete it',
    ["{ A=1; )\n"] = '1:8: ")" has no matching opening token; add one, or delete it',
    ["a;;\n"] = '1:2: ";;" appears outside of "case"; delete it',
    ["case x in a; esac\n"] = '1:11: this pattern of "case" has no ")"; add it',
    ["[[ a\n"] = '1:1: "[[" has no "]]"; add it',
    ["echo a (b)\n"] = '1:8: "(" is not expected here; quote or delete it',
  } do
    t.raises("data.syntax", "x:" .. problem, function() data.edit_assignments(text, { file = "x" }) end)
  end
  t.raises("data.limit", "line 1, column 123: nested deeper than 60 levels",
    function() data.edit_assignments("A=" .. ("$("):rep(100)) end)
end)

test("only the wanted value of a random script changes, in bash and dash", function()
  math.randomseed(13)
  local function pick(list) return list[math.random(#list)] end
  local function random_value()
    local letters = {}
    for i = 1, math.random(0, 6) do
      letters[i] = pick { " ", "'", '"', "\\", "$", "`", "!", "\n", "#", "a", "=", "~", "*", ";", "(", "\u{e4}" }
    end
    return table.concat(letters)
  end
  for _ = 1, 60 do
    local count, lines, names = math.random(1, 5), {}, {}
    for i = 1, count do
      lines[#lines + 1] = pick { "", "# A" .. i .. "=x", "f" .. i .. "() { X=$(echo ')'); }", "cat <<E\nA1=h\nE",
        ": 'A1=q\nA1=q'", "if :; then Y=1; fi", "case a in a) Y=2;; esac", "Z=1 :" }
      names[i] = "A" .. i
      lines[#lines + 1] = pick { "", "  ", "export " } .. names[i] .. "="
        .. pick { "v", "", "'v w'", '"v\n$PWD"', "v\\ w", "$((1+1))" } .. pick { "", " # A1=c", ";" }
    end
    local text = table.concat(lines, "\n") .. pick { "", "\n" }
    local place, value = math.random(count), random_value()
    local script = data.edit_assignments(text)
    script:set(names[place], value)
    for _, shell in ipairs { "bash", "dash" } do
      local expected = values_in(shell, text, names)
      expected[place] = value
      t.equal(values_in(shell, script:text(), names), expected)
    end
    local first = table.concat({ unpack(lines, 1, 2 * place - 1) }, "\n")
    local last = table.concat({ unpack(lines, 2 * place + 1) }, "\n")
    t.equal(script:text():sub(1, #first), first)
    t.truthy(script:text():find(last, 1, true), "what is behind the value")
  end
end)

test("many changes of a long text", function()
  local lines = {}
  for i = 1, 2000 do lines[i] = "K" .. i .. "=v # it's" end
  local script = data.edit_assignments(table.concat(lines, "\n") .. "\n")
  for i = 1, 2000, 100 do script:set("K" .. i, "w") end
  for i, one in ipairs(script:list()) do t.equal(one.value, i % 100 == 1 and "w" or "v") end
end)

t.test("a .env file lists its assignments", function()
  t.equal(data.edit_dotenv('# shop\r\nexport A = 1 # one\r\nB="x\r\ny"\r\nBARE\r\nA=$B\r\n'):list(), {
    { name = "A", value = "1", exported = true, line = 2 },
    { name = "B", value = "x\ny", exported = false, line = 3 },
    { name = "A", value = { expression = "$B" }, exported = false, line = 6 },
  })
end)
