# gramme: one program, server and tool.
gramme_sources = [gr_shell_hooks] + files(
    'ask.c',
    'audit.c',
    'backup/backup.c',
    'backup/export.c',
    'backup/files.c',
    'backup/filter.c',
    'backup/keyset.c',
    'backup/loader.c',
    'backup/parts.c',
    'backup/pipe.c',
    'backup/reader.c',
    'backup/report.c',
    'backup/restore_file.c',
    'backup/target.c',
    'backup/verify.c',
    'backup/walk.c',
    'cluster.c',
    'credentials.c',
    'data.c',
    'demo/demo.c',
    'demo/demo_control.c',
    'demo/demo_node.c',
    'demo/demo_place.c',
    'import/copy.c',
    'import/finish.c',
    'import/follow.c',
    'import/import.c',
    'import/importer.c',
    'import/source.c',
    'import/stream.c',
    'look.c',
    'main.c',
    'manual.c',
    'options.c',
    'output.c',
    'reference/cli.c',
    'reference/configuration.c',
    'reference/markdown.c',
    'reference/metrics.c',
    'relay.c',
    'repair.c',
    'server.c',
    'tls.c',
    'top.c',
    'verb.c',
    'verify.c',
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
        # No test depends on the speed of this code under the sanitizers, and optimizing it takes long.
        override_options: get_option('b_sanitize') == 'none' ? [] : ['optimization=0'],
        install: true,
    )
    # The program prints its own man page, from the tables that it runs by.
    gramme_man = custom_target(
        'gramme.1',
        output: 'gramme.1',
        command: [gramme_exe, 'help', 'man'],
        capture: true,
        install: true,
        install_dir: get_option('mandir') / 'man1',
    )
endif
