# Words and containers any program could use; libc only.
gr_base_sources = files(
    'arena.c',
    'bytes.c',
    'error.c',
    'glob.c',
    'guess.c',
    'hash.c',
    'histogram.c',
    'map.c',
    'probe.c',
    'random.c',
    'sort.c',
    'timers.c',
    'tree.c',
)

gr_base_deps = [xxhash_dep]
gr_base_lib = static_library(
    'gr_base',
    gr_base_sources,
    include_directories: inc,
    dependencies: gr_base_deps,
    # Unoptimized, xxHash keeps unused functions that call malloc, which tools/check rejects.
    override_options: get_option('optimization') == '0' ? ['optimization=1'] : [],
)
gr_base_dep = declare_dependency(
    include_directories: inc,
    link_with: gr_base_lib,
    dependencies: gr_base_deps,
)
