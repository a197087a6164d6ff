-- What a saved session has in place of a change that it cannot repeat. Later lines may depend on that change, as the
-- deletion of rows depends on their copy.
return 'error("the change above was not saved; replace this line with that change, or delete this line")'
