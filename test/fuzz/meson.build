# One line per parser: its name, what it links, and fewer mutations if it is slow.
# The source is <name>_fuzz.c with
# LLVMFuzzerTestOneInput; corpus/<name>/ holds its first inputs and every input that once broke it.
#
# In build/fuzz each becomes a libFuzzer program (make fuzz). Elsewhere replay.c drives the same
# function over the corpus and over seeded mutations of it, as an ordinary test.
fuzzers = [
    ['frame', gr_wire_dep],
    ['disk', gr_wire_dep],
    ['token', gr_wire_dep],
    ['peer_port', gr_wire_dep],
    ['client_port', gr_redis_dep],
    ['tls', gr_wire_dep, 300],
    ['user', gr_redis_dep],
    ['authority', gr_shell_dep, 200],
    ['settings', gr_shell_dep, 2000],
    ['resp', gr_wire_dep],
    ['resp_reply', gr_wire_dep],
    ['redis', gr_redis_dep],
    ['http', [gr_redis_dep, gr_http_dep]],
    ['talk', gr_wire_dep],
    ['publish', gr_wire_dep],
    ['layout', gr_wire_dep],
    ['lua_pattern', gr_shell_dep, 2000],
    ['lua_json', gr_shell_dep],
    ['lua_pack', gr_shell_dep],
    ['hll', gr_wire_dep, 2000],
    ['rdb', gr_wire_dep],
    ['backup', gr_wire_dep, 2000],
    ['wal', gr_store_dep],
    ['redo', gr_store_dep],
]

fuzz_replay = files('replay.c')
foreach fuzzer : fuzzers
    fuzz_source = files(fuzzer[0] + '_fuzz.c')
    fuzz_corpus = meson.current_source_dir() / 'corpus' / fuzzer[0]
    if get_option('fuzz')
        executable(
            fuzzer[0] + '_fuzz',
            fuzz_source,
            include_directories: [inc, inc_top],
            dependencies: [fuzzer[1], test_hooks_dep],
            link_args: '-fsanitize=fuzzer',
        )
    else
        test(
            fuzzer[0],
            executable(
                fuzzer[0] + '_replay',
                [fuzz_source, fuzz_replay],
                c_args: '-DMUTATIONS=@0@'.format(fuzzer.get(2, 4000)),
                include_directories: [inc, inc_top],
                dependencies: [fuzzer[1], test_hooks_dep],
                override_options: test_options,
                build_by_default: false,
            ),
            args: fuzz_corpus,
            suite: 'fuzz',
            protocol: 'tap',
            env: test_env,
            timeout: 60,
        )
    endif
endforeach
