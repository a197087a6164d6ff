-- Lets the time of a test pass.
require("ops").sleep "6m"
