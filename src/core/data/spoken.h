// The peer protocol versions that this release supports.
//
// A feature that the previous release cannot read gets a constant here, with the value of the newest
// version. The feature is neither sent nor stored until gr_node_config.spoken has reached that constant.
// A constant that equals GR_SPOKEN_OLDEST is deleted, together with the code for the version before it.
#ifndef GR_CORE_DATA_SPOKEN_H
#define GR_CORE_DATA_SPOKEN_H

enum { GR_SPOKEN_OLDEST = 7, GR_SPOKEN_NEWEST = 8 };

enum {
    GR_SPOKEN_OVERLAP = 8, // write_order = overlap
    GR_SPOKEN_TIME = 8,    // lock grants and commits carry the latest value of TIME
    GR_SPOKEN_SENT = 8,    // a command carries the time at which it was sent
    GR_SPOKEN_REPORT = 8,  // an acknowledgement repeats the report of missed increments
    GR_SPOKEN_MARKS = 8,   // an owner says that it may have missed writes
    GR_SPOKEN_QUIET = 8,   // a node says that it has no light connections
    GR_SPOKEN_HEALTH = 8,  // checks of slow members, and claims that can be declined
    GR_SPOKEN_STREAM = 8,  // staged copies, TRIM, SEEN and GR_PART_WHOLE
    GR_SPOKEN_SPLIT = 8,   // the store keeps a string apart from its header
    GR_SPOKEN_LISTING = 8, // replicas filter a listing
    GR_SPOKEN_TOUCH = 8,   // a TTL update is sent without its value
    GR_SPOKEN_PLAN = 8,    // a staged plan has R, W and the stores to remove
    GR_SPOKEN_RELAY = 8,   // published messages pass through a third node
    GR_SPOKEN_STRICT = 8,  // strict keys
};

#endif
