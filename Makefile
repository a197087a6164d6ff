# The front door. Everything is built below build/, one folder a preset (CMakePresets.json).
#   make            the release build: build/release/opshost
#   make try        shows in seconds what opshost does, on this machine alone; no root
#   make try-mysql  a switchover and a failover of three MariaDB servers on this machine; no root
#   make install    installs it below PREFIX (/usr/local), or in DESTDIR for a package of your own
#   make test       for any user, in minutes: something of every component and library
#   make test-all   for any user: also the other tests that need no real server, except the long ones
#   make test-lab   as root: the main tests of each binding and library with real servers
#   make test-release  as root, before a release: the long tests most likely to find a fault, and AddressSanitizer
#   make test-long  as root: all long tests, area by area (tests/areas); AREA=hotdb runs one, SHARD=2/8 every eighth
#   make test-changed  as root: the areas that the changes touch, since the upstream branch or SINCE=COMMIT
#   make lint       all linters; clang-tidy reads only changed files, flake8 and the Lua type check only new ones
#   make ci-full    all that, and clang with ThreadSanitizer, clang-tidy, fuzzing, the static build, whole matrices
#   make format     formats the C++ files with clang-format-22
#   make docs       the manual as a site with a search: open build/docs/index.html; it needs no server or network
#   make generate   docs/reference, from the declarations
#   make bench      opshost beside what it replaces           make static    one file that runs anywhere
#   make package    as root: the release in build/packages: a static file as .tar.gz, .deb and .rpm
#   make test-package  as root: tests those packages and their executable
#   make demo       as root: a site of real servers on this machine, one host of it stopped and brought back
# JOB=ssh lets `make bench` run that job alone; docs/reference/performance.md has the others.
# JOBS=n limits what runs at once (default: one a core). PACKAGES=no installs nothing.
# CONTINUE=yes leaves out the tests that have passed with the same executable and test files.
# LIST=yes lets test-release, test-long and test-changed only print what they choose.
# CI=true makes a skipped test or check a failure.
# OPSHOST=FILE lets try, try-mysql and test use that executable, and build nothing.
# On other systems than Debian 12 and 13, try, try-mysql and test run in a container; without one, root's try, test and
# install build in a Debian root (tools/other-system). CONTAINER=yes always uses a container. CONTAINER=no compiles here anyway.
JOBS ?= $(shell nproc 2>/dev/null || getconf _NPROCESSORS_ONLN)
OS_RELEASE ?= /etc/os-release
IS_DEBIAN := $(shell test -r "$(OS_RELEASE)" && . "$(OS_RELEASE)" && test "$$ID" = debian && \
  test "$${VERSION_ID:-99}" -ge 12 && echo yes)
COMPILES_HERE := $(IS_DEBIAN)$(filter no,$(CONTAINER))
export JOBS PACKAGES
PREFIX ?= /usr/local
ARCH ?= amd64

.PHONY: release try try-mysql install package dev test test-all test-lab test-release test-long test-changed ci-full \
  lint format generate bench static demo clean \
  packages-build packages-test packages-lint packages-bench packages-full packages-package packages-try-mysql \
  packages-mariadb test-package docs packages-docs

release: packages-build
	tools/build release opshost

# Only from the command line: the tests export a variable of the same name.
ifeq ($(if $(OPSHOST),$(origin OPSHOST)),command line)
try:
	@tools/try

try-mysql: $(if $(COMPILES_HERE),packages-mariadb)
	@tools/try-mysql
else ifeq ($(CONTAINER),yes)
try try-mysql:
	@tools/in-container $@
else ifeq ($(COMPILES_HERE),)
try try-mysql:
	@tools/other-system $@
else
try: packages-build
	@tools/try

try-mysql: packages-try-mysql
	@tools/try-mysql
endif

ifeq ($(if $(OPSHOST),$(origin OPSHOST)),command line)
test:
	@tools/test-portable "$$OPSHOST"
else ifeq ($(CONTAINER),yes)
test:
	@tools/in-container $@
else ifeq ($(COMPILES_HERE),)
test:
	@tools/other-system $@
else
test: packages-test
	tools/test
endif

# Some shells leave the ~ of PREFIX=~/tools to us. For all users, whatever the umask of whoever installs.
FULL_PREFIX = "$$(realpath -ms "$(patsubst ~/%,$(HOME)/%,$(PREFIX))")"
install: $(if $(and $(COMPILES_HERE),$(PREFIX)),release)
	@test -n "$(PREFIX)" || { echo "make install: PREFIX is empty; name a folder, such as /usr/local" >&2; exit 2; }
ifeq ($(COMPILES_HERE),)
	@PREFIX=$(FULL_PREFIX) tools/other-system $@
else
	umask 022 && cmake --install build/release --prefix $(FULL_PREFIX)
endif

package: packages-package
	tools/package $(ARCH)

test-package: packages-full
	tools/test-package

dev: packages-test
	tools/build dev

test-all: packages-test
	tools/test all

test-lab:
	tools/test-lab

test-release: packages-full
	tools/test-release

test-long: packages-full
	tools/test-long $(AREA)

test-changed: packages-full
	tools/test-changed $(SINCE)

ci-full: packages-full
	tools/ci-full

lint: packages-lint
	tools/build release opshost
	tools/lint-all

format: packages-lint
	git ls-files -zco --exclude-standard -- '*.cpp' '*.hpp' | xargs -0 clang-format-22 -i

docs: packages-docs
	@tools/site/build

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
packages-build packages-test packages-lint packages-bench packages-full packages-try-mysql packages-mariadb packages-docs: ;
else ifeq ($(COMPILES_HERE),)
packages-build packages-test packages-lint packages-bench packages-full packages-try-mysql packages-docs:
	@tools/other-system "$(or $(MAKECMDGOALS),release)"
# These two install their packages themselves.
demo test-lab: packages-build
else
packages-docs:
	@tools/install-packages packages.txt:docs
packages-mariadb:
	@tools/install-packages packages.txt:try-mysql
packages-build:
	@tools/install-packages packages.txt:build
packages-try-mysql:
	@tools/install-packages packages.txt:build packages.txt:try-mysql
packages-test:
	@tools/install-packages packages.txt:build packages.txt:test packages.txt:try-mysql
packages-lint: packages-test packages-docs
	@tools/install-packages packages.txt:lint
packages-bench: packages-test
	@tools/install-packages packages.txt:bench tests/lab/packages
packages-full:
	@tools/install-packages packages.txt tests/lab/packages
endif

packages-package:
ifeq ($(IS_DEBIAN),)
	@tools/other-system package
else ifneq ($(PACKAGES),no)
	@tools/install-packages packages.txt:debian-root packages.txt:package
endif
