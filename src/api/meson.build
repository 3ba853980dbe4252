# What the Redis server, the HTTP server and the command line have in common. It does no I/O.
gr_api_sources = files(
    'backlog.c',
    'bucket.c',
    'json.c',
    'metadata.c',
    'metric_table.c',
    'metrics.c',
    'pattern.c',
    'status.c',
    'registry.c',
    'text.c',
)

gr_api_deps = [gr_base_dep, gr_core_dep, gr_wire_dep]
gr_api_lib = static_library(
    'gr_api',
    gr_api_sources,
    include_directories: inc,
    dependencies: gr_api_deps,
    override_options: cold_options,
)
gr_api_dep = declare_dependency(
    include_directories: inc,
    link_with: gr_api_lib,
    dependencies: gr_api_deps,
)
