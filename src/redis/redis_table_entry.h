// Abbreviations for the entries of the command table. Only redis_table.c may include this file.
#ifndef GR_REDIS_REDIS_TABLE_ENTRY_H
#define GR_REDIS_REDIS_TABLE_ENTRY_H

#include "redis/redis_inside.h"

// clang-format off
#define READ (GR_REDIS_READ)
#define WRITE (GR_REDIS_WRITE)
#define FAST (GR_REDIS_FAST)
#define BARRIER (GR_REDIS_BARRIER)
#define KEYS (GR_REDIS_KEYSPACE)
#define HASH (GR_REDIS_HASH)
#define SET (GR_REDIS_SET)
#define ZSET (GR_REDIS_ZSET)
#define LIST (GR_REDIS_LIST)
#define IF (GR_REDIS_CONDITION)
#define BATCH (GR_REDIS_BATCH | GR_REDIS_BARRIER)
#define SCRIPT (GR_REDIS_SCRIPT | GR_REDIS_BARRIER)
#define ATOMIC (GR_REDIS_ATOMIC | GR_REDIS_BARRIER)
#define TAKES (GR_REDIS_TAKES)
#define BLOCKING (GR_REDIS_WRITE | GR_REDIS_TAKES | GR_REDIS_BLOCKS | ATOMIC)
#define BITMAP (GR_REDIS_BITMAP)
#define HLL (GR_REDIS_HLL)
#define CONN (GR_REDIS_CONNECTION | GR_REDIS_LOADING)
#define ADMIN (GR_REDIS_ADMIN | GR_REDIS_LOADING)
#define LOADING (GR_REDIS_LOADING)
#define OPEN (GR_REDIS_OPEN)
#define MULTI (GR_REDIS_TRANSACTION)
#define RISK (GR_REDIS_DANGEROUS)
#define WHOLE (GR_REDIS_WHOLE)
#define BUCKET (GR_REDIS_BUCKET)
#define PUBSUB (GR_REDIS_PUBSUB)
#define ANY_BUCKET (GR_REDIS_WHOLE | GR_REDIS_ANY_BUCKET)
#define ONE_KEY .first = 1, .last = 1, .step = 1
#define ALL_KEYS .first = 1, .last = -1, .step = 1
#define COUNTED_KEYS(at) .counted = at, .first = 0, .last = 0, .step = 0
#define STORED_KEYS .counted = 2, .first = 1, .last = 1, .step = 1
#define KEYS_AT(from, to) .first = from, .last = to, .step = 1
#define DO_CALL(p, t) .prepare = gr_redis_prepare_##p, .take = gr_redis_take_##t
#define DO_CALLS(p, t, c) DO_CALL(p, t), .close = gr_redis_close_##c
#define DO_RUN(r) .run = gr_redis_run_##r
#define SUBS(array) .sub = array, .sub_count = GR_COUNT(array)
#define HOW(s) .syntax = s
#define TEXT(s, t) .since = s, .summary = t

// clang-format on

#endif
