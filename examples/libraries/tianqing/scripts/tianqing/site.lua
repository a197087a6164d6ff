-- The settings of the recorded site that differ from the defaults.
return { web = "http://127.0.0.1:8080/", times = { look = "2s", settle = "1s" } }
