// The functions that the command table names, by source file.
#ifndef GR_REDIS_HANDLERS_H
#define GR_REDIS_HANDLERS_H

#include "redis/redis.h"

struct gr_redis_command;

#define GR_REDIS_PREPARE(name)                                                                     \
    void gr_redis_prepare_##name(struct gr_redis *session, struct gr_redis_command *cmd)
#define GR_REDIS_RUN(name)                                                                         \
    void gr_redis_run_##name(struct gr_redis *session, struct gr_redis_command *cmd)
#define GR_REDIS_TAKE(name)                                                                        \
    void gr_redis_take_##name(struct gr_redis *session, struct gr_redis_command *cmd,              \
        uint32_t index, const struct gr_result *result)
#define GR_REDIS_CLOSE(name)                                                                       \
    bool gr_redis_close_##name(struct gr_redis *session, struct gr_redis_command *cmd)

// redis_keys.c: one key
GR_REDIS_PREPARE(get);
GR_REDIS_PREPARE(describe);
GR_REDIS_TAKE(get);
GR_REDIS_TAKE(strlen);
GR_REDIS_TAKE(type);
GR_REDIS_PREPARE(set);
GR_REDIS_PREPARE(setex);
GR_REDIS_TAKE(set);
GR_REDIS_PREPARE(append);
GR_REDIS_TAKE(integer);
GR_REDIS_PREPARE(add);
GR_REDIS_TAKE(add);
GR_REDIS_PREPARE(getdel);
GR_REDIS_PREPARE(getex);
GR_REDIS_TAKE(getex);
GR_REDIS_PREPARE(setnx);
GR_REDIS_PREPARE(getrange);
GR_REDIS_PREPARE(setrange);
GR_REDIS_PREPARE(object);
GR_REDIS_TAKE(setnx);
GR_REDIS_TAKE(getrange);
GR_REDIS_TAKE(object);
// redis_elements.c: one hash or set
GR_REDIS_PREPARE(insert);
GR_REDIS_PREPARE(remove);
GR_REDIS_PREPARE(named);
GR_REDIS_PREPARE(whole);
GR_REDIS_PREPARE(matching);
GR_REDIS_TAKE(fields);
GR_REDIS_TAKE(there);
GR_REDIS_TAKE(hstrlen);
GR_REDIS_TAKE(count);
GR_REDIS_TAKE(whole);
GR_REDIS_TAKE(matching);
// redis_bounded.c
GR_REDIS_RUN(readonly);
GR_REDIS_RUN(readwrite);
// cluster/topology.c
GR_REDIS_RUN(cluster_info);
GR_REDIS_RUN(cluster_keyslot);
GR_REDIS_RUN(cluster_myid);
GR_REDIS_RUN(cluster_nodes);
GR_REDIS_RUN(cluster_shards);
GR_REDIS_RUN(cluster_slots);
// redis_random.c
GR_REDIS_PREPARE(any);
GR_REDIS_PREPARE(spop);
GR_REDIS_TAKE(any);
GR_REDIS_TAKE(spop);

// redis_set_inputs.c, redis_sets.c, redis_zsets.c: several sets
GR_REDIS_PREPARE(zsets);
GR_REDIS_CLOSE(zsets);
GR_REDIS_PREPARE(sets);
GR_REDIS_PREPARE(sintercard);
GR_REDIS_PREPARE(store);
GR_REDIS_TAKE(set_inputs);
GR_REDIS_CLOSE(sets);
// redis_expire.c: times
GR_REDIS_PREPARE(expire);
GR_REDIS_PREPARE(persist);
GR_REDIS_TAKE(ttl);
// redis_many.c: many keys
GR_REDIS_PREPARE(mget);
GR_REDIS_TAKE(mget);
GR_REDIS_CLOSE(mget);
GR_REDIS_PREPARE(mset);
GR_REDIS_TAKE(nothing);
GR_REDIS_CLOSE(ok);
GR_REDIS_PREPARE(exists);
GR_REDIS_TAKE(exists);
GR_REDIS_PREPARE(del);
GR_REDIS_TAKE(sum);
GR_REDIS_CLOSE(sum);
GR_REDIS_PREPARE(msetnx);
GR_REDIS_CLOSE(msetnx);
GR_REDIS_PREPARE(flush);
// redis_scan.c: a page of keys
GR_REDIS_PREPARE(scan);
GR_REDIS_TAKE(scan);
GR_REDIS_CLOSE(scan);
GR_REDIS_PREPARE(keys);
GR_REDIS_PREPARE(randomkey);
GR_REDIS_PREPARE(dbsize);
GR_REDIS_TAKE(dbsize);
GR_REDIS_CLOSE(keys);
GR_REDIS_CLOSE(randomkey);
GR_REDIS_CLOSE(dbsize);
GR_REDIS_PREPARE(gr_bucket_list);
GR_REDIS_CLOSE(gr_bucket_list);
// redis_bucket.c
GR_REDIS_RUN(gr_bucket_use);
GR_REDIS_RUN(gr_bucket_get);
GR_REDIS_RUN(gr_bucket_set);
GR_REDIS_RUN(gr_bucket_reset);
GR_REDIS_PREPARE(gr_bucket_drop);
GR_REDIS_TAKE(gr_bucket_drop);
// redis_move.c
GR_REDIS_PREPARE(rename);
GR_REDIS_PREPARE(copy);
GR_REDIS_TAKE(copy);
GR_REDIS_CLOSE(copy);
GR_REDIS_PREPARE(smove);
GR_REDIS_TAKE(smove);
GR_REDIS_CLOSE(smove);
// For `close`, which calls it until it returns true: replaces the key with these sorted members.
// `score` has the values of a sorted set, and is NULL for a set.
bool gr_redis_store_set(struct gr_redis *session, struct gr_redis_command *cmd,
    const struct gr_key *key, const struct gr_bytes *member, const struct gr_bytes *score,
    size_t count);
