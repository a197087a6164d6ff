-- Many random settings, compared with the docker command.
require("bindings.docker.lab.differential").test(6, 60)
