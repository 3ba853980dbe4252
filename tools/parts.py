"""The table of all tests: the tiers in which each runs, and what it needs. tools/plans.py turns it into parts.

    tier        command               build               the part's name begins with
    short       make test             gcc -O0
    quick       make quick            gcc -O0
    full        make test FULL=1      gcc -O3
    asan        make test FULL=1      clang, sanitizers   asan/
    logic       make proof            gcc -O3             proof/logic/
    scale       make proof            gcc -O3             proof/scale/
    platforms   make proof            gcc -O3             proof/platforms/
    bench       make bench CHECK=1    gcc -O3             bench/

A test that no row names is an error. A test() of a meson.build file takes the first row that matches its name.
"""
from __future__ import annotations

from typing import NamedTuple


class Row(NamedTuple):
    names: str  # This and the other lists are separated by spaces.
    tiers: str
    # {name} is the last component of the test's name, and {build} is the build directory. Without a command, the
    # names are patterns for the tests of the meson.build files.
    command: str = ""
    packages: str = ""  # groups of tools/install-deps, besides `short`
    releases: str = ""  # versions for tools/release; a suffix ":optimized" asks for an optimized build
    build: str = ""  # replaces the build of the tier
    long: str = ""  # further arguments in the tiers scale and bench
    env: str = ""
    reads: str = ""  # the pages that the test follows; a change to them outdates its recorded result
    tap: bool = False  # the command prints TAP instead of `N passed, N failed`


SUITE, PROOF, BENCH = "test/e2e/{name}/run", "test/proof/{name}", "bench/{name}"
SIMULATOR = "{build}/sim/gramme-sim"
SCHEDULES = "python3 test/model/replay_schedules.py {build}/test/model/model_replay"
DURABILITY = "bench/workloads basic --engine rocksdb,memory --durability commit,interval"
TLS_NEIGHBORS = "crowd,hot,lock,compute,json,calls,deletes,ingest"
SLOW_RELEASE = "bench/workloads --release latest --seconds 2"
RECOVERIES = " ".join(f"bench/recovery/{name}" for name in ("scale", "wide", "outage", "behind", "backup", "planned"))
IO_THREADS = "E2E_IO_THREADS=2"  # on any machine; test/proof/threads also runs these suites with none

