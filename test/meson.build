# The two hooks of base/base.h, as a test wants them.
test_hooks_lib = static_library(
    'test_hooks',
    files('hooks.c'),
    include_directories: [inc, inc_top],
    dependencies: gr_base_dep,
    build_by_default: false,
)
test_hooks_dep = declare_dependency(
    include_directories: [inc, inc_top, include_directories('.')],
    link_with: test_hooks_lib,
    # There are well over a hundred test programs, and lld links one in a quarter of the time. Its threads only add
    # CPU time, because Ninja keeps the cores busy.
    link_args: cc.has_link_argument('-fuse-ld=lld') ? ['-fuse-ld=lld', '-Wl,--threads=1'] : [],
    dependencies: gr_base_dep,
)

# Test programs are not optimized, so that they compile faster.
test_options = ['optimization=0']

# cmocka prints one TAP line per case, which tools/test-all counts.
test_env = environment()
test_env.set('CMOCKA_MESSAGE_OUTPUT', 'TAP')
test_env.set('UBSAN_OPTIONS', 'print_stacktrace=1')
# Debian's clang does not bring the symbolizer of the sanitizers; binutils has one that will do.
if not find_program('llvm-symbolizer', 'llvm-symbolizer-22', required: false).found()
    test_env.set('ASAN_SYMBOLIZER_PATH', '/usr/bin/addr2line')
endif

if not get_option('fuzz')
    # Three nodes in one process, on the simulator's disks.
trio_dep = declare_dependency(
    link_with: static_library(
        'trio',
        files('../sim/disk.c', '../sim/disk_load.c', 'trio.c', 'trio_clients.c', 'trio_slow.c',
              'trio_steps.c'),
        include_directories: [inc, inc_top],
        build_by_default: false,
    ),
    dependencies: [gr_core_canaries_dep, gr_redis_dep, gr_store_dep],
)

subdir('unit')
    subdir('script')
    subdir('model')
    subdir('store')

    # The detectors themselves already run with sanitizers.
    if get_option('b_sanitize') == 'none'
        test(
            'detectors',
            files('mutations_test'),
            args: meson.project_build_root(),
            depends: [unit_detectors, script_exe, time_replay, types_replay],
            suite: 'mutations',
            protocol: 'tap',
            timeout: 300,
        )
    endif
endif
subdir('fuzz')
