package apitest_test

import (
	"fmt"

	"github.com/signet-kms/signet/api/apitest"
)

// Encryption limits of the smallLimits build. In production, a key version allows 2^32 encryptions
// and rotates at 2^31, and nodes reserve encryptions in blocks of 2^12 to 2^20.
const (
	encryptionLimit = 1 << 15
	rotateThreshold = 1 << 11 // far below the limit, to leave time for the rotation to finish
	encryptionBlock = 256
)

// smallLimits is a build with limits that a test can reach: a dead-server threshold as low as one
// second, few encryptions per key version, and online restores of 512 KiB instead of 1 GiB. The
// limits are unrelated, but share a build because each build takes seconds.
var smallLimits = apitest.Changed(
	apitest.Edit{File: "kms/members/autopilot_config.go", Old: "minDeadAfter         = time.Minute", New: "minDeadAfter  = time.Second"},
	apitest.Edit{File: "kms/state/stored/key.go", Old: "MaxEncryptions    = 1 << 32", New: fmt.Sprint("MaxEncryptions    = ", encryptionLimit)},
	apitest.Edit{File: "kms/state/stored/key.go", Old: "RotateEncryptions = 1 << 31", New: fmt.Sprint("RotateEncryptions = ", rotateThreshold)},
	apitest.Edit{File: "kms/transit/budget.go", Old: "firstBlock = 1 << 12", New: "firstBlock = 64"},
	apitest.Edit{File: "kms/transit/budget.go", Old: "maxBlock   = 1 << 20", New: fmt.Sprint("maxBlock   = ", encryptionBlock)},
	apitest.Edit{File: "kms/state/restore.go", Old: "MaxStagedPieces = 4096 ", New: "MaxStagedPieces = 2 "},
	apitest.Edit{File: "kms/state/restore.go", Old: "piecesAtLevel1  = 1024 ", New: "piecesAtLevel1  = 1 "},
)
