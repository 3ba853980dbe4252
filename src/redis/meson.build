# The Redis server: sessions, commands and replies. It does no I/O.
gr_redis_sources = files(
    'admin/redis_acl.c',
    'admin/redis_admin.c',
    'admin/redis_cluster.c',
    'admin/redis_command.c',
    'admin/redis_compat.c',
    'admin/redis_docs.c',
    'admin/redis_guard.c',
    'admin/redis_info.c',
    'admin/redis_repair.c',
    'admin/selector.c',
    'admin/user.c',
    'data/redis_context.c',
    'data/redis_elements.c',
    'data/redis_expire.c',
    'data/redis_keys.c',
    'data/redis_many.c',
    'data/redis_move.c',
    'data/redis_scan.c',
    'data/redis_sets.c',
    'redis.c',
    'redis_batch.c',
    'redis_budget.c',
    'redis_calls.c',
    'redis_login.c',
    'redis_permit.c',
    'redis_prefetch.c',
    'redis_refuse.c',
    'redis_script.c',
    'redis_script_cache.c',
    'redis_table.c',
    'redis_transaction.c',
    'redis_wait.c',
    'redis_words.c',
)

gr_redis_deps = [gr_base_dep, gr_core_dep, gr_wire_dep]
gr_redis_lib = static_library(
    'gr_redis',
    gr_redis_sources,
    include_directories: inc,
    dependencies: gr_redis_deps,
)
gr_redis_dep = declare_dependency(
    include_directories: inc,
    link_with: gr_redis_lib,
    dependencies: gr_redis_deps,
)
