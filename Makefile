# The front door. Everything is built below build/, one folder a preset (CMakePresets.json).
#   make            the release build: build/release/opshost
#   make try        shows in seconds what opshost does, on this machine alone; no root
#   make install    installs it below PREFIX (/usr/local), or in DESTDIR for a package of your own
#   make test       what a change has to pass: g++ and sanitizers, lint, every suite but the long ones
#   make ci-full    all that, and clang with ThreadSanitizer, clang-tidy, fuzzing, the static build, the long tests
#   make lint       the checks that need no test run          make format    lets clang-format-19 have its way
#   make generate   docs/reference, from the declarations
#   make bench      opshost beside what it replaces           make static    one file that runs anywhere
#   make package    as root: the release in build/packages: a static file as .tar.gz, .deb and .rpm
#   make demo       as root: a site of real servers on this machine, one host of it stopped and brought back
# JOB=ssh lets `make bench` run that job alone; docs/performance.md has the others.
# JOBS=n limits what runs at once (default: one a core). PACKAGES=no installs nothing.
# TEST_AGAIN=yes lets `make test` also run the sites that passed here and whose Lua, tests and lab are unchanged.
JOBS ?= $(shell nproc)
export JOBS
PREFIX ?= /usr/local
ARCH ?= amd64

.PHONY: release try install package dev test ci-full lint format generate bench static demo clean \
  packages-build packages-test packages-lint packages-bench packages-full packages-package

release: packages-build
	tools/build release opshost

try: packages-build
	@tools/try

# Some shells leave the ~ of PREFIX=~/tools to us. For all users, whatever the umask of whoever installs.
install: release
	@test -n "$(PREFIX)" || { echo "make install: PREFIX is empty; name a folder, such as /usr/local" >&2; exit 2; }
	umask 022 && cmake --install build/release --prefix "$$(realpath -ms "$(patsubst ~/%,$(HOME)/%,$(PREFIX))")"

package: packages-package
	tools/package $(ARCH)

dev: packages-test
	tools/build dev

test: packages-test
	tools/test

ci-full: packages-full
	tools/ci-full

lint: packages-lint
	tools/build release
	tools/run-tests release:lint
	tools/tidy --changed

format: packages-test
	git ls-files -zco --exclude-standard -- '*.cpp' '*.hpp' | xargs -0 clang-format-19 -i

generate: release
	tools/generate build/release/opshost

bench: packages-bench
	targets=$$(tests/bench/run --targets $(JOB)) && tools/build release $$targets
	tests/bench/run build/release/opshost $(JOB)

static: packages-build
	tools/static

demo:
	tools/demo

clean:
	rm -rf build

ifeq ($(PACKAGES),no)
packages-build packages-test packages-lint packages-bench packages-full packages-package: ;
else
packages-build:
	@tools/install-packages packages.txt:build
packages-test:
	@tools/install-packages packages.txt:build packages.txt:test tests/lab/packages
packages-lint: packages-test
	@tools/install-packages packages.txt:lint
packages-bench: packages-test
	@tools/install-packages packages.txt:bench
packages-package:
	@tools/install-packages packages.txt:package
packages-full:
	@tools/install-packages packages.txt tests/lab/packages
endif
