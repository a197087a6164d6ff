-- Each fault of this lab: alone, and with two others.
local catalogue, t = require "products.triage.catalogue", require "testing"
local lab = require "products.triage.lab.k8s.faults"

local site = lab.site()
catalogue.declare(t.test, site, lab.faults, false)
