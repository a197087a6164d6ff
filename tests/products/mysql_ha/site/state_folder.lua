-- The folder with the journals of a test's runs.
return require("ops.procedure").define { summary = "Return the state folder", uses = {},
  run = function() return os.getenv "OPSHOST_STATE" end }
