#!/usr/bin/env bash
# The same test on MySQL 8.4.
exec bash "${0%/*}/../heal_main_long_test.sh"
