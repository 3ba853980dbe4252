# gramme: one program, server and tool.
gramme_sources = [gr_shell_hooks] + files(
    'ask.c',
    'audit.c',
    'backup/absent.c',
    'backup/absent_list.c',
    'backup/backup.c',
    'backup/buckets.c',
    'backup/existing.c',
    'backup/export.c',
    'backup/files.c',
    'backup/filter.c',
    'backup/flushes.c',
    'backup/keyset.c',
    'backup/loader.c',
    'backup/moves_reader.c',
    'backup/parts.c',
    'backup/pipe.c',
    'backup/reader.c',
    'backup/report.c',
    'backup/restore_file.c',
    'backup/settings.c',
    'backup/target.c',
    'backup/users.c',
    'backup/verify.c',
    'backup/walk.c',
    'bundle.c',
    'cluster.c',
    'credentials.c',
    'data.c',
    'demo/demo.c',
    'demo/demo_control.c',
    'demo/demo_node.c',
    'demo/demo_place.c',
    'fallback.c',
    'import/copy.c',
    'import/cutover.c',
    'import/databases.c',
    'import/finish.c',
    'import/follow.c',
    'import/health.c',
    'import/import.c',
    'import/importer.c',
    'import/patch.c',
    'import/patch_list.c',
    'import/questions.c',
    'import/scan.c',
    'import/source.c',
    'import/stream.c',
    'import/verify.c',
    'init.c',
    'key.c',
    'look.c',
    'main.c',
    'options.c',
    'output.c',
    'reference/cli.c',
    'reference/completion.c',
    'reference/markdown.c',
    'reference/metrics.c',
    'relay.c',
    'repair.c',
    'repair_strict.c',
    'server.c',
    'tls.c',
    'top.c',
    'top_clients.c',
    'verb.c',
    'verify.c',
    'wait.c',
)

# Only server.c includes it, so a new commit rebuilds no library and no test.
gramme_sources += vcs_tag(
    command: ['sh', meson.project_source_root() / 'tools/source-commit'],
    input: 'commit.h.in',
    output: 'commit.h',
    fallback: 'unknown',
)

gramme_sources += custom_target(
    'pages',
    input: files('../../docs/reference/cli.md', '../../docs/reference/configuration.md'),
    output: 'pages.c',
    command: [
        import('python').find_installation(),
        files('reference/embed.py'),
        find_program('lowdown', native: true),
        meson.project_version(),
        '@INPUT@',
        '@OUTPUT@',
    ],
)

allocator_dep = []
if get_option('b_sanitize') == 'none'
    allocator_dep = declare_dependency(sources: files('allocator.c'), dependencies: dependency('jemalloc'))
endif

if gramme_sources.length() > 0
    gramme_exe = executable(
        'gramme',
        gramme_sources,
        include_directories: [inc, inc_public],
        dependencies: [
            allocator_dep,
            gr_base_dep,
            gr_core_dep,
            gr_wire_dep,
            gr_redis_dep,
            gr_store_dep,
            gr_shell_dep,
            gr_client_dep,
        ],
        c_args: '-DGRAMME_VERSION="@0@"'.format(meson.project_version()),
        override_options: cold_options,
        install: true,
    )
    # The program prints its man pages and completion scripts.
    gramme_generated = []
    foreach file : [
        ['gramme.1', ['help', 'man'], get_option('mandir') / 'man1'],
        ['gramme.conf.5', ['help', 'man5'], get_option('mandir') / 'man5'],
        ['gramme.bash', ['completion', 'bash'], get_option('datadir') / 'bash-completion/completions'],
        ['_gramme', ['completion', 'zsh'], get_option('datadir') / 'zsh/site-functions'],
        ['gramme.fish', ['completion', 'fish'], get_option('datadir') / 'fish/vendor_completions.d'],
    ]
        gramme_generated += custom_target(
            file[0],
            output: file[0],
            command: [gramme_exe, file[1]],
            capture: true,
            install: true,
            install_dir: file[2],
        )
    endforeach
endif
