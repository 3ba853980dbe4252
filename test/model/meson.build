# Random schedules of the executable specification (partition_clock.py), replayed on src/core. The
# sanitizers make the replay several times slower and it shares the processors with the model.
# `make proof` runs 2,000 schedules, and 600 with the sanitizers.
model_runs = get_option('b_sanitize') == 'none' ? '200' : '150'

model_replay = executable(
    'model_replay',
    files('replay.c'),
    include_directories: [inc, inc_top],
    dependencies: [gr_core_canaries_dep, test_hooks_dep],
    build_by_default: false,
)

# find_program and not import('python'): any python3 will do, and it is not what Meson runs on.
test(
    'schedules',
    find_program('python3'),
    args: [files('replay_schedules.py'), model_replay, model_runs],
    depends: model_replay,
    suite: 'model',
    protocol: 'tap',
    timeout: 240,
)

# The same for the ends of values (expiry.py) and for horizons (bounded_clock.py) on src/core/data/record.c,
# in the words of golden scripts.
merges_replay = executable(
    'merges_replay',
    files('../script/entropy.c', '../script/words.c', 'replay_merges.c'),
    include_directories: [inc, inc_top],
    dependencies: [gr_core_canaries_dep, test_hooks_dep],
    build_by_default: false,
)

foreach what : ['ends', 'horizon']
    test(
        what,
        find_program('python3'),
        args: [files('replay_@0@.py'.format(what)), merges_replay],
        depends: merges_replay,
        suite: 'model',
        protocol: 'tap',
        timeout: 240,
    )
endforeach

# The same for clocks: expiry.py on src/core/members/time.c.
time_replay = executable(
    'time_replay',
    files('replay_time.c'),
    include_directories: [inc, inc_top],
    dependencies: [gr_core_canaries_dep, test_hooks_dep],
    build_by_default: false,
)

test(
    'clocks',
    find_program('python3'),
    args: [files('replay_time.py'), time_replay],
    depends: time_replay,
    suite: 'model',
    protocol: 'tap',
    timeout: 240,
)

# Clocks that stay small: the rules hold, and each is needed. src/core/replica/horizon.c has all of them but
# tickets (of H1).
bounded_clock_runs = {'holds': ['150', '7000'], 'needed': ['--canaries', '120', 'alone', 'same-pen', 'any-ring', 'running-renames']}
# These run no C code, so the build with sanitizers has nothing to add.
foreach what, args : get_option('b_sanitize') == 'none' ? bounded_clock_runs : {}
    test(
        'bounded clock ' + what,
        find_program('python3'),
        args: [files('bounded_clock.py'), args],
        suite: 'model',
        timeout: 240,
    )
endforeach

# Counters, hashes and sets: merging.py on src/core/data.
types_replay = executable(
    'types_replay',
    files('replay_types.c'),
    include_directories: [inc, inc_top],
    dependencies: [gr_core_canaries_dep, test_hooks_dep],
    build_by_default: false,
)

test(
    'types',
    find_program('python3'),
    args: [files('replay_types.py'), types_replay],
    depends: types_replay,
    suite: 'model',
    protocol: 'tap',
    timeout: 240,
)

# Flushing: the rules hold, and each is needed.
test('floors', find_program('python3'), args: files('floors.py'), suite: 'model', timeout: 240)

# Streamed transfers, likewise.
if get_option('b_sanitize') == 'none'
    test('transfer', find_program('python3'), args: files('transfer.py'), suite: 'model', timeout: 240)
endif

# Bounded reads and paged keys. `make proof` runs more schedules, and shows that each rule is needed.
if get_option('b_sanitize') == 'none'
    test('staleness', find_program('python3'), args: [files('staleness.py'), '100'], suite: 'model', timeout: 240)
    test('paging', find_program('python3'), args: [files('paging.py'), '60'], suite: 'model', timeout: 240)
endif

# Strict keys: the rules hold, and each is needed. `make proof` runs more schedules.
if get_option('b_sanitize') == 'none'
    test('strict', find_program('python3'), args: files('strict.py'), suite: 'model', timeout: 240)
    test('closing', find_program('python3'), args: files('closing.py'), suite: 'model', timeout: 240)
endif
