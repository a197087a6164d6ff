return require("ops.library").define {
  summary = "Steps for everyday runbooks: patching, releases and rotations", version = "0.8.0",
  oldest_run = "0.7.0",
}
