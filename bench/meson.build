# The load generator of the benchmarks. Built by `make bench` and by the tests, not by `make build`.
executable(
    'load',
    [gr_shell_hooks] + files('command.c', 'load.c', 'options.c', 'reply.c', 'seconds.c', 'socket.c'),
    include_directories: [inc, inc_top],
    dependencies: [gr_base_dep, ssl_dep],
    build_by_default: false,
)

# The relay between nodes, for the end-to-end suites and the benchmarks.
executable(
    'widelink',
    [gr_shell_hooks] + files('widelink.c'),
    include_directories: [inc, inc_top],
    dependencies: gr_base_dep,
    build_by_default: false,
)

figure8_exe = executable(
    'figure8',
    [gr_shell_hooks] + files('figure8.c'),
    include_directories: [inc, inc_top],
    dependencies: gr_core_dep,
    build_by_default: false,
)

test(
    'figure8',
    files('figure8_test'),
    args: figure8_exe,
    suite: 'unit',
    protocol: 'tap',
)

# Instructions for each command: bench/lean_test holds them to a budget.
lean_exe = executable(
    'lean',
    [gr_shell_hooks] + files('lean.c', 'lean_workloads.c'),
    include_directories: [inc, inc_top],
    dependencies: [gr_core_dep, gr_redis_dep, gr_store_dep, gr_shell_dep],
    build_by_default: false,
)
if get_option('b_sanitize') == 'none'
    test(
        'lean',
        files('lean_test'),
        args: lean_exe,
        suite: 'unit',
        protocol: 'tap',
        timeout: 120,
    )
endif
