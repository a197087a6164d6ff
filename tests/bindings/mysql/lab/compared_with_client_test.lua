-- The quick set of the comparison with the mysql client.
require "bindings.mysql.lab.client_comparison"(1, { rows = 25, dumps = 8, variables = 30 })