# Parts start in this order, so the long ones of each kind come first.
TABLE = [
    # End-to-end suites. They run in `scale` if they have a larger form or depend on the default timeouts, and in
    # `bench` if they call Cases.timed.
    Row("e2e/rings e2e/horizon e2e/transactions", "full scale bench", SUITE, "e2e", long="--long"),
    Row("e2e/faults", "full asan scale bench", SUITE, "e2e", long="--long"),
    Row("e2e/like_redis", "full asan scale", SUITE, long="--long"),
    Row("e2e/reserve e2e/collections e2e/conditions e2e/queues", "full scale", SUITE, "e2e", long="--long"),
    Row("e2e/import e2e/large_keys e2e/words e2e/overload e2e/damage e2e/settings e2e/lua e2e/service e2e/containers",
        "full scale", SUITE, "e2e"),
    Row("e2e/metadata e2e/one_redis", "full", SUITE),
    Row("e2e/redis_history", "full", SUITE, "e2e", releases="0.5.0"),
    Row("e2e/strict_faults", "full scale", SUITE),
    Row("e2e/one_winner e2e/agreement", "full scale bench", SUITE),
    Row("e2e/disk e2e/clocks e2e/relay e2e/scripts e2e/sites e2e/users", "full scale bench", SUITE, "e2e"),
    Row("e2e/members e2e/repair e2e/availability e2e/bounded e2e/certificate_files e2e/certificates e2e/checker "
        "e2e/confined e2e/counts e2e/crash e2e/examples e2e/guarantees e2e/levels e2e/logout e2e/migration "
        "e2e/pipelines e2e/costs e2e/heavy e2e/order e2e/program e2e/secret e2e/slow e2e/unread", "full", SUITE, "e2e"),
    Row("e2e/rolling", "full scale", SUITE, "e2e", releases="0.5.0"),
    Row("e2e/switch", "full scale", SUITE, "e2e", releases="0.5.0", long="--long"),
    Row("e2e/upgrade e2e/tls_upgrade e2e/join_trust e2e/slot_map", "full", SUITE, "e2e", releases="0.5.0"),
    Row("e2e/released", "full scale", "test/released/run"),
    Row("e2e/backup e2e/whole_data e2e/operations", "full asan", SUITE, "e2e"),
    Row("e2e/strict", "full asan scale", SUITE),
    Row("e2e/tags", "full scale", SUITE, "frameworks"),
    Row("e2e/applications e2e/job_libraries", "full", SUITE, "e2e frameworks"),
    Row("e2e/console", "full", SUITE, "browser"),
    Row("e2e/cluster_clients", "full scale bench", SUITE, "e2e"),
    Row("e2e/node", "full", SUITE),
    Row("e2e/metrics", "full scale", SUITE, "e2e prometheus"),
    Row("e2e/manual", "full scale", SUITE, "e2e", reads="docs"),
    Row("e2e/tls", "full asan", SUITE, "e2e", env=IO_THREADS),
    Row("e2e/pubsub", "full asan scale", SUITE, "e2e", env=IO_THREADS),
    Row("e2e/clients e2e/http_limits", "full", SUITE, "e2e", env=IO_THREADS),
    Row("e2e/http_api", "short full asan scale", SUITE),
    Row("e2e/cart e2e/hints e2e/first_minute", "short full", SUITE),
    Row("e2e/typed_input", "full", SUITE),
    Row("e2e/size e2e/lost_metadata e2e/core_dump", "full", SUITE),
    Row("e2e/latest-release", "short", "test/released/run latest"),
    Row("e2e/fixed-commands", "short", "test/e2e/like_redis/run --fixed"),
    Row("e2e/faults/older_after_expiry e2e/faults/replaced_and_still_there", "scale", "test/e2e/faults/{name}"),
    Row("e2e/words/faults", "scale", "test/e2e/words/run --faults", "e2e"),

    # The simulator. A batch of 1,000 seeds also checks its own coverage. Smaller batches let a proof resume.
    Row("sim/thousand-seeds", "full", f"{SIMULATOR} --once --seeds 1000", build="release"),
    Row("sim/random/1-1000", "logic", f"{SIMULATOR} --seeds 1000"),
    *(Row(f"sim/random/{first}-{first + 499}", "logic", f"{SIMULATOR} --once --first {first} --seeds 500")
      for first in range(1001, 10_000, 500)),
    Row("sim/strict/thousand-seeds", "full", f"{SIMULATOR} --strict --once --seeds 1000", build="release"),
    *(Row(f"sim/strict/{first}-{first + 1999}", "logic", f"{SIMULATOR} --strict --once --first {first} --seeds 2000")
      for first in range(1, 20_000, 2000)),
    Row("sim/conditional/thousand-seeds", "full", f"{SIMULATOR} --conditional --once --seeds 1000", build="release"),
    *(Row(f"sim/conditional/{first}-{first + 1999}", "logic",
          f"{SIMULATOR} --conditional --once --first {first} --seeds 2000") for first in range(1, 20_000, 2000)),
    Row("sim/crowd", "logic", f"{SIMULATOR} --crowd --minutes 132"),
    Row("sim/lag-traffic", "logic", "{build}/test/unit/lag_traffic_test 500 1024", tap=True),
    Row("asan/sim/random", "logic", f"{SIMULATOR} --seeds 160", build="asan"),
    Row("sim/random sim/strict sim/conditional", "short full asan"),
    Row("mutations/detectors", "full"),
    Row("sim/crowd", "full asan"),
    Row("sim/canaries sim/rare-probes sim/overload sim/minimise sim/oracles sim/known-failures", "full"),

    Row("coverage", "full", "tools/coverage"),

    # Linters, and the tests of these tools.
    Row("lint", "full", "tools/lint --build {build} --no-analyzer", "lint"),
    Row("lint-changed", "quick", "tools/lint --build {build} --changed", "lint"),
    Row("analyzer", "logic", "tools/lint --build {build}", "lint"),
    Row("style", "quick full", "tools/check --build {build}", "lint"),
    Row("tools/check", "full", "tools/check --self-test", "lint"),
    Row("tools/runner tools/plans tools/releases tools/linearizability", "full", "test/tools/{name}_test.py", "git"),

    # Models.
    Row("model/schedules model/ends model/horizon model/clocks model/types model/floors", "full asan"),
    Row("model/bounded-clock-holds model/bounded-clock-needed model/staleness model/paging model/transfer", "full"),
    Row("model/strict model/closing", "full"),
    Row("model/schedules", "logic", f"{SCHEDULES} 2000", tap=True),
    Row("asan/model/schedules", "logic", f"{SCHEDULES} 600", build="asan", tap=True),
    Row("model/types", "logic", "test/model/merging.py 2000"),
    Row("model/types-canaries", "logic", "test/model/merging.py --canaries"),
    Row("model/pages", "logic", "test/model/paging.py 2000"),
    Row("model/pages-canaries", "logic", "test/model/paging.py --canaries 1500"),
    Row("model/floors", "logic", "test/model/floors.py 20000"),
    Row("model/transfer", "logic", "test/model/transfer.py 10000"),
    Row("model/staleness", "logic", "test/model/staleness.py 10000"),
    Row("model/staleness-canaries", "logic", "test/model/staleness.py --canaries 3000"),
    Row("model/strict", "logic", "test/model/strict.py 1500"),
    Row("model/closing", "logic", "test/model/closing.py 1500"),
    Row("tsan", "logic", "test/proof/threads tsan", "asan e2e"),

    # Compiled tests.
    Row("unit/votes", "full", build="release"),
    Row("unit/lean", "full", packages="valgrind", build="release"),
    Row("store/crash store/power unit/node unit/plan unit/flush unit/recovery unit/transfer unit/large_keys "
        "unit/large_types", "full asan"),
    Row("store/* script/* unit/figure8", "short full asan"),
    Row("unit/* fuzz/*", "short asan logic"),

    # Long tests and benchmarks. A benchmark that checks its data also runs in `scale`.
    Row("proof/deletes proof/large_keys proof/losses proof/migrations proof/planned proof/small_memory", "scale", PROOF,
        "e2e"),
    Row("proof/churn proof/flush proof/idle proof/refill proof/silent_loss", "scale bench", PROOF, "e2e"),
    Row("proof/history", "scale", PROOF),
    Row("proof/failover", "scale", f"{PROOF} --rounds 0"),
    Row("proof/failover", "bench", PROOF, releases="0.5.0"),
    Row("proof/scripts", "bench", PROOF),
    Row("proof/threads", "scale", f"{PROOF} plain threads", "e2e"),
    Row("bench/backup bench/sessions", "scale bench", BENCH),
    Row("bench/workloads bench/collections bench/coordination bench/http bench/sizing", "bench", BENCH, "bench"),
    Row("bench/breadth", "bench", "bench/workloads breadth", "bench"),
    Row("bench/workloads", "scale", f"{BENCH} --alone --rounds 1"),
    Row("bench/collections", "scale", f"{BENCH} --rounds 1"),
    Row("bench/coordination", "scale", f"{BENCH} --rounds 1 --seconds 3 --rate 200"),
    Row("bench/neighbors bench/interference", "bench", BENCH, "bench"),
    Row("bench/neighbors/tls", "bench", "bench/neighbors --tls --io-threads 1 --only " + TLS_NEIGHBORS, "bench"),
    Row("bench/neighbors/ingestion", "bench", "bench/neighbors --only ingest --seconds 300 --rounds 1", "bench"),
    Row("bench/storage", "bench", BENCH, releases="0.5.0:optimized"),
    Row("bench/strict bench/queues", "bench", BENCH),
    Row("bench/session_store", "bench", BENCH, "bench"),
    Row("bench/session_store", "scale", f"{BENCH} --keys 500000"),
    Row("bench/cores", "bench", BENCH, releases="0.5.0:optimized"),
    Row("bench/transactions", "bench", BENCH, releases="0.5.0:optimized"),
    Row("bench/transactions", "scale", f"{BENCH} --rounds 1", releases="0.5.0:optimized"),
    Row("bench/release", "bench", "bench/workloads --release latest --rounds 5", releases="latest:optimized"),
    Row("bench/release/slow-disk", "bench", f"{SLOW_RELEASE} --sync-ms 10", releases="latest:optimized"),
    Row("bench/release/distance", "bench", f"{SLOW_RELEASE} --round-trip-ms 80", releases="latest:optimized"),
    Row("bench/durability", "bench", f"{DURABILITY} --wait-each"),
    Row("bench/durability", "scale", f"{DURABILITY} --alone --rounds 1"),
    Row("bench/tls", "bench", "bench/workloads basic --alone --tls off,peers,all"),
    Row("bench/tls", "scale", "bench/workloads basic --alone --tls peers,all --rounds 1"),
    Row("bench/recovery/service", "bench", "bench/recovery --rounds 3 service"),
    Row("bench/recovery/service", "scale", "bench/recovery --timeout 1800 --alone service"),
    Row(f"{RECOVERIES} bench/recovery/expiry bench/recovery/strings bench/recovery/hashes", "bench",
        "bench/recovery {name}"),
    Row(RECOVERIES, "scale", "bench/recovery --timeout 1800 {name}"),
    Row("proof/endurance proof/linearizable proof/one_redis", "scale", PROOF),
    Row("bench/endurance", "bench", "test/proof/endurance"),

    # Other systems. These need root.
    Row("proof/packages proof/proxies proof/image", "platforms", PROOF, "e2e platforms", reads="docs"),
    Row("proof/install proof/debian13 proof/arm64", "platforms", PROOF, "git platforms"),
    *(Row(f"proof/first_run/{name}", "platforms", f"test/proof/first_run {words}", "git platforms")
      for name, words in (("root", "bookworm root test run"), ("user", "bookworm ann run test"),
                          ("trixie", "trixie root run"))),
]
