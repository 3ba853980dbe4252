# Bytes to structs and back; libcrypto authenticates contexts.
gr_wire_sources = files(
    'agreed.c',
    'disk.c',
    'disk_folder.c',
    'disk_read.c',
    'field.c',
    'frame.c',
    'frame_elder.c',
    'frame_entropy.c',
    'frame_flush.c',
    'handshake.c',
    'layout.c',
    'mac.c',
    'redis.c',
    'redis_admin.c',
    'redis_batch.c',
    'redis_calls.c',
    'redis_compat.c',
    'redis_condition.c',
    'redis_cluster.c',
    'redis_command.c',
    'redis_context.c',
    'redis_docs.c',
    'redis_elements.c',
    'redis_expire.c',
    'redis_info.c',
    'redis_keys.c',
    'redis_many.c',
    'redis_refuse.c',
    'redis_repair.c',
    'redis_scan.c',
    'redis_rename.c',
    'redis_script.c',
    'redis_sets.c',
    'redis_table.c',
    'redis_wait.c',
    'redis_words.c',
    'resp.c',
    'resp_reply.c',
    'salvage.c',
    'talk.c',
    'token.c',
    'verify.c',
)

gr_wire_deps = [gr_base_dep, gr_core_dep, crypto_dep]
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
