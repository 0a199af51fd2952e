package audit

import (
	"math"

	"golang.org/x/sys/unix"
)

const (
	// ampleSpace is the free space that a log with KeepSize tries to leave. It is above TotalsBuildSpace, and above the
	// space at which the alarm disk_low clears by default.
	ampleSpace = 5 << 29

	// workingSpace is enough to unseal and to announce pruning, even if Raft's log and its reserve share the disk.
	workingSpace = 16 << 20

	// bytesPerInode is the size of a hash tile. Nearly all files of a log are tiles.
	bytesPerInode = 8 << 10
)

// diskSpace describes a file system. Both numbers of inodes are 0 if they aren't limited.
type diskSpace struct {
	size, free         int64 // in bytes
	inodes, freeInodes int64
}

// shortfall returns how many bytes of the log would have to go before the disk has room again. A small disk has room
// while a quarter of it is free.
func (d diskSpace) shortfall() int64 {
	lackingBytes := min(ampleSpace, d.size/4) - d.free
	lackingInodes := max(0, d.inodes/8-d.freeInodes)

	return max(lackingBytes, lackingInodes*bytesPerInode)
}

// space returns the space that this process may use. After an error, the result describes a disk with plenty of room.
func (d *directory) space() (diskSpace, error) {
	var st unix.Statfs_t
	if err := unix.Fstatfs(int(d.self.Fd()), &st); err != nil {
		return diskSpace{free: math.MaxInt64}, err
	}

	blocks := st.Bavail
	if unix.Geteuid() == 0 {
		blocks = st.Bfree // unlike Bavail, Bfree includes the blocks that the file system reserves for root
	}
	disk := diskSpace{size: int64(st.Blocks) * int64(st.Bsize), free: int64(blocks) * int64(st.Bsize)}

	// Some network file systems report 0 or -1 instead of a number.
	if 0 < st.Ffree && st.Ffree <= st.Files && st.Files < 1<<48 {
		disk.inodes = int64(st.Files)
		disk.freeInodes = int64(st.Ffree)
	}
	return disk, nil
}

// free returns the disk space that this process may use, in bytes.
func (d *directory) free() (int64, error) {
	disk, err := d.space()
	return disk.free, err
}
