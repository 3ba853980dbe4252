# A short front for Meson and Ninja (docs/decisions/0001-meson.md). `make help` lists the targets.
PREFIX  = /usr/local
SEEDS   = 1000
FIRST   = 1
SECONDS = 60
RELEASE = build/release
FASTEST = build/optimized
COMMA   = ,
IS_SET  = $(filter-out 0 no false,$1)
SELECT  = $(if $(ONLY),--only '$(ONLY)') $(if $(REPEAT),--repeat '$(REPEAT)') $(if $(call IS_SET,$(LIST)),--list) \
          $(if $(call IS_SET,$(STATUS)),--status)
C_FILES = $(shell find src include sim test bench -name "*.[ch]" 2>/dev/null)

bench sessions recovery scale: export GRAMME = $(abspath $(FASTEST))/src/bin/gramme

build: ## compile a release into build/release (this is what plain `make` does)
	@tools/install-deps build
	@tools/configure release
	@ninja --quiet -C $(RELEASE) programs

optimized: ## compile with profile-guided and link-time optimization into build/optimized
	@tools/install-deps optimize
	@tools/configure optimized
	@tools/optimize $(FASTEST)

run: build ## start a cluster of three nodes on this machine
	@exec $(RELEASE)/src/bin/gramme demo

test: ## run the fast tests; FULL=1 runs all that CI runs, ONLY=name selects any test, REPEAT=n repeats, LIST=1 lists
	@tools/install-deps short >&2
	@tools/test-all $(if $(call IS_SET,$(FULL)),full,short) $(SELECT)

quick: ## run the fast tests, and the linters on changed files; takes ONLY, REPEAT and LIST
	@tools/install-deps short >&2
	@tools/test-all quick $(SELECT)

proof: ## run or resume the long checks of correctness; STATUS=1 prints their state; takes ONLY, REPEAT and LIST
	$(if $(findstring command,$(origin SEEDS) $(origin FIRST)),$(error The proof plays seeds 1 to 10000. `make sim` takes SEEDS and FIRST))
	@tools/install-deps short >&2
	@tools/test-all proof $(SELECT)

check: build ## check the style and the dependency rules
	@tools/install-deps lint
	@tools/check

docs: build ## update the reference pages that the program generates
	@$(RELEASE)/src/bin/gramme help cli >docs/reference/cli.md
	@$(RELEASE)/src/bin/gramme help metrics >docs/reference/metrics.md
	@$(RELEASE)/src/bin/gramme help redis >docs/reference/redis-compatibility.md

fmt: ## format every C file
	@tools/install-deps lint
	@clang-format-22 -i $(C_FILES)
# Comments that it has just broken are aligned by a second pass only.
	@clang-format-22 -i $(C_FILES)

sim: build ## run SEEDS simulator seeds starting at FIRST, or only SEED=N; MINIMISE=1 shrinks a failure
	@ninja --quiet -C $(RELEASE) sim/gramme-sim
	@$(RELEASE)/sim/gramme-sim $(if $(SEED),--seed $(SEED) $(if $(MINIMISE),--minimise), \
		--first $(FIRST) --seeds $(SEEDS))

sim-canaries: build ## replace the stale seeds of the simulator's mutation tests and rare probes
	@ninja --quiet -C $(RELEASE) sim/gramme-sim
	@$(RELEASE)/sim/gramme-sim --record

sim-crowd: build ## simulate gossip among 1,000 nodes for three node-months; SEED=N
	@ninja --quiet -C $(RELEASE) sim/gramme-sim
	@$(RELEASE)/sim/gramme-sim --crowd --minutes 132 --seed $(or $(SEED),1)

sim-overload: build ## simulate half to three times the load that a cluster can serve; SEED=N
	@ninja --quiet -C $(RELEASE) sim/gramme-sim
	@$(RELEASE)/sim/gramme-sim --overload --seed $(or $(SEED),1)

fuzz: ## run every fuzzer for SECONDS
	@tools/install-deps asan
	@tools/configure fuzz
	@ninja -C build/fuzz
	@tools/fuzz-all $(SECONDS)

bench: ## measure workloads beside Valkey or Redis; CHECK=1 checks every speed bound, and takes ONLY, REPEAT and LIST
ifneq ($(call IS_SET,$(CHECK)),)
	@tools/install-deps short >&2
	@tools/test-all bench $(SELECT)
else
	$(if $(strip $(SELECT)),$(error `make bench` takes ONLY, REPEAT and LIST only with CHECK=1))
	@$(MAKE) --no-print-directory build optimized
	@tools/install-deps bench figure
	@bench/workloads --picture $(RELEASE)/workloads.svg
	@bench/workloads breadth
	@bench/workloads set get incr --connections 1 --seconds 1
	@bench/transactions
	@bench/queues
endif

sessions: build optimized ## benchmark a session store on three sites with a network partition; SMALL=1
	@tools/install-deps bench
	@E2E_TIMED=yes bench/sessions $(if $(SMALL),--small)

recovery: build optimized ## measure repair, rebalancing and expiry under load (one hour) and draw docs/recovery.svg; ONLY=scenario
	@tools/install-deps bench figure
	@E2E_TIMED=yes bench/recovery --picture docs/recovery.svg $(subst $(COMMA), ,$(ONLY))

scale: build optimized ## measure operations with up to ten million keys (one hour)
	@tools/install-deps bench figure
	@bench/workloads --scaling --keys 50000,300000,1000000,10000000 --engine rocksdb,memory \
		--connections 64 --seconds 3 --picture $(RELEASE)/scale.svg

figure8: build ## compare the paper's partitioning strategies and draw docs/figure8.svg
	@tools/install-deps figure
	@ninja --quiet -C $(RELEASE) bench/figure8
	@$(RELEASE)/bench/figure8 >$(RELEASE)/figure8.txt
	@cat $(RELEASE)/figure8.txt
	@gnuplot -e "table='$(RELEASE)/figure8.txt'; picture='docs/figure8.svg'" bench/figure8.gnuplot

install: ## install under PREFIX, within DESTDIR if given
	@tools/install-deps optimize
	@tools/configure optimized -Dprefix=$(PREFIX) -Dlibdir=lib
	@tools/optimize $(FASTEST)
	@meson install --quiet --no-rebuild -C $(FASTEST) $(if $(DESTDIR),--destdir $(abspath $(DESTDIR)))
	@if [ -z "$(DESTDIR)" ] && [ "$$(id -u)" = 0 ]; then PATH="$$PATH:/usr/sbin:/sbin" ldconfig; fi

deb: ## build the Debian packages into build/deb
	@tools/install-deps deb
	@tools/deb

clean: ## remove everything that was built
	@rm -rf build

help: ## print this list
	@sed -n 's/^\([a-z0-9-]*\):.*## /\1\t/p' Makefile | expand -t 14

.DEFAULT_GOAL = build
.PHONY: build optimized run quick test proof check docs fmt sim sim-canaries sim-crowd sim-overload fuzz bench sessions recovery scale figure8 install deb clean help
