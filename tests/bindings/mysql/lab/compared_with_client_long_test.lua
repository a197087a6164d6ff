-- The long set of the comparison with MariaDB's client.
require "bindings.mysql.lab.client_comparison"(4711, { rows = 400, dumps = 100, variables = 500 })
