# The HTTP server: requests, routes and the console. It does no I/O.
gr_http_sources = files(
    'http.c',
    'http_admin.c',
    'http_conditions.c',
    'http_guard.c',
    'http_listing.c',
    'http_object.c',
    'http_parser.c',
    'http_props.c',
    'http_query.c',
    'http_response.c',
    'http_routes.c',
    'http_write.c',
)

# docs/decisions/0011-llhttp-and-jansson.md. Debian 12 has no libllhttp, only its sources.
llhttp_dep = dependency('libllhttp', version: '>=8.1', required: false)
if not llhttp_dep.found()
    llhttp_sources = get_option('llhttp_sources')
    llhttp_flags = ['-isystem', llhttp_sources / '..' / 'include' / 'llhttp']
    if not import('fs').exists(llhttp_sources / 'llhttp.c')
        error('llhttp is missing: install libllhttp-dev or node-llhttp, or set -Dllhttp_sources')
    endif
    llhttp_dep = declare_dependency(
        compile_args: llhttp_flags,
        link_with: static_library(
            'llhttp',
            [llhttp_sources / 'api.c', llhttp_sources / 'http.c', llhttp_sources / 'llhttp.c'],
            c_args: llhttp_flags + ['-w'],
            override_options: cold_options,
        ),
    )
endif

gr_http_console = custom_target(
    'console',
    input: ['embed.py', 'console/console.html', 'console/console.css', 'console/console.js'],
    output: 'console.c',
    command: [import('python').find_installation(), '@INPUT@', '@OUTPUT@'],
)

gr_http_deps = [gr_api_dep, llhttp_dep, dependency('jansson')]
gr_http_lib = static_library(
    'gr_http',
    [gr_http_sources, gr_http_console],
    include_directories: inc,
    dependencies: gr_http_deps,
    override_options: cold_options,
)
gr_http_dep = declare_dependency(
    include_directories: inc,
    link_with: gr_http_lib,
    dependencies: gr_http_deps,
)
