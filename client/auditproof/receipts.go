package auditproof

import (
	"fmt"
	"strings"
)

// MaxReceipts is the most receipts that one file may contain. No approval request covers more digests.
const MaxReceipts = 1000

const receiptHeader = "c2sp.org/tlog-proof@"

// OpenReceipts verifies a file that contains one or more receipts, such as the output of "signet approval receipts".
// It fails unless every receipt is valid. Errors include those of [Trust.OpenReceipt].
func (t *Trust) OpenReceipts(saved []byte) ([]*Receipt, error) {
	text, err := plain(saved)
	if err != nil {
		return nil, err
	}
	parts := strings.SplitN(text, "\n"+receiptHeader, MaxReceipts+1)
	if len(parts) > MaxReceipts {
		return nil, fmt.Errorf("the file has more than %d receipts", MaxReceipts)
	}

	var receipts []*Receipt
	for i, part := range parts {
		if i > 0 {
			part = receiptHeader + part
		}

		receipt, err := t.OpenReceipt([]byte(part))
		if err != nil {
			if len(parts) > 1 {
				err = fmt.Errorf("receipt %d of %d: %w", i+1, len(parts), err)
			}
			return nil, err
		}
		receipts = append(receipts, receipt)
	}
	return receipts, nil
}
