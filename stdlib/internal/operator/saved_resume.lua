-- What `plan --resume RUN --save FILE` says about the file.
local native = ...

local command = native.internal("operator/command")
local text = native.internal("front/text")

---@param path string
---@param planned { resume: plan.Resume }
---@return string
return function(path, planned)
  local words = text.append({ "resume", planned.resume.run, "--as-planned", path }, planned.resume.options or {})
  return ("The plan is saved. This command resumes the run, and stops before the first change that is not in the"
    .. " plan:\n  %s\n"):format(command.line(command.of_words(words)))
end
