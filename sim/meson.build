# The core in an invented world. Of the store only the memory engine is used, which tools/check holds
# to store/store.h.
sim_sources = files(
    'agreed.c',
    'audit.c',
    'clients.c',
    'clocks.c',
    'copies.c',
    'crowd.c',
    'describe.c',
    'disk.c',
    'disk_load.c',
    'faults.c',
    'impairments.c',
    'loaded.c',
    'main.c',
    'network.c',
    'oracle.c',
    'oracle_losses.c',
    'overload.c',
    'phases.c',
    'progress.c',
    'queue.c',
    'recorded.c',
    'report.c',
    'replicas.c',
    'horizon.c',
    'rings.c',
    'ruin.c',
    'salvage.c',
    'scenario.c',
    'seeds.c',
    'serial.c',
    'sites.c',
    'staleness.c',
    'strict_ambush.c',
    'strict_clients.c',
    'strict_conditional.c',
    'strict_history.c',
    'strict_host.c',
    'strict_model.c',
    'strict_run.c',
    'strict_shared.c',
    'strict_voters.c',
    'transactions.c',
    'transactions_oracle.c',
    'typed.c',
    'typed_losses.c',
    'typed_oracle.c',
    'verdicts.c',
    'world.c',
    'world_queries.c',
    'writers.c',
    'writers_excuses.c',
    'writers_oracle.c',
)

# What unit tests may use without a world.
sim_plan_lib = static_library(
    'sim_plan',
    files('known.c', 'minimise.c', 'pipelines.c', 'runs.c',
    'plan.c', 'pool.c'),
    include_directories: [inc, inc_top],
    dependencies: gr_base_dep,
    build_by_default: false,
)
sim_plan_dep = declare_dependency(
    include_directories: [inc, inc_top],
    link_with: sim_plan_lib,
    dependencies: gr_base_dep,
)

# tools/parts.py has the larger batches.
random_seeds = '20'
seed_args = ['--tap']
if get_option('optimization') == '0'
    random_seeds = '10'
elif get_option('b_sanitize') != 'none'
    random_seeds = '5'
    seed_args += '--once'
endif

sim_exe = executable(
    'gramme-sim',
    sim_sources,
    c_args: [
        '-DSIM_KNOWN_FILE="@0@"'.format(meson.current_source_dir() / 'known_failures.txt'),
        '-DSIM_SEEDS_FILE="@0@"'.format(meson.current_source_dir() / 'seeds.txt'),
    ],
    include_directories: [inc, inc_top],
    dependencies: [gr_base_dep, gr_core_canaries_dep, gr_wire_dep, gr_store_dep, sim_plan_dep],
    build_by_default: false,
)
test(
    'sim random',
    sim_exe,
    args: [seed_args, '--first', '1', '--seeds', random_seeds],
    suite: 'sim',
    protocol: 'tap',
    timeout: 300,
)
test(
    'sim strict',
    sim_exe,
    args: [seed_args, '--strict', '--first', '1', '--seeds', random_seeds],
    suite: 'sim',
    protocol: 'tap',
    timeout: 300,
)
test(
    'sim conditional',
    sim_exe,
    args: [seed_args, '--conditional', '--first', '1', '--seeds', random_seeds],
    suite: 'sim',
    protocol: 'tap',
    timeout: 300,
)
# Sanitizers slow it down by far more than they could find here.
if get_option('b_sanitize') == 'none'
    test('sim overload', sim_exe, args: ['--overload', '--tap'], suite: 'sim', protocol: 'tap', timeout: 120)
endif
test(
    'sim crowd',
    sim_exe,
    args: ['--crowd', '--tap', '--members', get_option('b_sanitize') == 'none' ? '300' : '60', '--minutes', '2'],
    suite: 'sim',
    protocol: 'tap',
    timeout: 300,
)
# Without sanitizers only: each rule left out must be noticed, however fast the machine is.
if get_option('b_sanitize') == 'none'
    test('sim canaries', sim_exe, args: ['--canaries', '--tap'], suite: 'sim', protocol: 'tap', timeout: 600)
    test('sim rare probes', sim_exe, args: '--rare-probes', suite: 'sim', protocol: 'tap', timeout: 600)
    test('sim known failures', sim_exe, args: ['--known-failures', '--tap'], suite: 'sim', protocol: 'tap', timeout: 300)
    test('sim oracles', files('oracles_test'), args: sim_exe, suite: 'sim', protocol: 'tap', timeout: 300)
    test('sim minimise', files('minimise_test'), args: sim_exe, suite: 'sim', protocol: 'tap', timeout: 300)
endif
