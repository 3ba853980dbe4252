// Addresses as people write them: host:port, [v6]:port.
#ifndef GR_SHELL_ADDRESS_H
#define GR_SHELL_ADDRESS_H

#include <sys/socket.h>

#include "base/base.h"

enum { GR_ADDRESS_HOST_BYTES = 256, GR_ADDRESS_TEXT_BYTES = 64, GR_ADDRESSES_MAX = 8 };

struct gr_address {
    char host[GR_ADDRESS_HOST_BYTES];
    uint16_t port; // never 0
};

// False when the text is no address; *ret is untouched then. Nothing is looked up.
bool gr_address_parse(const char *text, struct gr_address *ret);
// What a host stands for: a name may have several addresses, in the order of the system's choice.
struct gr_addresses {
    struct sockaddr_storage at[GR_ADDRESSES_MAX];
    uint8_t count; // at least 1
};

// Looks the host up, and may wait for that: for start and tests only. NULL, or why not in the
// system's words. No address is there twice; of more than GR_ADDRESSES_MAX the last are left out.
const char *gr_address_find(const struct gr_address *address, struct gr_addresses *ret);
// The host is a name that some file or server gives a meaning: no number, and not localhost.
bool gr_address_is_name(const struct gr_address *address);
// All of them are of loopback.
bool gr_addresses_are_loopback(const struct gr_addresses *addresses);
// 127.0.0.0/8 and ::1, also as v4 in v6: nobody outside this machine can reach it.
bool gr_address_is_loopback(const struct sockaddr *address);
// It means all addresses of a machine: good to listen on, no place to be found at.
bool gr_address_is_any(const struct sockaddr *address);
// "127.0.0.1:7379", "[::1]:7379"; "?" when it is neither v4 nor v6.
void gr_address_format(const struct sockaddr *address, char ret[GR_ADDRESS_TEXT_BYTES]);
// Of such a text: the same number for all ports of a v4 address, or of a v6 network of 64 bits.
uint64_t gr_address_source(const char *text);

#endif
