// The peer protocol versions that this release supports.
//
// A feature that the previous release cannot read gets a constant here, with the value of the newest
// version. The feature is neither sent nor stored until gr_node_config.spoken has reached that constant.
// A constant that equals GR_SPOKEN_OLDEST is deleted, together with the code for the version before it.
#ifndef GR_CORE_DATA_SPOKEN_H
#define GR_CORE_DATA_SPOKEN_H

enum { GR_SPOKEN_OLDEST = 8, GR_SPOKEN_NEWEST = 9 };

enum {
    GR_SPOKEN_CHOSEN_N = 9,   // the metadata entry which records that the operator has set N
    GR_SPOKEN_METADATA = 9,   // catalogs, and the confirmation of changes
    GR_SPOKEN_MOVES = 9,      // messages say that their sender is writing a move
    GR_SPOKEN_SURVEY = 9,     // flush watermarks are collected
    GR_SPOKEN_REDO_LOG = 9,   // the store has a redo log
    GR_SPOKEN_KEPT_VALUE = 9, // a lock keeps a large string for its transaction
    GR_SPOKEN_TERMS = 9,      // commands on ordinary keys run in terms
    GR_SPOKEN_ORDER = 9,      // plain reads and writes pass the coordinator
    GR_SPOKEN_ACK_LIST = 9,   // an ACK may list further calls
    GR_SPOKEN_SCAN_SUM = 9,   // a SCAN may be answered with a comparison of checksums
};

#endif
