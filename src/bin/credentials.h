// The connection parameters of the `gramme` command: node address, trusted CAs, user and password.
// Options override environment variables, which override the credentials file.
#ifndef GR_BIN_CREDENTIALS_H
#define GR_BIN_CREDENTIALS_H

#include <limits.h>

#include "bin/options.h"

enum { GR_PASSWORD_BYTES = 65 };

// Fills in at, user, password and tls_ca where they are NULL. Returns an exit code, having said why.
int gr_credentials_load(struct gr_options *options);
// Where the file is if no option says so. False: nowhere.
bool gr_credentials_path(char ret[PATH_MAX]);
// Writes those of the four that are not NULL, and makes the folders above. False: `why` (GR_WHY_BYTES) has one sentence.
bool gr_credentials_write(const char *path, const struct gr_options *options, char *why);
void gr_credentials_invent(char ret_password[GR_PASSWORD_BYTES]);

#endif
