// The cluster secrets that a node holds: one, or two while the secret is being rotated.
#ifndef GR_WIRE_SECRETS_H
#define GR_WIRE_SECRETS_H

#include "wire/mac.h"

enum { GR_SECRETS_MAX = 2, GR_SECRET_FIRST = 1 };

struct gr_secret {
    uint8_t number; // GR_SECRET_FIRST is the secret with which the cluster was created
    uint8_t key[GR_MAC_SECRET_BYTES];
};

struct gr_secrets {
    uint8_t count;
    struct gr_secret secret[GR_SECRETS_MAX]; // the oldest first
};

static inline const struct gr_secret *gr_secrets_newest(const struct gr_secrets *secrets)
{
    return &secrets->secret[secrets->count - 1];
}

// NULL: there is none with this number.
static inline const struct gr_secret *gr_secrets_find(
    const struct gr_secrets *secrets, uint8_t number)
{
    for (uint8_t i = 0; i < secrets->count; i++)
        if (secrets->secret[i].number == number)
            return &secrets->secret[i];
    return NULL;
}

#endif
