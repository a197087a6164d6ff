-- Generated inputs go to opshost and to kubectl, and lead to the same state. SEED=N repeats a run.
require("bindings.k8s.lab.differential.suite") { default_seed = 1, scalars = 300, sequences = 1, steps = 6, drains = 3,
  kubeconfigs = 15 }
