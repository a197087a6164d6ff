-- The same as differential_test.lua with many more inputs, and other ones in each run. SEED=N repeats a run.
require("bindings.k8s.lab.differential.suite") { default_seed = os.time(), scalars = 5000, sequences = 6, steps = 14,
  drains = 20, kubeconfigs = 200 }
