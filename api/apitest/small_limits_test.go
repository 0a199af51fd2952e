package apitest_test

import (
	"fmt"

	"github.com/signet-kms/signet/api/apitest"
)

// Encryption limits of the smallLimits build. In production, a key version allows 2^32 encryptions
// and rotates at 2^31, and nodes reserve encryptions in blocks of 2^12 to 2^20.
const (
	encryptionLimit = 1 << 15
	rotateThreshold = 1 << 11 // far below encryptionLimit, so that the key rotates before it is exhausted
	encryptionBlock = 256
)

// smallLimits is a server build with three limits lowered so that tests can reach them. Autopilot's
// dead-server threshold may be one second. A key version allows only a few encryptions. An online
// restore is limited to 512 KiB instead of 1 GiB. These unrelated limits share one build to save
// compile time.
var smallLimits = apitest.Changed(
	apitest.Edit{File: "kms/members/autopilot_config.go", Old: "minDeadAfter         = time.Minute", New: "minDeadAfter  = time.Second"},
	apitest.Edit{File: "kms/state/stored/key.go", Old: "MaxEncryptions    = 1 << 32", New: fmt.Sprint("MaxEncryptions    = ", encryptionLimit)},
	apitest.Edit{File: "kms/state/stored/key.go", Old: "RotateEncryptions = 1 << 31", New: fmt.Sprint("RotateEncryptions = ", rotateThreshold)},
	apitest.Edit{File: "kms/transit/budget.go", Old: "firstBlock = 1 << 12", New: "firstBlock = 64"},
	apitest.Edit{File: "kms/transit/budget.go", Old: "maxBlock   = 1 << 20", New: fmt.Sprint("maxBlock   = ", encryptionBlock)},
	apitest.Edit{File: "kms/state/restore.go", Old: "MaxStagedPieces = 4096 ", New: "MaxStagedPieces = 2 "},
	apitest.Edit{File: "kms/state/restore.go", Old: "piecesAtLevel1  = 1024 ", New: "piecesAtLevel1  = 1 "},
)
