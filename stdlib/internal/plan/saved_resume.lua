-- What `plan --resume RUN --save FILE` says about the file.
local native = ...

local text = native.internal("front/text")

---@param path string
---@param command { resume: plan.Resume }
---@return string
return function(path, command)
  local words = text.append({ "resume", command.resume.run, "--as-planned", path }, command.resume.options or {})
  return ("The plan is saved. This command resumes the run, and stops before the first change that is not in the"
    .. " plan:\n  %s %s\n"):format(native.program_for_runs(),
    table.concat(text.map(words, function(word) return native.shell_word(word) end), " "))
end
