-- The check for later runs knows only the subjects that the run has reached. So a resume checks each further ready
-- step before its change.
local native = ...

local footprint = native.internal("journal/footprint")
local records = native.internal("ensure/resume/record")
local run = native.internal("process/run")
local text = native.internal("front/text")

---@type history.Obstacle[]?
local later_runs

--- Ends the whole run if a later one has changed a subject of the step. Call it after the step's record is written.
--- A later run of the same procedure also counts if it has found the subject as it wanted: that is the newer release.
---@param ready ensure.Ready
return function(ready)
  if run.options.ignore_later_runs or run.shard or native.is_plan() then return end
  local folder = native.run_folder()
  later_runs = later_runs
    or native.internal("journal/other_runs/stored_runs")(folder, { rolls_back = false, with_all = true })
  if not later_runs[1] then return end
  local own = footprint.of_ready_step { subjects = ready.subjects, left = records.read(ready.step.path) }
  for _, later in ipairs(later_runs) do
    local overlap = later.overlap
    local is_same = overlap and footprint.relation(overlap.own.start, overlap.later.start) == "same"
    local change = overlap and overlap:on_subjects(own, false, is_same)[1]
    if change then
      local message = text.join("\n", ('the step "%s" would overwrite %s of the later run %s: %s'):format(
        ready.step.path, change.is_unchanged and "the wanted state" or "a change", later.id,
        native.printable(native.internal("journal/run").without_checksums(change.call))),
        "Check that change and add --ignore-later-runs, or abandon this run")
      -- An error would be caught by ctx:try, or counted as one failed item.
      run.refuse(message, native.new_error("procedure.refused", message,
        { detail = { later_runs = { later.id }, blocks_resume = true } }))
    end
  end
end
