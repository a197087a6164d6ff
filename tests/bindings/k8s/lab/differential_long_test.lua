-- The same as differential_test.lua with many more inputs. SEED=N gives other ones.
require("bindings.k8s.lab.differential.suite") { default_seed = 2, scalars = 5000, sequences = 6, steps = 14,
  drains = 20, kubeconfigs = 200 }
