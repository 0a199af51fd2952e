package seal

import (
	"bytes"
	"crypto/subtle"
	"encoding/binary"
	"fmt"
)

// ShareInfo identifies a share without revealing its value.
type ShareInfo struct {
	Index      int    // the share's number, starting at 1
	Generation uint32 // version of the set of shares: 1 at init, incremented by a rekey
}

// Check verifies that text is one of the record's shares, without counting it toward an unseal. It
// accepts base64 and upper- or lower-case hex, and ignores surrounding white space.
//
// Errors: ErrRecord and the ErrShare* errors, though never ErrShareRepeated.
func (r *Record) Check(text string) (ShareInfo, error) {
	raw, err := r.verify(text)
	if err != nil {
		return ShareInfo{}, err
	}
	defer clear(raw[:])
	return ShareInfo{Index: int(raw[offIndex]), Generation: r.Generation}, nil
}

// verify decodes and verifies a share. The caller must wipe the result.
//
// The checks are ordered to give the most useful error. The encoding and checksum come first, so
// that no damaged field is trusted. Next come the cluster and generation, and finally the
// commitment. Only the commitment proves that the share is genuine.
func (r *Record) verify(text string) (*shareBytes, error) {
	if err := r.validate(); err != nil {
		return nil, err
	}
	raw, err := decodeShare(text)
	if err != nil {
		return nil, err
	}
	if err := r.checkShare(raw); err != nil {
		clear(raw[:])
		return nil, err
	}
	return raw, nil
}

func (r *Record) checkShare(raw *shareBytes) error {
	index := int(raw[offIndex])
	plausible := index >= 1 && index <= r.Shares
	if subtle.ConstantTimeCompare(checksum(raw), raw[offSum:]) != 1 {
		if plausible {
			return fmt.Errorf("%w (it is labeled as share %d)", ErrShareDamaged, index)
		}
		return ErrShareDamaged
	}
	if raw[0] != shareVersion {
		return fmt.Errorf("%w (share version %d, this release reads %d)", ErrShareVersion, raw[0], shareVersion)
	}
	if want := clusterTag(r.ClusterID); !bytes.Equal(raw[offTag:offGeneration], want) {
		return fmt.Errorf("%w (its cluster tag is %x, this cluster's is %x)", ErrShareForeign, raw[offTag:offGeneration], want)
	}
	if g := binary.BigEndian.Uint32(raw[offGeneration:]); g != r.Generation {
		err, advice := ErrShareGeneration, "a rekey has replaced it"
		if g > r.Generation {
			err, advice = ErrShareNewer, "if its rekey finished, this node's data is older than the share; a restarted node catches up once a quorum of nodes is running, sealed or not; "+
				"if that rekey was interrupted before verification or canceled, the old shares are still the valid ones"
		}
		return fmt.Errorf("%w (share %d is from generation %d, expected %d): %s", err, index, g, r.Generation, advice)
	}
	if !plausible {
		return fmt.Errorf("%w (it is share %d, but there are only %d)", ErrShareIndex, index, r.Shares)
	}
	got := commitment(r.ClusterID, r.Generation, index, raw[offValue:offSum])
	if subtle.ConstantTimeCompare(got, r.Commitments[index-1]) != 1 {
		return fmt.Errorf("%w (it is labeled as share %d)", ErrShareWrong, index)
	}
	return nil
}
