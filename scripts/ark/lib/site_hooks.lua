-- The site's own functions: this is the name that programs written for Ark use.
return require "shared.site_hooks"
