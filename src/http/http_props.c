// Reads and changes the properties of a bucket, and drops a bucket.
//
//   http_props-1  A property of Riak that has no meaning here is shown with Riak's default. Setting it
//       is accepted if that has no effect that an application could rely on, and refused otherwise.
//   http_props-2  A PUT changes all its properties or none.
//   http_props-3  Riak's `consistent` says whether the whole bucket is strict. Clients send false as its default, so that
//       value leaves other patterns alone.
//
// Owns nothing.
#include <jansson.h>

#include "api/json.h"
#include "http/http_inside.h"

static const char hooks[] = "commit hooks are not supported";
static const char search[] = "search is not supported";

// http_props-1.
static const struct foreign {
    const char *name;
    const char *shown;   // in JSON; NULL: it is not shown
    const char *refusal; // of a value that turns it on; NULL: it is ignored
} foreign[] = {
    {"big_vclock", "50", NULL},
    {"small_vclock", "50", NULL},
    {"old_vclock", "86400", NULL},
    {"young_vclock", "20", NULL},
    {"dvv_enabled", "true", NULL},
    {"chash_keyfun", "{\"mod\": \"riak_core_util\", \"fun\": \"chash_std_keyfun\"}", NULL},
    {"linkfun", "{\"mod\": \"riak_kv_wm_link_walker\", \"fun\": \"mapreduce_linkfun\"}", NULL},
    {"name", NULL, NULL},
    {"active", NULL, NULL},
    {"claimant", NULL, NULL},
    {"hll_precision", NULL, NULL},
    {"aae_tree_exclude", NULL, "anti-entropy covers every bucket"},
    {"node_confirms", NULL, "replicas are always on different nodes; use the property w"},
    {"sync_on_write", NULL, "use the property dw"},
    {"precommit", "[]", hooks},
    {"postcommit", "[]", hooks},
    {"search", "false", search},
    {"search_index", NULL, search},
    {"backend", NULL, "all buckets share one storage engine"},
    {"datatype", NULL, "Riak's data types are not supported"},
    {"write_once", NULL, "write-once buckets are not supported"},
    {"repl", NULL, "every bucket is replicated to all sites of the cluster"},
};

// http_props-3.
bool gr_http_is_consistent(const struct gr_http *http)
{
    const struct gr_pattern *all =
        gr_pattern_find(http->host.patterns, http->request.bucket, gr_bytes_text(GR_PATTERN_ALL));
    return all != NULL && gr_pattern_state(all) == GR_PATTERN_STRICT;
}

// bucket-5. The result is in `arena`.
static struct gr_reply with_words(
    const struct gr_http *http, const struct gr_reply *reply, struct gr_arena *arena)
{
    const struct gr_props *props = gr_buckets_find(http->host.buckets, http->request.bucket);
    struct gr_reply *value = gr_arena_array(arena, struct gr_reply, reply->count), map = *reply;
    for (uint32_t i = 0; i < reply->count; i++) {
        value[i] = reply->value[i];
        if (i % 2 == 1 && value[i].integer == 1 &&
            props->ones >> gr_prop_find(value[i - 1].text) & 1)
            value[i] = (struct gr_reply){.type = GR_REPLY_BULK, .text = gr_bytes_text("one")};
    }
    map.value = value;
    return map;
}

static void on_props(struct gr_http *http, const struct gr_reply *reply)
{
    struct gr_arena arena = {0};
    struct gr_reply shown =
        http->host.node(http->host.host).is_riak ? with_words(http, reply, &arena) : *reply;
    gr_text_add(&http->text, "{\"props\": ");
    gr_json_write_reply(&http->text, &shown);
    gr_arena_deinit(&arena);
    http->text.size--; // the closing brace
    for (size_t i = 0; i < GR_COUNT(foreign); i++)
        if (foreign[i].shown != NULL)
            gr_text_print(&http->text, ", \"%s\": %s", foreign[i].name, foreign[i].shown);
    gr_text_add(&http->text, gr_http_is_consistent(http) ? ", \"consistent\": true}}\n" : "}}\n");
    gr_http_send_json(http);
}

void gr_http_get_props(struct gr_http *http)
{
    const struct gr_bytes *bucket = &http->request.bucket;
    gr_http_call_text(http, GR_API_RUN, "GR.BUCKET GET", bucket, bucket->size > 0, on_props);
}

static void on_changed(struct gr_http *http, const struct gr_reply *reply)
{
    (void)reply;
    gr_http_respond(http, 204, GR_HTTP_EMPTY_TYPE, gr_bytes(NULL, 0));
}

