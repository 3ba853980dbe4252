# A short front for Meson and Ninja (docs/decisions/0001-meson.md). `make help` lists the targets.
PREFIX  = /usr/local
SEEDS   = 1000
FIRST   = 1
SECONDS = 60
RELEASE = build/release
COMMA   = ,
SELECT  = $(if $(ONLY),--only '$(ONLY)') $(if $(REPEAT),--repeat '$(REPEAT)') $(if $(LIST),--list)
C_FILES = $(shell find src include sim test bench -name "*.[ch]" 2>/dev/null)

build: ## compile a release into build/release (this is what plain `make` does)
	@tools/install-deps build
	@tools/configure release
	@ninja --quiet -C $(RELEASE) programs

run: build ## start a cluster of three nodes on this machine
	@exec $(RELEASE)/src/bin/gramme demo

quick: ## run the fast tests; ONLY=name selects any test, REPEAT=n repeats it, LIST=1 lists them
	@tools/install-deps quick
	@tools/test-all quick $(SELECT)

test: ## run all tests that CI runs; takes ONLY, REPEAT and LIST
	@tools/install-deps build
	@tools/test-all test $(SELECT)

proof: ## run the long and timed checks and the benchmarks; takes ONLY, REPEAT and LIST
	@tools/install-deps test
	@tools/install-deps bench
	@tools/install-deps proof
	@tools/test-all proof --seeds $(SEEDS) --first $(FIRST) $(SELECT)

check: build ## check the style and the dependency rules
	@tools/install-deps quick
	@tools/check

docs: build ## update the reference pages that the program generates
	@$(RELEASE)/src/bin/gramme help cli >docs/reference/cli.md
	@$(RELEASE)/src/bin/gramme help configuration >docs/reference/configuration.md
	@$(RELEASE)/src/bin/gramme help metrics >docs/reference/metrics.md
	@$(RELEASE)/src/bin/gramme help redis >docs/reference/redis-compatibility.md

fmt: ## format every C file
	@tools/install-deps quick
	@clang-format -i $(C_FILES)
# Comments that it has just broken are aligned by a second pass only.
	@clang-format -i $(C_FILES)

sim: build ## run SEEDS simulator seeds starting at FIRST, or only SEED=N; MINIMISE=1 shrinks a failure
	@ninja --quiet -C $(RELEASE) sim/gramme-sim
	@$(RELEASE)/sim/gramme-sim $(if $(SEED),--seed $(SEED) $(if $(MINIMISE),--minimise), \
		--first $(FIRST) --seeds $(SEEDS))

sim-canaries: build ## run the mutation tests: the simulator must detect each disabled rule
	@ninja --quiet -C $(RELEASE) sim/gramme-sim
	@$(RELEASE)/sim/gramme-sim --canaries

sim-crowd: build ## simulate gossip among 1,000 nodes for three node-months; SEED=N
	@ninja --quiet -C $(RELEASE) sim/gramme-sim
	@$(RELEASE)/sim/gramme-sim --crowd --minutes 132 --seed $(or $(SEED),1)

sim-overload: build ## simulate half to three times the load that a cluster can serve; SEED=N
	@ninja --quiet -C $(RELEASE) sim/gramme-sim
	@$(RELEASE)/sim/gramme-sim --overload --seed $(or $(SEED),1)

fuzz: ## run every fuzzer for SECONDS
	@tools/install-deps test
	@tools/configure fuzz
	@ninja -C build/fuzz
	@tools/fuzz-all $(SECONDS)

bench: build ## measure application workloads beside Valkey or Redis, and transaction patterns
	@tools/install-deps bench
	@tools/install-deps figure
	@bench/workloads --picture $(RELEASE)/workloads.svg
	@bench/transactions

sessions: build ## benchmark a session store on three sites with a network partition; SMALL=1
	@tools/install-deps bench
	@bench/sessions $(if $(SMALL),--small)

recovery: build ## measure repair, rebalancing and expiry under load (one hour) and draw docs/recovery.svg; ONLY=scenario
	@tools/install-deps bench
	@tools/install-deps figure
	@bench/recovery --check --picture docs/recovery.svg $(subst $(COMMA), ,$(ONLY))

scale: build ## measure operations with up to ten million keys (one hour)
	@tools/install-deps bench
	@tools/install-deps figure
	@bench/workloads --scaling --keys 50000,300000,1000000,10000000 --engine rocksdb,memory \
		--connections 64 --seconds 3 --picture $(RELEASE)/scale.svg

figure8: build ## compare the paper's partitioning strategies and draw docs/figure8.svg
	@tools/install-deps figure
	@ninja --quiet -C $(RELEASE) bench/figure8
	@$(RELEASE)/bench/figure8 >$(RELEASE)/figure8.txt
	@cat $(RELEASE)/figure8.txt
	@gnuplot -e "table='$(RELEASE)/figure8.txt'; picture='docs/figure8.svg'" bench/figure8.gnuplot

install: ## install under PREFIX, within DESTDIR if given
	@tools/install-deps build
	@tools/configure release -Dprefix=$(PREFIX) -Dlibdir=lib
	@ninja --quiet -C $(RELEASE) programs
	@meson install --quiet --no-rebuild -C $(RELEASE) $(if $(DESTDIR),--destdir $(abspath $(DESTDIR)))
	@if [ -z "$(DESTDIR)" ] && [ "$$(id -u)" = 0 ]; then PATH="$$PATH:/usr/sbin:/sbin" ldconfig; fi

deb: ## build the Debian packages into build/deb
	@tools/install-deps deb
	@tools/deb

clean: ## remove everything that was built
	@rm -rf build

help: ## print this list
	@sed -n 's/^\([a-z0-9-]*\):.*## /\1\t/p' Makefile | expand -t 14

.PHONY: build run quick test proof check docs fmt sim sim-canaries sim-crowd sim-overload fuzz bench sessions recovery scale figure8 install deb clean help
