# The only room with sockets, threads, clocks and certificates.
gr_shell_sources = files(
    'clients/client.c',
    'clients/face.c',
    'config/cluster.c',
    'config/config.c',
    'config/config_doc.c',
    'config/config_text.c',
    'config/datadir.c',
    'lua/fiber.c',
    'lua/script.c',
    'lua/script_box.c',
    'lua/script_redis.c',
    'lua/script_state.c',
    'membership/agreed.c',
    'membership/called.c',
    'membership/facts.c',
    'membership/plan.c',
    'membership/roster.c',
    'membership/staged.c',
    'membership/switch.c',
    'membership/talk.c',
    'os/address.c',
    'os/file.c',
    'os/lines.c',
    'os/listen.c',
    'os/log.c',
    'os/machine.c',
    'os/stream.c',
    'peer/dial.c',
    'peer/frames.c',
    'peer/identity.c',
    'peer/link.c',
    'security/admit.c',
    'security/audit.c',
    'security/authority.c',
    'security/guard.c',
    'security/logins.c',
    'security/newcomer.c',
    'security/password.c',
    'security/setup.c',
    'security/trust.c',
    'storage/rows.c',
    'storage/salvage.c',
    'storage/scan.c',
    'storage/storage.c',
    'storage/verify.c',
    'storage/writes.c',
    'prepare.c',
    'server.c',
    'turn.c',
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