void gr_http_change_bucket(struct gr_http *http)
{
    gr_http_call_text(
        http, GR_API_RUN, http->request.route->command, &http->request.bucket, 1, on_changed);
}

static const struct foreign *find_foreign(const char *name)
{
    for (size_t i = 0; i < GR_COUNT(foreign); i++)
        if (strcmp(foreign[i].name, name) == 0)
            return &foreign[i];
    return NULL;
}

static bool is_off(const char *name, const json_t *value)
{
    if (json_is_string(value))
        return strcmp(name, "sync_on_write") == 0 &&
               strcmp(json_string_value(value), "backend") == 0;
    return json_is_false(value) || json_is_null(value) ||
           (json_is_integer(value) && json_integer_value(value) == 0) ||
           (json_is_array(value) && json_array_size(value) == 0);
}

// Appends `strict` once for each pattern. `value` is that of `strict` or of `consistent`.
static void add_strict(
    struct gr_http *http, const json_t *value, struct gr_bytes *word, uint32_t *count)
{
    size_t patterns = json_array_size(value);
    for (size_t i = 0; i < GR_MAX(patterns, (size_t)1); i++) {
        const json_t *one = patterns > 0 ? json_array_get(value, i) : value;
        bool is_none = patterns == 0 && (json_is_null(one) || json_is_array(one));
        word[(*count)++] = gr_bytes_text("strict");
        word[(*count)++] = is_none ? gr_bytes_text("false") : gr_http_json_word(http, one);
    }
}

// http_props-3. False: the request has been answered.
static bool read_consistent(
    struct gr_http *http, const json_t *value, struct gr_bytes *word, uint32_t *count)
{
    if (json_is_true(value))
        add_strict(http, value, word, count);
    else if (!is_off("consistent", value))
        gr_http_fail(http, 400, "consistent must be true or false");
    else if (gr_http_is_consistent(http))
        add_strict(http, json_false(), word, count);
    return json_is_true(value) || is_off("consistent", value);
}

// http_props-3. A client has changed `consistent` to false in the document that it has read.
static bool is_overruled(const struct gr_http *http, const json_t *props)
{
    const json_t *patterns = json_object_get(props, "strict");
    const char *first = json_string_value(json_array_get(patterns, 0));
    return json_is_false(json_object_get(props, "consistent")) && gr_http_is_consistent(http) &&
           json_array_size(patterns) == 1 && first != NULL && strcmp(first, "*") == 0;
}

// Appends the names and values for GR.BUCKET SET. False: the request has been answered.
static bool read_props(struct gr_http *http, json_t *props, struct gr_bytes *word, uint32_t *count)
{
    for (void *at = json_object_iter(props); at != NULL; at = json_object_iter_next(props, at)) {
        const char *name = json_object_iter_key(at);
        const json_t *value = json_object_iter_value(at);
        const struct foreign *other = find_foreign(name);
        if (other != NULL && other->refusal != NULL && !is_off(name, value)) {
            gr_http_fail(http, 400, "the property %s cannot be set: %s", name, other->refusal);
            return false;
        }
        bool names_strict = strcmp(name, "strict") == 0;
        bool names_consistent = strcmp(name, "consistent") == 0;
        if (names_consistent && !read_consistent(http, value, word, count))
            return false;
        if (names_strict && !is_overruled(http, props))
            add_strict(http, value, word, count);
        if (other != NULL || names_strict || names_consistent ||
            strcmp(name, "strict_pending") == 0) // it is only shown
            continue;
        word[(*count)++] = gr_arena_copy(&http->arena, gr_bytes_text(name));
        word[(*count)++] =
            json_is_null(value) ? gr_bytes_text("default") : gr_http_json_word(http, value);
    }
    return true;
}

void gr_http_put_props(struct gr_http *http)
{
    json_t *root = gr_http_json_body(http);
    if (root == NULL)
        return;
    json_t *props = json_object_get(root, "props");
    size_t pairs = json_object_size(props) + json_array_size(json_object_get(props, "strict"));
    struct gr_bytes *word = gr_arena_array(&http->arena, struct gr_bytes, 3 + 2 * pairs);
    uint32_t count = 3;
    word[0] = gr_bytes_text("GR.BUCKET");
    word[1] = gr_bytes_text("SET");
    word[2] = http->request.bucket;
    if (!json_is_object(props))
        gr_http_fail(http, 400, "the body must have the form {\"props\": {...}}");
    else if (read_props(http, props, word, &count))
        gr_http_call(http, GR_API_RUN, word, count, on_changed); // http_props-2
    json_decref(root);
}
