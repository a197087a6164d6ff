-- What the exit codes of restore_script.lua say about a dump.
local native = ...

local said = native.internal("mysql/dump/client").said

local NO_POSITION = {
  [""] = "has no GTID position", late = "has a GTID position that was read after its data",
  mysql = "has a position of MySQL, which MariaDB cannot use",
  mariadb = "has a position of MariaDB, which MySQL cannot use",
}

--- By the script's exit code: the error code, what is wrong with the dump, and advice.
---@type table<integer, fun(result: table, options: table, database: string): string, string, string?>
return {
  [65] = function(result, options)
    local has_no_header = said(result, "header") == ""
    if has_no_header and options.compact then return "mysql.incomplete_dump", "ends in the middle of a statement" end
    if has_no_header then
      return "mysql.incomplete_dump", "has neither mysqldump's header nor its last line \"-- Dump completed\"",
        "Run other SQL files with db:script. If it was made with --compact, pass `compact = true`"
    end
    return "mysql.incomplete_dump", "is incomplete: its last line is not mysqldump's \"-- Dump completed\""
  end,
  [67] = function(result)
    return "mysql.dump_file", "has the format " .. said(result, "format"),
      "Convert it to plain UTF-8 text, or compress that with gzip, zstd, xz, bzip2 or lz4"
  end,
  [68] = function(result)
    return "mysql.incomplete_dump", "is truncated or damaged: " .. result.stderr:gsub("%s+", " "):match("^ ?(.-) ?$")
  end,
  [70] = function(result, options)
    return "mysql.incomplete_dump", ("has %s bytes instead of %d"):format(said(result, "size"), options.size)
  end,
  [71] = function(result, options)
    return "mysql.incomplete_dump", ("has the SHA-256 %s instead of %s"):format(said(result, "sum"), options.sha256)
  end,
  [72] = function(result)
    return "mysql.incompatible_dump", ("has values for the generated column %s, which MySQL refuses")
      :format(said(result, "fault generated")), "Create the dump with MySQL's own mysqldump"
  end,
  [74] = function(result)
    return "mysql.cannot_seed", NO_POSITION[said(result, "product")],
      "Dump a server of the same product with `position = true`"
  end,
  [75] = function(result, options, database)
    local line, name = said(result, "foreign"):match("^(%d+) (.*)$")
    if said(result, "qualified") then
      return "mysql.other_database", ("has a name in the database %q in line %s, so restoring it into %q could change "
        .. "or read %q"):format(name, line, database, name), ("Remove %q from the dump's qualified names, also in "
        .. "triggers, routines, events and views"):format(name)
    end
    return "mysql.other_database", ("names the database %q in line %s, and would change it instead of %q")
      :format(name, line, database), ("For a copy, remove the name there; a dump without `databases` has no USE. To "
      .. "change %q, %s"):format(name, options.database and "remove the option `database`"
      or "connect without `database`")
  end,
  [76] = function(result)
    return "mysql.incompatible_dump", ("has a statement or value of %s bytes in line %s, and the server's "
      .. "max_allowed_packet is %s"):format(said(result, "longest"):match("^(%d+) (%d+) (%d+)")),
      "Raise it with set_global"
  end,
  [77] = function(result)
    return "mysql.incompatible_dump", "needs a collation or SQL mode that the server lacks: "
      .. said(result, "setting"),
      "Replace it in the dump, or restore on the dump's product and version"
  end,
  [78] = function(result)
    return "mysql.incompatible_dump", ("has views, triggers or routines of %s, which this account may not create")
      :format(said(result, "definer")),
      "Restore as that account or as an administrator, or pass `drop_definers = true`"
  end,
  [79] = function(result)
    return "mysql.cannot_seed", ("would replace the server's binary logs and GTIDs (%s)")
      :format((said(result, "history"):gsub("\\n", ""))), "If they are not needed, pass `discard_history = true`"
  end,
  [81] = function()
    return "mysql.incompatible_dump", "has triggers or functions, which need the SUPER privilege while the binary log "
      .. "is on", "Restore as an administrator, or set log_bin_trust_function_creators"
  end,
  [82] = function(result)
    return "mysql.incompatible_dump", "has the history of system-versioned tables, which the server would refuse: "
      .. (said(result, "versions") or "the check failed"),
      "Restore on MariaDB 10.11 or later as an account that secure_timestamp allows, or dump with `history = false`"
  end,
  [83] = function(result)
    return "mysql.has_replicas", "switches the binary log off or sets gtid_purged, so replicas and recoveries from the "
      .. "binary log would lack its data", (said(result, "unlogged") == "inseparable"
        and "Put the dump's SET of sql_log_bin on a line of its own, and pass" or "Pass")
      .. ' `position = "ignore"`, so that replicas get the data; "seed" makes a new replica, and "keep" restores on '
      .. "this server alone"
  end,
  [84] = function(result)
    return "mysql.incompatible_dump", ("marks the current rows of the system-versioned table %s with another row_end "
      .. "than this version of MariaDB does"):format(said(result, "inner_end")),
      "Dump with `history = false`, or for an upgrade with mariadb-dump --dump-history --update-history"
  end,
  [85] = function(result)
    local limit, seen, name = said(result, "local_end"):match("^(%S+ %S+) (%S+ %S+) (.*)$")
    return "mysql.incompatible_dump", ("sets no time zone, and the current rows of the system-versioned table %s end "
      .. "at %s, but on this server at %s, so they would not stay current"):format(name, seen, limit),
      "Dump again without --skip-tz-utc"
  end,
  [86] = function(result)
    local line = said(result, "restarts")
    if line then
      return "mysql.incomplete_dump", "is incomplete: it breaks off, and another dump begins in line " .. line
    end
    return "mysql.incomplete_dump", "is damaged: it has NUL bytes", "If they belong to it, pass its `sha256`"
  end,
  [87] = function(result)
    local name = said(result, "not_created")
    return "mysql.incompatible_dump", (name == "" or name == "-") and "does not create a database for `replace` to drop"
      or ("has tables of the database %q, but does not create it, as `replace` requires"):format(name),
      'Dump with `databases = { "NAME" }` (mysqldump --databases), or restore without `replace`'
  end,
}
