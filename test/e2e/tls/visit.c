// libgramme with a CA and a user: visit ADDRESS CA USER PASSWORD KEY VALUE. Prints what it reads back, or the error.
#include <stdio.h>

#include "gramme/gramme.h"

int main(int argc, char **argv)
{
    if (argc != 7)
        return 2;
    struct gramme *client = gramme_open(argv[1], 0);
    struct gramme_bytes key = gramme_text(argv[5]);
    struct gramme_value read;
    gramme_use_tls(client, argv[2]);
    gramme_use_login(client, argv[3], argv[4]);
    enum gramme_outcome outcome =
        gramme_put(client, key, gramme_text(""), gramme_text(argv[6]), NULL, NULL);
    if (outcome == GRAMME_OK) {
        gramme_use_login(client, argv[3], argv[4]); // the next connection resumes
        outcome = gramme_get(client, key, NULL, &read);
    }
    if (outcome == GRAMME_OK && read.count > 0)
        puts(read.value[0].data);
    else if (outcome == GRAMME_REJECTED)
        printf("%s %s\n", gramme_error_word(client), gramme_error(client));
    gramme_close(client);
    return 0;
}
