-- HTML and Markdown for the report of an incident. In both, no text of a server or a person can become markup.
local native = ...

local text = native.internal("front/text")

---@class incident.Format
---@field heading fun(level: integer, value: string)
---@field paragraph fun(value: string)
---@field quote fun(value: string)
---@field block fun(lines: string)
---@field list fun(items: { label: string?, code: string?, text: string }[])
---@field text fun(): string

local formats = {
  --- Marks a file as a report, which may be replaced.
  BEGINNING = {
    html = "<!DOCTYPE html>\n<!-- incident report of opshost -->\n",
    markdown = "<!-- incident report of opshost -->\n",
  },
}

---@param lines string
---@return string
local function printable_lines(lines) return (lines:gsub("\n$", ""):gsub("[^\n\t]+", native.printable)) end

local html_escape = native.internal("plain_text").html_escape

---@param title string
---@return incident.Format
function formats.html(title)
  local function escaped(value) return html_escape(printable_lines(value)) end
  local style = native.embedded_below("internal/history/report/style.css")[1].text
    .. "h3 { margin: 1.25rem 0 0; font-size: .9rem; color: var(--faint); }\nul { padding-left: 1.25rem; }\n"
  local parts = { formats.BEGINNING.html, ([[<html lang="en">
<head>
<meta charset="utf-8">
<meta name="viewport" content="width=device-width, initial-scale=1">
<meta http-equiv="Content-Security-Policy" content="default-src 'none'; style-src 'sha256-%s'">
<title>%s</title>
<style>%s</style>
</head>
<body>
<h1>%s</h1>
]]):format(native.sha256_base64(style), escaped(title), style, escaped(title)) }
  local function add(markup, value) parts[#parts + 1] = value and markup:format(escaped(value)) end
  return {
    heading = function(level, value) add(("<h%d>%%s</h%d>\n"):format(level, level), value) end,
    paragraph = function(value) add("<p>%s</p>\n", value) end,
    quote = function(value) add('<p class="box wait">%s</p>\n', value) end,
    block = function(lines) add("<pre>%s</pre>\n", lines) end,
    list = function(items)
      parts[#parts + 1] = "<ul>\n"
      for _, item in ipairs(items) do
        parts[#parts + 1] = "<li>"
        add('<span class="note">%s</span> ', item.label)
        add("<code>%s</code> ", item.code)
        add("%s</li>\n", item.text)
      end
      parts[#parts + 1] = "</ul>\n"
    end,
    text = function() return table.concat(parts) .. "</body>\n</html>\n" end,
  }
end

--- More backticks than the text has in a row.
---@param value string
---@param fewest integer
---@return string
local function fence_for(value, fewest)
  for run in value:gmatch("`+") do fewest = math.max(fewest, #run + 1) end
  return ("`"):rep(fewest)
end

--- One line of text in Markdown.
---@param value string
---@return string
function formats.markdown_text(value)
  return (native.printable(value):gsub("[\\`*_%[%]<>&|~#!$@]", "\\%0"):gsub("://", "\\://"):gsub("^%s*([-+=])",
    "\\%1"))
end

--- One line of code in Markdown.
---@param value string
---@return string
function formats.markdown_code(value)
  local fence = fence_for(value, 1)
  return ("%s %s %s"):format(fence, native.printable(value), fence)
end

---@param title string
---@return incident.Format
function formats.markdown(title)
  local escaped, code = formats.markdown_text, formats.markdown_code
  local parts = { "# " .. escaped(title) }
  local function add(part) parts[#parts + 1] = part end
  return {
    heading = function(level, value) add(("#"):rep(level) .. " " .. escaped(value)) end,
    paragraph = function(value) add(escaped(value)) end,
    quote = function(value) add("> " .. escaped(value)) end,
    block = function(lines)
      local fence = fence_for(lines, 3)
      add(("%stext\n%s\n%s"):format(fence, printable_lines(lines), fence))
    end,
    list = function(items)
      add(table.concat(text.map(items, function(item)
        return "- " .. text.join(" ", item.label and escaped(item.label), item.code and code(item.code),
          escaped(item.text))
      end), "\n"))
    end,
    text = function() return formats.BEGINNING.markdown .. table.concat(parts, "\n\n") .. "\n" end,
  }
end

return formats
