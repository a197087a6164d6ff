-- Each fault of keepalived alone. They share one address, so they cannot exist together.
local lab, t = require "products.triage.lab.keepalived.faults", require "testing"

local site = lab.site()
for _, fault in ipairs(require("products.triage.catalogue").selected(lab.faults)) do
  t.test(fault.name, function()
    site:await {}
    site:prove { fault }
  end)
end
