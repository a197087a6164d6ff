#!/usr/bin/env bash
# The same test for version 0.4.0.
exec bash "${0%/*}/released_long_test.sh" f468e618
