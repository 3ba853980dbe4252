// The handlers of each message type and each call kind. Private to core.
#ifndef GR_CORE_HANDLERS_H
#define GR_CORE_HANDLERS_H

#include "core/inside.h"

typedef void gr_message_handler(
    struct gr_node *node, uint16_t peer, const struct gr_message *message);

struct gr_call_handlers {
    uint64_t answers; // bit t: `answer` accepts messages of type t
    void (*answer)(struct gr_node *node, struct gr_call *call, uint16_t peer,
        const struct gr_message *message);
    void (*link_down)(struct gr_node *node, struct gr_call *call, uint16_t peer);
    void (*silence)(struct gr_node *node, struct gr_call *call, uint16_t peer);
    void (*timer)(struct gr_node *node, struct gr_call *call);
};

// Indexed by enum gr_message_type and by enum gr_call_kind. Each handler may free the call.
extern gr_message_handler *const gr_message_handlers[GR_MSG_TYPE_COUNT];
extern const struct gr_call_handlers gr_call_handlers[];

#endif
