// gramme import: chooses between a file, one copy of a live Redis, following it, the cut-over and a comparison.
#include "bin/import/verify.h"

static int import_file(struct gr_importer *importer, const char *path)
{
    struct gr_infile in, copy = {0};
    int code = gr_infile_open(&in, path);
    if (code == GR_EXIT_OK && in.size == 0)
        code = gr_infile_spool(&in, &copy); // importer-2
    if (code == GR_EXIT_OK)
        code = gr_importer_load_file(importer, in.size > 0 ? &in : &copy, true);
    gr_infile_close(&in);
    gr_infile_close(&copy);
    return code;
}

static int copy_once(struct gr_source *source)
{
    struct gr_importer *importer = source->importer;
    int code = GR_EXIT_OK;
    for (uint16_t i = 0; i < source->shard_count && code == GR_EXIT_OK; i++) {
        struct gr_infile snapshot;
        code = gr_stream_start(source, &source->shard[i], &snapshot);
        if (code == GR_EXIT_OK && snapshot.file != NULL)
            code = gr_importer_load_file(importer, &snapshot, false);
        gr_infile_close(&snapshot);
    }
    if (code != GR_EXIT_OK || !source->scans)
        return code != GR_EXIT_OK ? code : gr_source_check_slots(source);
    importer->only_checks = importer->options->dry_run;
    gr_progress_begin("import", 0, 0);
    code = gr_copy_all(source, 0, NULL);
    code = code != GR_EXIT_OK ? code : gr_health_check(source);
    if (importer->stopped > 0) // a partial key may have to be deleted
        (void)gr_loader_flush(&importer->loader);
    return code == GR_EXIT_OK && importer->stopped > 0 ? GR_EXIT_ERROR : code;
}

static int import_live(struct gr_importer *importer, const char *url)
{
    struct gr_source source;
    int code = gr_source_open(&source, importer, url);
    code = code != GR_EXIT_OK ? code : gr_health_begin(&source);
    if (code == GR_EXIT_OK && importer->options->verify)
        code = gr_verify(&source);
    else if (code == GR_EXIT_OK)
        code = importer->options->follow ? gr_follow(&source) : copy_once(&source);
    gr_health_report_evictions(&source);
    gr_source_close(&source);
    return code;
}

static int finish(const struct gr_target *target, const char *url)
{
    struct gr_source source = {0};
    int code = url == NULL ? GR_EXIT_OK : gr_source_parse(&source, url);
    if (code == GR_EXIT_OK)
        code = gr_finish_ask(target->id, url == NULL ? NULL : source.address);
    gr_source_close(&source);
    return code;
}

// A database in the URL is the same as --db.
static int take_database(struct gr_options *options, const char *url)
{
    struct gr_source source = {0};
    int code = gr_source_parse(&source, url);
    if (source.database != NULL && options->db != NULL && strcmp(source.database, options->db) != 0)
        code = gr_report(GR_EXIT_USAGE, "the URL and --db name different databases");
    options->db = source.database != NULL ? source.database : options->db;
    gr_source_close(&source);
    return code;
}

int gr_verb_import(const struct gr_options *options, int argc, char **argv)
{
    const char *from = argc > 0 ? argv[0] : NULL;
    bool is_live = from != NULL && gr_source_is_url(from);
    if (from == NULL && !options->finish)
        return gr_report(
            GR_EXIT_USAGE, "name an RDB file or a redis:// URL\n  See `gramme help import`.");
    if (from != NULL && !is_live && (options->follow || options->scan || options->finish))
        return gr_report(
            GR_EXIT_USAGE, "--follow, --scan and --finish need a redis:// or rediss:// URL");
    if (options->follow + options->dry_run + options->finish > 1)
        return gr_report(GR_EXIT_USAGE, "--follow, --dry-run and --finish exclude each other");
    if (options->keep && (options->follow || options->finish || options->verify))
        return gr_report(GR_EXIT_USAGE, "--keep excludes --follow, --finish and --verify");
    if (options->verify && (!is_live || options->follow || options->dry_run || options->finish ||
                               options->replace || options->resume))
        return gr_report(GR_EXIT_USAGE,
            "--verify needs a URL, and excludes --follow, --finish, --dry-run, --replace and --resume");
    struct gr_options selected = *options;
    int code = is_live ? take_database(&selected, from) : GR_EXIT_OK;
    if (code != GR_EXIT_OK)
        return code;
    struct gr_importer importer;
    code = gr_importer_open(&importer, &selected);
    if (code == GR_EXIT_OK && options->finish) {
        code = finish(&importer.target, from);
    } else if (code == GR_EXIT_OK && options->verify) {
        code = import_live(&importer, from);
    } else if (code == GR_EXIT_OK) {
        gr_report_on_interrupt("continue with --resume");
        code = is_live ? import_live(&importer, from) : import_file(&importer, from);
        code = gr_importer_report(&importer, code);
    }
    gr_importer_close(&importer);
    return code;
}
