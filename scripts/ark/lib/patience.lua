-- The library requires this name, so a site's copy of the file stays in use.
return require "shared.patience"
