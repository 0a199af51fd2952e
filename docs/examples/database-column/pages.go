package main

import (
	"context"
	"errors"
	"fmt"
	"log"
	"maps"
	"math"
	"slices"
	"strings"

	"github.com/jackc/pgx/v5"

	"github.com/signet-kms/signet/client"
)

// A pageFunc processes one page of rows. The updates that it queues run in one transaction, unless it fails.
type pageFunc func(ids []int64, values []client.Value, updates *pgx.Batch) error

// eachPage reads a column of the tenant's rows, 1,000 at a time, so that its memory doesn't grow with the table. It
// omits NULLs and, if skip isn't empty, the values that begin with skip.
func (t tenant) eachPage(ctx context.Context, column, skip string, process pageFunc) error {
	query := fmt.Sprintf(`SELECT id, %[1]s FROM customers
		WHERE tenant = $1 AND id > $2 AND %[1]s IS NOT NULL ORDER BY id LIMIT 1000`, column)

	total := 0
	for last := int64(math.MinInt64); ; {
		var ids []int64
		var values []client.Value
		var data string
		rows, _ := t.db.Query(ctx, query, t.name, last) // ForEachRow returns the error
		read, err := pgx.ForEachRow(rows, []any{&last, &data}, func() error {
			if skip == "" || !strings.HasPrefix(data, skip) {
				ids = append(ids, last)
				values = append(values, valueOf(last, data))
			}
			return nil
		})
		if err != nil {
			return err
		}
		if read.RowsAffected() == 0 {
			log.Printf("%s: processed %d rows", t.name, total)
			return nil
		}

		var updates pgx.Batch
		if err := process(ids, values, &updates); err != nil {
			return withRowID(err, ids)
		}
		if err := t.db.SendBatch(ctx, &updates).Close(); err != nil {
			return err
		}
		total += len(ids)
	}
}

// withRowID names the first row that failed, because the SDK knows only its position in the page.
func withRowID(err error, ids []int64) error {
	failure, ok := errors.AsType[*client.ValuesError](err)
	if !ok {
		return err
	}

	first := slices.Min(slices.Collect(maps.Keys(failure.Failed)))
	return fmt.Errorf("row %d: %s", ids[first], failure.Failed[first].Error)
}
