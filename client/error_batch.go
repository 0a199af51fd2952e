package client

import (
	"fmt"

	"github.com/go-json-experiment/json"

	"github.com/signet-kms/signet/client/wire"
)

// readFailedBatch describes a batch with failed items, for a call that can't return its results, such as [Client.Raw].
// It never quotes the body, which may contain the other items' plaintexts.
func (e *Error) readFailedBatch(body []byte) {
	var envelope wire.Envelope[wire.BatchData[wire.ItemError]]
	if json.Unmarshal(body, &envelope) != nil {
		return
	}
	e.RequestID = envelope.RequestID
	e.Errors = envelope.Errors

	for i, item := range envelope.Data.BatchResults {
		if item.Error == "" {
			continue
		}

		e.Code = item.Code
		if len(e.Errors) == 0 { // servers up to 0.8.0 send no summary
			e.Errors = []string{fmt.Sprintf("the batch item at index %d failed: %s", i, item.Error)}
		}
		return
	}
}
