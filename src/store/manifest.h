// A manifest for a RocksDB directory that has lost its own.
#ifndef GR_STORE_MANIFEST_H
#define GR_STORE_MANIFEST_H

// Makes all tables in `dir` a store that can be scanned read-only. Returns 0 or an errno.
int gr_manifest_write(const char *dir);

#endif
