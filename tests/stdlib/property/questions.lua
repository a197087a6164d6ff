-- The questions of the engine, as an operator reads them from the commands that opshost prints.
local questions = {}

--- A list of { key =, path =, kind =, words = set }. The key "a/b (reopened)@1" has the path "a/b" and the kind
--- "reopened"; a change in doubt has the kind "doubt".
function questions.printed_in(text)
  local list, by_key = {}, {}
  for at in text:gmatch("%-%-answer ()") do
    local key, word = text:match("^'([^'\n]+@%x+)=([%l-]+)'", at)
    if not key then key, word = text:match("^'([^'\n]+%))=([%l-]+)'", at) end
    if not key then key, word = text:match("^(%S+@%x+)=([%l-]+)", at) end
    if key and not by_key[key] then
      local path, kind = key:match("^(.*) %(([^()]*)%)@?%x*$")
      by_key[key] = { key = key, path = path or key:match("^(.*)@"), kind = kind or "doubt", words = {} }
      list[#list + 1] = by_key[key]
    end
    if key then by_key[key].words[word] = true end
  end
  return list
end

--- The first of these answers that the question offers.
function questions.first_of(question, words)
  for _, word in ipairs(words) do
    if question.words[word] then return word end
  end
  return nil
end

--- The option for a shell line.
function questions.option(question, word) return ("--answer '%s=%s'"):format(question.key, word) end

return questions
