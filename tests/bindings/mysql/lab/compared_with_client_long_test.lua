-- The long set of the comparison with MariaDB's client, with a new seed each time.
require "bindings.mysql.lab.client_comparison"(os.time() % 1000000, { rows = 400, dumps = 100, variables = 500 })
