package openapi

import (
	"cmp"
	"slices"
	"strings"
)

// minSharedRows is how many rows a table must share with an earlier one before it links to that table instead.
// Fewer rows are quicker to read again than to look up.
const minSharedRows = 3

// fieldRow is one field in a table of the reference.
type fieldRow struct {
	name     string
	markdown string
	mustSend bool // a request needs the field, at least in some cases
}

// printedTable is a table that later tables on the same page can refer to.
type printedTable struct {
	place string // where the table is, with a link
	rows  []fieldRow
}

// table lists an object's fields. If an earlier table has already described many of them, it only names those.
func (p *page) table(object *schema, place string) {
	var rows []fieldRow
	for _, field := range object.Properties {
		rows = append(rows, p.rowOf(object, field))
	}

	shared := p.largestOverlap(rows)
	rows = slices.DeleteFunc(rows, func(row fieldRow) bool { return slices.Contains(shared.rows, row) })
	p.tables = append(p.tables, printedTable{place: place, rows: rows})

	if len(rows) > 0 {
		if object.direction == inRequest {
			p.printf("\n| Name | Type | Default | Description |\n|---|---|---|---|\n")
		} else {
			p.printf("\n| Name | Type | Description |\n|---|---|---|\n")
		}
	}
	for _, row := range rows {
		p.printf("%s\n", row.markdown)
	}

	if len(shared.rows) == 0 {
		return
	}
	var names []string
	for _, row := range shared.rows {
		names = append(names, "`"+row.name+"`")
	}
	lead := "Fields"
	if len(rows) > 0 {
		lead = "More fields"
	}
	p.printf("\n%s, as in %s: %s.\n", lead, shared.place, strings.Join(names, ", "))
}

// largestOverlap returns the earlier table that has most of the rows, reduced to those rows. Fields that a request
// needs don't count, so that a reader always finds them in the endpoint's own table.
func (p *page) largestOverlap(rows []fieldRow) printedTable {
	var largest printedTable
	for _, earlier := range p.tables {
		overlap := printedTable{place: earlier.place}
		for _, row := range rows {
			if !row.mustSend && slices.Contains(earlier.rows, row) {
				overlap.rows = append(overlap.rows, row)
			}
		}

		if len(overlap.rows) >= minSharedRows && len(overlap.rows) > len(largest.rows) {
			largest = overlap
		}
	}
	return largest
}

// rowOf has a column for the default of a request's field, and marks the optional fields of a response.
func (p *page) rowOf(object *schema, field property) fieldRow {
	isRequest := object.direction == inRequest
	required := slices.Contains(object.Required, field.name)

	cells := []string{"`" + field.name + "`", p.typeOf(field.schema)}
	switch {
	case isRequest && required:
		cells = append(cells, "**required**")
	case field.isConditional:
		cells = append(cells, "see description")
	case isRequest:
		cells = append(cells, cmp.Or(field.fallback, "optional"))
	case !required:
		cells[1] += ", optional"
	}
	cells = append(cells, strings.ReplaceAll(field.text, "|", `\|`))

	return fieldRow{
		name:     field.name,
		markdown: "| " + strings.Join(cells, " | ") + " |",
		mustSend: isRequest && (required || field.isConditional),
	}
}
