-- Makes the diff of a file for the plan page. The run of a saved plan makes it again.
local native = ...

local certificates = native.internal("plan/certificates")
local diff = native.internal("diff")
local headings = native.internal("plan/headings")
local located_diff = native.internal("plan/located_diff")
local saved_diffs = native.internal("plan/saved_diffs")

local page_diff = {}

--- Masks the lines of a result of diff.compare near a change, and those with `is_heading`. False: only secrets
--- differ.
---@alias plan.Mask fun(script: table[], old: string, new: string): boolean

--- nil: only secrets differ.
---@param path string
---@param old string
---@param new string
---@param is_private boolean  the unchanged lines are not shown
---@param mask plan.Mask
---@param keeps_base64 boolean?  `mask` needs the whole texts
---@return string?
function page_diff.of(path, old, new, is_private, mask, keeps_base64)
  local short_old, number_in_old = certificates.summarized(old)
  local short_new = certificates.summarized(new)
  local is_summarized = not keeps_base64 and (short_old or old) ~= (short_new or new)
  if is_summarized then old, new = short_old or old, short_new or new end
  local script = diff.compare(old, new)
  local around = not is_private and headings.of(script) or nil
  for _, positions in pairs(around or {}) do
    for _, position in ipairs(positions) do script[position].is_heading = true end
  end
  if not mask(script, old, new) then return nil end
  for _, entry in ipairs(is_summarized and short_old and script or {}) do entry[3] = number_in_old(entry[3]) end
  return around and located_diff.with_context(script, path, around) or located_diff.plain(script, path)
end

--- For a file that gets no diff, such as a certificate with its key: only its certificates. nil: none changes.
---@param path string
---@param old string
---@param new string
---@return string?
function page_diff.of_certificates(path, old, new)
  if not (native.is_plan() or saved_diffs.is_wanted) then return nil end
  old, new = certificates.alone(old), certificates.alone(new)
  if old == new then return nil end
  local lines = { ("--- %s\n+++ %s (new)\n@@\n"):format(path, path) }
  for _, entry in ipairs(diff.compare(old, new)) do lines[#lines + 1] = entry[1] .. entry[2] end
  -- Its mask tells the callers that the diff lacks a part of the text.
  return table.concat(lines) .. "the rest of the file is not shown: ***\n"
end

return page_diff
