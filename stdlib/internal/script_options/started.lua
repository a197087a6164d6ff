-- What opshost knows about a script before its call of ops.options.
return {
  name = "SCRIPT",
  ---@type string?
  summary = nil,
  ---@type table<string, true?>
  is_of_opshost = {},
  --- For the completion of a shell: gets the parameters, and the script ends at the call.
  ---@type fun(parameters: table[])?
  describe_to = nil,
}
