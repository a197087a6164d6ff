-- What a resume knows about the edited inputs of its run.
return {
  --- True if the journal has the sources of steps.
  has_sources = false,
  --- True once the operator has accepted the edits.
  are_accepted = false,
  ---@type table<string, inputs.Outdated?>  the finished steps whose source was edited since, by path
  outdated = {},
  ---@type table<string, true?>  the steps whose source the run itself has changed since
  rewritten = {},
}
