#!/usr/bin/env bash
# A saved plan and recordings of opshost f468e618 still hold their run and replay.
RELEASE=f468e618 exec bash "${0%/*}/released_files_test.sh"
