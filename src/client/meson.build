# libgramme, the C client. gr_client is what gramme and the tests link; the shared library adds the
# two hooks of base/base.h, which a program like gramme defines for itself.
gr_client_sources = files(
    'call.c',
    'connection.c',
    'keys.c',
    'secure.c',
)
gr_client_shared_sources = files(
    'hooks.c',
)

gr_client_deps = [gr_base_dep, gr_wire_dep, ssl_dep, crypto_dep]
gr_client_lib = static_library(
    'gr_client',
    gr_client_sources,
    include_directories: [inc, inc_public],
    dependencies: gr_client_deps,
    override_options: cold_options,
    gnu_symbol_visibility: 'hidden',
)
gr_client_dep = declare_dependency(
    include_directories: [inc, inc_public],
    link_with: gr_client_lib,
    dependencies: gr_client_deps,
)
# Only symbols that gramme.h marks visible leave the library; base and wire stay inside.
gramme_lib = shared_library(
    'gramme',
    gr_client_shared_sources,
    include_directories: [inc, inc_public],
    objects: gr_client_lib.extract_all_objects(recursive: false),
    dependencies: gr_client_deps,
    gnu_symbol_visibility: 'hidden',
    link_args: '-Wl,--exclude-libs,ALL',
    version: meson.project_version(),
    install: true,
)
install_headers('../../include/gramme/gramme.h', subdir: 'gramme')
import('pkgconfig').generate(
    gramme_lib,
    name: 'libgramme',
    description: 'C client of the Gramme key-value store',
)
