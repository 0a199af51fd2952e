package client

import (
	"context"
	"fmt"
	"net/http"
	"net/url"
	"slices"

	"github.com/signet-kms/signet/client/wire"
)

// maxReceiptPages is the most digests that a request can have. Each page covers at least one.
const maxReceiptPages = 1000

// ApprovalReceipts returns a receipt for each digest that was signed under a request, from all pages. Package
// auditproof checks them. An unreachable node isn't an error, so check the result's Incomplete field.
//
// It requires read on the request's receipts path, and also sudo unless the caller is the requester.
func (t Transit) ApprovalReceipts(ctx context.Context, key, id string) (wire.ApprovalReceipts, error) {
	path, err := t.path("keys", key, "approvals", id, "receipts")
	if err != nil {
		return wire.ApprovalReceipts{}, err
	}

	var all wire.ApprovalReceipts
	request := call{method: http.MethodGet, path: path, lengthy: true}
	for range maxReceiptPages {
		page, err := fetch[wire.ApprovalReceipts](ctx, t.c, request)
		if err != nil {
			return wire.ApprovalReceipts{}, err
		}

		all.Receipts = append(all.Receipts, page.Receipts...)
		all.Missing = append(all.Missing, page.Missing...)
		all.Incomplete = all.Incomplete || page.Incomplete
		for _, problem := range page.Problems {
			if !slices.Contains(all.Problems, problem) {
				all.Problems = append(all.Problems, problem)
			}
		}

		if page.Next == "" {
			return all, nil
		}
		request.query = url.Values{"after": {page.Next}}
	}
	return wire.ApprovalReceipts{}, fmt.Errorf("%w: more than %d pages of receipts", ErrBadAnswer, maxReceiptPages)
}
