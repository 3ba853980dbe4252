# The whole tree. Each room of src/ is one static library whose dependencies are the legal edges of the
# design; a room that reaches too far fails to link, and tools/check says which include it was.
project(
    'gramme',
    'c',
    version: '0.6.0',
    license: 'Apache-2.0',
    meson_version: '>=1.0.0',
    default_options: [
        'warning_level=2',
        'buildtype=debugoptimized',
        'b_pie=true',
        'b_ndebug=false',
    ],
)

cc = meson.get_compiler('c')

if not cc.version().version_compare(cc.get_id() == 'clang' ? '>=22' : '>=16')
    error('Gramme needs GCC 16 or clang 22, and this is', cc.get_id(), cc.version() + '. Set CC to one of them.')
endif

# The option c_std of Debian 12's Meson does not know C23.
add_project_arguments('--std=c23', '-D_GNU_SOURCE', language: 'c')
add_project_arguments(
    cc.get_supported_arguments(
        '-Wshadow',
        '-Wstrict-prototypes',
        '-Wmissing-prototypes',
        '-Wvla',
        '-Wpointer-arith',
        '-Wundef',
        '-Wwrite-strings',
        '-fstack-protector-strong',
        '-fstack-clash-protection',
        '-fcf-protection',
        '-fvisibility=hidden',
        '-fno-plt',
        '-fzero-init-padding-bits=unions', # An initializer of one member clears the whole union, as with clang.
        '-mstringop-strategy=libcall', # gcc would clear each request with `rep stos`, which starts slowly
    ),
    language: 'c',
)
add_project_link_arguments('-Wl,-z,relro', '-Wl,-z,now', language: 'c')

# The sanitizers replace the functions that fortify would check, and fortify needs the optimizer.
if get_option('b_sanitize') == 'none' and get_option('optimization') not in ['0', 'g', 'plain']
    add_project_arguments('-U_FORTIFY_SOURCE', '-D_FORTIFY_SOURCE=2', language: 'c')
endif

# Stack traces and profiles need only line tables. Tracking the variables of code that is optimized this much would
# slow the compiler down. `tools/configure quick -Ddebug=true` gives full debug information.
if get_option('optimization') == '3' and get_option('debug')
    add_project_arguments('-g1', language: 'c')
endif

# tools/optimize. Code that the training has not run is optimized as usual, instead of for size.
if get_option('b_pgo') == 'use' and cc.get_id() == 'gcc'
    add_project_arguments('-fprofile-partial-training', '-Wno-missing-profile', language: 'c')
    # At link time, GCC reports reads on paths that it has invented itself.
    add_project_link_arguments('-fprofile-partial-training', '-Wno-stringop-overread', language: 'c')
endif

if get_option('fuzz')
    add_project_arguments('-fsanitize=fuzzer-no-link', language: 'c')
endif

# Under the sanitizers, optimizing takes three times as long as compiling. It pays only for the code that the
# simulator runs, so the other libraries take these options.
cold_options = get_option('b_sanitize') == 'none' or get_option('fuzz') ? [] : ['optimization=0']

# Private headers are "room/file.h"; sim, test and bench are rooms at the top of the tree.
inc = include_directories('src')
inc_top = include_directories('.')
inc_public = include_directories('include')

thread_dep = dependency('threads')
uv_dep = dependency('libuv', version: '>=1.40')
crypto_dep = dependency('libcrypto', version: '>=3.0')
ssl_dep = dependency('libssl', version: '>=3.0')
# Used header-only, with XXH_INLINE_ALL.
xxhash_dep = dependency('libxxhash').partial_dependency(compile_args: true, includes: true)
lua_deps = [dependency('lua5.1'), dependency('lua5.1-cjson'), dependency('lua5.1-bitop')]
argon2_dep = dependency('libargon2')
systemd_dep = dependency('libsystemd')
cmocka_dep = dependency('cmocka', required: get_option('tests'))

subdir('src/base')
subdir('src/core')
subdir('src/wire')
subdir('src/api')
subdir('src/redis')
subdir('src/http')
subdir('src/store')
subdir('src/shell')
subdir('src/client')
subdir('src/bin')
if not get_option('fuzz')
    subdir('sim')
endif
if cmocka_dep.found()
    subdir('test')
endif
subdir('bench')

# What `make build` builds: everything but the tests, which Ninja's own `all` includes.
alias_target('programs', gramme_exe, gramme_lib, gramme_generated)
