#!/usr/bin/env bash
# Runs of opshost f468e618 are resumed and rolled back.
RELEASE=f468e618 exec bash "${0%/*}/released_runs_slow_test.sh"
