# Storage engines behind one contract; knows bytes and keys, never objects.
gr_store_sources = files(
    'batch.c',
    'dir.c',
    'journal.c',
    'manifest.c',
    'memory.c',
    'redo_frames.c',
    'redo_log.c',
    'rescue.c',
    'rocksdb.c',
    'rocksdb_checkpoint.c',
    'rocksdb_options.c',
    'rocksdb_pace.c',
    'rocksdb_read.c',
    'rocksdb_reclaim.c',
    'rocksdb_write.c',
    'split.c',
    'status.c',
    'store.c',
    'wal.c',
    'write_buffer.c',
)

# Debian's librocksdb-dev ships no pkg-config file.
rocksdb_dep = cc.find_library('rocksdb', has_headers: 'rocksdb/c.h')
# Its version is only in a C++ header, so this tests for a function that older versions lack.
if not cc.has_function('rocksdb_disable_manual_compaction', dependencies: rocksdb_dep)
    error('Gramme needs RocksDB 7.8 or later. See docs/installation.md for the supported systems.')
endif

gr_store_deps = [gr_base_dep, rocksdb_dep, dependency('liblz4'), thread_dep]
gr_store_lib = static_library(
    'gr_store',
    gr_store_sources,
    include_directories: inc,
    dependencies: gr_store_deps,
)
gr_store_dep = declare_dependency(
    include_directories: inc,
    link_with: gr_store_lib,
    dependencies: gr_store_deps,
)
