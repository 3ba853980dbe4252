# The storage contract over each engine, and what the engine on disk keeps in a crash.
store_test_support = files('support.c')
store_test_deps = [gr_base_dep, gr_store_dep, cmocka_dep, test_hooks_dep, thread_dep]

store_contract_exe = executable(
    'store-contract',
    files('contract.c', 'model.c', 'threads.c'),
    store_test_support,
    dependencies: store_test_deps,
)
store_crash_exe = executable(
    'store-crash',
    files('crash.c', 'numbered.c'),
    store_test_support,
    dependencies: store_test_deps,
)
store_power_exe = executable(
    'store-power',
    files('power.c', 'numbered.c', 'simulated_disk.c'),
    store_test_support,
    dependencies: store_test_deps,
)
store_redo_exe = executable(
    'store-redo',
    files('redo.c', 'numbered.c'),
    store_test_support,
    dependencies: store_test_deps,
)
store_levels_exe = executable(
    'store-levels',
    files('levels.c'),
    store_test_support,
    dependencies: [store_test_deps, gr_shell_dep],
)
store_wal_exe = executable(
    'store-wal',
    files('wal.c'),
    store_test_support,
    dependencies: store_test_deps,
)
store_journal_exe = executable(
    'store-journal',
    files('journal.c'),
    store_test_support,
    dependencies: store_test_deps,
)
store_failing_exe = executable(
    'store-failing',
    files('failing.c'),
    store_test_support,
    dependencies: store_test_deps,
)
store_options_exe = executable('store-options', files('options.c'), store_test_support, dependencies: store_test_deps)
store_pace_exe = executable('store-pace', files('pace.c'), store_test_support, dependencies: store_test_deps)
store_closing_exe = executable('store-closing', files('closing.c'), store_test_support, dependencies: store_test_deps)
store_split_exe = executable('store-split', files('split.c'), store_test_support, dependencies: store_test_deps)
store_status_exe = executable('store-status', files('status.c'), dependencies: store_test_deps)

foreach engine : ['memory', 'rocksdb']
    test(
        'store contract ' + engine,
        store_contract_exe,
        args: engine,
        suite: 'store',
        protocol: 'tap',
        env: test_env,
        timeout: 120,
    )
endforeach
test(
    'store contract rocksdb without a redo log',
    store_contract_exe,
    args: ['rocksdb', '--no-log'],
    suite: 'store',
    protocol: 'tap',
    env: test_env,
    timeout: 120,
)
test('store power', store_power_exe, suite: 'store', protocol: 'tap', env: test_env, timeout: 600)
test('store redo', store_redo_exe, suite: 'store', protocol: 'tap', env: test_env, timeout: 300)
test(
    'store crash',
    store_crash_exe,
    suite: 'store',
    protocol: 'tap',
    env: test_env,
    timeout: 300,
)
test(
    'store levels',
    store_levels_exe,
    suite: 'store',
    protocol: 'tap',
    env: test_env,
)
test('store options', store_options_exe, suite: 'store', protocol: 'tap', env: test_env)
test('store pace', store_pace_exe, suite: 'store', protocol: 'tap', env: test_env)
test('store closing', store_closing_exe, suite: 'store', protocol: 'tap', env: test_env, timeout: 150)
test('store failing', store_failing_exe, suite: 'store', protocol: 'tap', env: test_env)
test('store journal', store_journal_exe, suite: 'store', protocol: 'tap', env: test_env)
test('store split', store_split_exe, suite: 'store', protocol: 'tap', env: test_env, timeout: 120)
test('store status', store_status_exe, suite: 'store', protocol: 'tap', env: test_env)
test('store wal', store_wal_exe, suite: 'store', protocol: 'tap', env: test_env)
