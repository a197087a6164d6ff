# shellcheck shell=bash
# guide_example TEXT: prints the Lua example of docs/guides/customising.md that contains the text.
guide_example() {
  awk -v text="$1" '/^```$/ && index(block, text) { printf "%s", block; found = 1; exit }
    /^```/ { block = ""; within = /lua/; next }
    within { block = block $0 "\n" }
    END { exit !found }' "$OPSHOST_SOURCE/docs/guides/customising.md"
}
