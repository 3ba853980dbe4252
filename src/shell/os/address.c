// Addresses as people write them; see address.h.
#include "shell/os/address.h"

#include <arpa/inet.h>
#include <netdb.h>
#include <netinet/in.h>
#include <stdio.h>
#include <string.h>

#include "base/hash.h"
#include <strings.h>

static bool parse_port(const char *text, uint16_t *ret_port)
{
    uint32_t port = 0;
    size_t digits = 0;
    for (; text[digits] >= '0' && text[digits] <= '9' && digits < 6; digits++)
        port = port * 10 + (uint32_t)(text[digits] - '0');
    if (digits == 0 || text[digits] != '\0' || port == 0 || port > UINT16_MAX)
        return false;
    *ret_port = (uint16_t)port;
    return true;
}

bool gr_address_parse(const char *text, struct gr_address *ret)
{
    struct gr_address address = {0};
    const char *host = text, *host_end = NULL, *colon = NULL;
    if (text[0] == '[') {
        host = text + 1;
        host_end = strchr(text, ']');
        colon = host_end != NULL && host_end[1] == ':' ? host_end + 1 : NULL;
    } else {
        host_end = colon = strchr(text, ':');
    }
    if (colon == NULL || host_end == host || !parse_port(colon + 1, &address.port))
        return false;
    size_t size = (size_t)(host_end - host);
    if (size >= sizeof(address.host))
        return false;
    for (size_t i = 0; i < size; i++)
        if (host[i] <= ' ' || host[i] > '~' || host[i] == '/')
            return false;
    memcpy(address.host, host, size);
    *ret = address;
    return true;
}

static bool is_there(const struct gr_addresses *addresses, const struct sockaddr_storage *one)
{
    for (uint8_t i = 0; i < addresses->count; i++)
        if (memcmp(&addresses->at[i], one, sizeof(*one)) == 0)
            return true;
    return false;
}

const char *gr_address_find(const struct gr_address *address, struct gr_addresses *ret)
{
    struct addrinfo hints = {.ai_socktype = SOCK_STREAM, .ai_flags = AI_NUMERICSERV}, *found = NULL;
    char port[8];
    snprintf(port, sizeof(port), "%u", address->port);
    int failed = getaddrinfo(address->host, port, &hints, &found);
    if (failed != 0)
        return gai_strerror(failed);
    memset(ret, 0, sizeof(*ret));
    for (const struct addrinfo *at = found; at != NULL && ret->count < GR_ADDRESSES_MAX;
        at = at->ai_next) {
        struct sockaddr_storage one = {0};
        memcpy(&one, at->ai_addr, GR_MIN(at->ai_addrlen, sizeof(one)));
        if (!is_there(ret, &one))
            ret->at[ret->count++] = one;
    }
    freeaddrinfo(found);
    return NULL;
}

bool gr_address_is_name(const struct gr_address *address)
{
    struct in6_addr number;
    return inet_pton(AF_INET, address->host, &number) != 1 &&
           inet_pton(AF_INET6, address->host, &number) != 1 &&
           strcasecmp(address->host, "localhost") != 0;
}

bool gr_addresses_are_loopback(const struct gr_addresses *addresses)
{
    for (uint8_t i = 0; i < addresses->count; i++)
        if (!gr_address_is_loopback((const struct sockaddr *)&addresses->at[i]))
            return false;
    return true;
}

bool gr_address_is_loopback(const struct sockaddr *address)
{
    if (address->sa_family == AF_INET) {
        struct sockaddr_in in;
        memcpy(&in, address, sizeof(in));
        return ntohl(in.sin_addr.s_addr) >> 24 == 127;
    }
    if (address->sa_family != AF_INET6)
        return false;
    struct sockaddr_in6 in6;
    memcpy(&in6, address, sizeof(in6));
    if (IN6_IS_ADDR_V4MAPPED(&in6.sin6_addr))
        return in6.sin6_addr.s6_addr[12] == 127;
    return IN6_IS_ADDR_LOOPBACK(&in6.sin6_addr);
}

bool gr_address_is_any(const struct sockaddr *address)
{
    if (address->sa_family == AF_INET) {
        struct sockaddr_in in;
        memcpy(&in, address, sizeof(in));
        return in.sin_addr.s_addr == htonl(INADDR_ANY);
    }
    struct sockaddr_in6 in6;
    if (address->sa_family != AF_INET6)
        return false;
    memcpy(&in6, address, sizeof(in6));
    return IN6_IS_ADDR_UNSPECIFIED(&in6.sin6_addr);
}

void gr_address_format(const struct sockaddr *address, char ret[GR_ADDRESS_TEXT_BYTES])
{
    char host[INET6_ADDRSTRLEN];
    snprintf(ret, GR_ADDRESS_TEXT_BYTES, "?");
    if (address->sa_family == AF_INET) {
        struct sockaddr_in in;
        memcpy(&in, address, sizeof(in));
        if (inet_ntop(AF_INET, &in.sin_addr, host, sizeof(host)) != NULL)
            snprintf(ret, GR_ADDRESS_TEXT_BYTES, "%s:%u", host, ntohs(in.sin_port));
    } else if (address->sa_family == AF_INET6) {
        struct sockaddr_in6 in6;
        memcpy(&in6, address, sizeof(in6));
        if (inet_ntop(AF_INET6, &in6.sin6_addr, host, sizeof(host)) != NULL)
            snprintf(ret, GR_ADDRESS_TEXT_BYTES, "[%s]:%u", host, ntohs(in6.sin6_port));
    }
}

uint64_t gr_address_source(const char *text)
{
    struct gr_address address;
    struct in6_addr v6;
    if (!gr_address_parse(text, &address))
        return 0;
    bool wide = inet_pton(AF_INET6, address.host, &v6) == 1 && !IN6_IS_ADDR_V4MAPPED(&v6);
    return gr_hash64(wide ? gr_bytes(&v6, 8) : gr_bytes_text(address.host), 0);
}
