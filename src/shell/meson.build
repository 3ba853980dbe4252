# The only room with sockets, threads, clocks and certificates.
gr_shell_sources = files(
    'address.c',
    'admit.c',
    'agreed.c',
    'audit.c',
    'authority.c',
    'called.c',
    'client.c',
    'cluster.c',
    'config.c',
    'datadir.c',
    'dial.c',
    'face.c',
    'facts.c',
    'file.c',
    'frames.c',
    'guard.c',
    'identity.c',
    'lines.c',
    'link.c',
    'listen.c',
    'log.c',
    'logins.c',
    'machine.c',
    'newcomer.c',
    'password.c',
    'plan.c',
    'prepare.c',
    'roster.c',
    'rows.c',
    'salvage.c',
    'scan.c',
    'script.c',
    'script_box.c',
    'script_redis.c',
    'server.c',
    'setup.c',
    'staged.c',
    'storage.c',
    'stream.c',
    'switch.c',
    'talk.c',
    'trust.c',
    'turn.c',
    'verify.c',
    'writes.c',
)
# Programs only: a test has its own hooks.
gr_shell_hooks = files('hooks.c')

gr_shell_deps = [
    gr_base_dep,
    gr_core_dep,
    gr_wire_dep,
    gr_redis_dep,
    gr_store_dep,
    uv_dep,
    ssl_dep,
    crypto_dep,
    thread_dep,
    lua_deps,
    argon2_dep,
]
if gr_shell_sources.length() > 0
    gr_shell_lib = static_library(
        'gr_shell',
        gr_shell_sources,
        include_directories: inc,
        dependencies: gr_shell_deps,
        c_args: '-DGRAMME_VERSION="@0@"'.format(meson.project_version()),
    )
    gr_shell_dep = declare_dependency(
        include_directories: inc,
        link_with: gr_shell_lib,
        dependencies: gr_shell_deps,
    )
else
    gr_shell_dep = declare_dependency(include_directories: inc, dependencies: gr_shell_deps)
endif