GR_REDIS_PREPARE(move);
// redis_zrange.c, with redis_move.c
GR_REDIS_PREPARE(zrangestore);
GR_REDIS_TAKE(zrangestore);
GR_REDIS_CLOSE(zrangestore);
// redis_pops.c, redis_block.c
GR_REDIS_PREPARE(bpop);
GR_REDIS_PREPARE(mpop);
GR_REDIS_TAKE(pop_first);
GR_REDIS_CLOSE(pop_first);
GR_REDIS_PREPARE(lmove);
GR_REDIS_TAKE(lmove);
GR_REDIS_RUN(client_unblock);
// redis_list_places.c
GR_REDIS_PREPARE(lpos);
GR_REDIS_TAKE(lpos);
GR_REDIS_PREPARE(linsert);
GR_REDIS_TAKE(linsert);
GR_REDIS_PREPARE(lset);
GR_REDIS_TAKE(lset);
// redis_bits.c, redis_bitfield.c
GR_REDIS_PREPARE(bit_range);
GR_REDIS_TAKE(bitcount);
GR_REDIS_TAKE(bitpos);
GR_REDIS_PREPARE(bitop);
GR_REDIS_TAKE(bitop);
GR_REDIS_CLOSE(bitop);
GR_REDIS_PREPARE(bit);
GR_REDIS_PREPARE(bitfield);
GR_REDIS_TAKE(bitfield);
// redis_hll.c
GR_REDIS_PREPARE(pfadd);
GR_REDIS_PREPARE(hll_union);
GR_REDIS_TAKE(hll_union);
GR_REDIS_CLOSE(pfcount);
GR_REDIS_CLOSE(pfmerge);
// redis_batch.c
GR_REDIS_RUN(multi);
GR_REDIS_RUN(discard);
GR_REDIS_RUN(unwatch);
GR_REDIS_RUN(exec);
GR_REDIS_PREPARE(watch);
GR_REDIS_TAKE(watch);
// redis_script.c
GR_REDIS_PREPARE(eval);
GR_REDIS_RUN(eval);
GR_REDIS_RUN(script_load);
GR_REDIS_RUN(script_exists);
GR_REDIS_RUN(script_flush);
// redis_wait.c: all replicas
GR_REDIS_PREPARE(wait);
GR_REDIS_RUN(wait);
GR_REDIS_PREPARE(waitaof);
GR_REDIS_RUN(waitaof);
// redis_context.c: our own
GR_REDIS_PREPARE(gr_get);
GR_REDIS_TAKE(gr_get);
GR_REDIS_PREPARE(gr_put);
GR_REDIS_PREPARE(gr_del);
GR_REDIS_TAKE(gr_put);
GR_REDIS_PREPARE(gr_ticket);
GR_REDIS_TAKE(gr_ticket);
GR_REDIS_PREPARE(gr_incr);
GR_REDIS_PREPARE(gr_explain);
GR_REDIS_TAKE(gr_explain);
GR_REDIS_RUN(gr_where);
GR_REDIS_RUN(gr_hints);
GR_REDIS_RUN(gr_hotkeys);
GR_REDIS_RUN(gr_link);
// redis_backup.c
GR_REDIS_RUN(gr_dump_info);
GR_REDIS_PREPARE(gr_dump_key);
GR_REDIS_TAKE(gr_dump_key);
GR_REDIS_PREPARE(gr_dump_moves);
GR_REDIS_TAKE(gr_dump_moves);
GR_REDIS_PREPARE(gr_dump_page);
GR_REDIS_TAKE(gr_dump_page);
GR_REDIS_PREPARE(gr_load);
GR_REDIS_RUN(gr_load);
GR_REDIS_TAKE(gr_load);
// redis_repair.c
GR_REDIS_RUN(gr_repair);
// redis_cluster.c
GR_REDIS_RUN(gr_cluster_cancel);
GR_REDIS_RUN(gr_cluster_commit);
GR_REDIS_RUN(gr_cluster_history);
GR_REDIS_RUN(gr_cluster_plan);
GR_REDIS_RUN(gr_cluster_ring);
GR_REDIS_RUN(gr_cluster_set);
GR_REDIS_RUN(gr_cluster_settings);
GR_REDIS_RUN(gr_cluster_show);
GR_REDIS_RUN(gr_cluster_stage);
GR_REDIS_RUN(gr_cluster_transfers);
// redis_admin.c: the connection
GR_REDIS_RUN(ping);
GR_REDIS_RUN(echo);
GR_REDIS_RUN(time);
GR_REDIS_RUN(hello);
GR_REDIS_RUN(select);
GR_REDIS_RUN(quit);
GR_REDIS_RUN(reset);
GR_REDIS_RUN(ok);
GR_REDIS_RUN(client_id);
GR_REDIS_RUN(client_setname);
GR_REDIS_RUN(client_getname);
GR_REDIS_RUN(client_setinfo);
GR_REDIS_RUN(client_info);
GR_REDIS_RUN(client_list);
GR_REDIS_RUN(client_reply);
GR_REDIS_RUN(config_get);
// redis_login.c, redis_acl.c, redis_permit.c, redis_guard.c: who gets in
GR_REDIS_PREPARE(acl_setuser);
GR_REDIS_RUN(auth);
GR_REDIS_RUN(acl_cat);
GR_REDIS_RUN(acl_deluser);
GR_REDIS_RUN(acl_dryrun);
GR_REDIS_RUN(acl_genpass);
GR_REDIS_RUN(acl_getuser);
GR_REDIS_RUN(acl_list);
GR_REDIS_RUN(acl_log);
GR_REDIS_RUN(acl_setuser);
GR_REDIS_RUN(acl_whoami);
GR_REDIS_RUN(gr_audit);
GR_REDIS_RUN(gr_log);
GR_REDIS_RUN(gr_tls);
GR_REDIS_RUN(gr_token);
// redis_collect.c, redis_lists.c, redis_zrange.c, redis_zset.c
GR_REDIS_TAKE(batch);
GR_REDIS_TAKE(total);
GR_REDIS_PREPARE(push);
GR_REDIS_PREPARE(lpop);
GR_REDIS_TAKE(lpop);
GR_REDIS_PREPARE(lrange);
GR_REDIS_PREPARE(lindex);
GR_REDIS_TAKE(lindex);
GR_REDIS_PREPARE(ltrim);
GR_REDIS_TAKE(ltrim);
GR_REDIS_PREPARE(lrem);
GR_REDIS_PREPARE(zrange);
GR_REDIS_TAKE(range);
GR_REDIS_PREPARE(zbetween);
GR_REDIS_PREPARE(zpop);
GR_REDIS_PREPARE(zadd);
GR_REDIS_TAKE(zadd);
GR_REDIS_TAKE(scores);
GR_REDIS_PREPARE(zrank);
GR_REDIS_TAKE(zrank);
// pubsub/publish.c, pubsub/subscribe.c
GR_REDIS_RUN(publish);
GR_REDIS_RUN(spublish);
GR_REDIS_RUN(subscribe);
GR_REDIS_RUN(unsubscribe);
GR_REDIS_RUN(pubsub_channels);
GR_REDIS_RUN(pubsub_numpat);
GR_REDIS_RUN(pubsub_numsub);
// redis_info.c
GR_REDIS_RUN(info);
// redis_monitor.c
GR_REDIS_RUN(slowlog_get);
GR_REDIS_RUN(slowlog_len);
GR_REDIS_RUN(slowlog_reset);
GR_REDIS_RUN(latency_latest);
GR_REDIS_RUN(latency_reset);
GR_REDIS_PREPARE(memory_usage);
GR_REDIS_TAKE(memory_usage);
GR_REDIS_RUN(role);
GR_REDIS_RUN(client_kill);
// redis_docs.c: what commands do
GR_REDIS_RUN(command_docs);
GR_REDIS_RUN(help);
// redis_command.c: COMMAND
GR_REDIS_RUN(command);
GR_REDIS_RUN(command_count);
GR_REDIS_RUN(command_info);
GR_REDIS_RUN(command_list);
GR_REDIS_RUN(command_getkeys);

#endif
