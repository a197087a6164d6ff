-- How a resume queries the interrupted commands of each binding (engine/replay/tracked.lua). A binding adds its entry
-- when it is loaded.

--- module -> { ask(note, timeout), forget(note), records_before_sending }, for its journal notes "tracked".
---   ask          waits for a running command and returns { state, reason, result }, state being "never_began",
---                "running", "ended" or "unknown"; does not wait for jobs. Raises `*.exit` or `*.signal` for an
---                end that was not accepted, `wait.timeout` for a command that does not end
---   locate       (note, that error): where the command runs, and how to stop it
---   forget       deletes the stored data; the outcome is in the journal
---   with_own_login  (note, host of the inventory or nil): removes the login from a note of another machine. Without
---                this function such a command cannot be queried
---   claim        (note): true if `ask` from now on keeps a command that has not begun from beginning later
---   records_before_sending  functions that write their note ("tracked" or "untracked") before they send anything
return {}
