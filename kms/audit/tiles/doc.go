// Package tiles serves the checkpoints and hash tiles of all nodes' audit logs to monitors
// (c2sp.org/tlog-tiles).
//
// It serves no records, and so no entry bundles. A read has one audit record like any other, and never
// causes a checkpoint or a repair. So a monitor sees its own reads only with the next regular
// checkpoint, and following them costs one tile for 256.
//
// Invariant: a tile is served only if it leads to a head that the cluster has accepted.
//
// Start reading at [Service.Tile].
package tiles
