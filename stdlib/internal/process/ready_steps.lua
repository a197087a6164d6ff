-- The ready steps that this process has reached. ensure/ adds them, and the rules of resumes and rollbacks read them.
return {
  ---@type ensure.Ready[]  without those of a plan and of skipped hosts
  all = {},
  ---@type ensure.Ready[]  those of skipped hosts
  left_out = {},
  ---@type table<string, string?>  by host: the account of its ready steps
  accounts = {},
  ---@type string?  precedes each script that changes an ssh host, and fails after a takeover
  fence_test = nil,
}
