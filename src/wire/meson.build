# Bytes to structs and back; OpenSSL authenticates contexts, and speaks TLS.
gr_wire_sources = files(
    'backup/archive.c',
    'backup/entry.c',
    'backup/rdb.c',
    'backup/rdb_packed.c',
    'backup/rdb_scan.c',
    'backup/rdb_skip.c',
    'backup/rdb_write.c',
    'disk/disk.c',
    'disk/disk_folder.c',
    'disk/disk_garbage.c',
    'disk/disk_gather.c',
    'disk/disk_read.c',
    'disk/disk_section.c',
    'disk/salvage.c',
    'disk/verify.c',
    'peer/agreed.c',
    'peer/frame.c',
    'ballot.c',
    'peer/frame_ballot.c',
    'peer/frame_command.c',
    'peer/frame_draw.c',
    'peer/frame_entropy.c',
    'peer/frame_flush.c',
    'peer/frame_lag.c',
    'peer/frame_page.c',
    'peer/handshake.c',
    'peer/join.c',
    'peer/layout.c',
    'peer/publish.c',
    'peer/talk.c',
    'base64.c',
    'field.c',
    'field_read.c',
    'mac.c',
    'resp.c',
    'resp_reply.c',
    'tls.c',
    'token.c',
)

gr_wire_deps = [gr_base_dep, gr_core_dep, crypto_dep, ssl_dep, dependency('libzstd'), dependency('liblzf')]
if gr_wire_sources.length() > 0
    gr_wire_lib = static_library(
        'gr_wire',
        gr_wire_sources,
        include_directories: inc,
        dependencies: gr_wire_deps,
    )
    gr_wire_dep = declare_dependency(
        include_directories: inc,
        link_with: gr_wire_lib,
        dependencies: gr_wire_deps,
    )
else
    gr_wire_dep = declare_dependency(include_directories: inc, dependencies: gr_wire_deps)
endif
