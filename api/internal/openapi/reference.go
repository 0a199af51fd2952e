package openapi

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/signet-kms/signet/api/internal/rest"
)

// Reference returns the Markdown pages of docs/api/, by file name. A route's entry ends with its text in examples, whose
// keys are the routes' methods and paths, such as "POST PUT sys/init".
func (d *Document) Reference(examples map[string]string) map[string]string {
	pages := map[string]string{}
	for _, t := range d.Tags {
		p := &page{doc: d, listedAt: map[*schema]string{}}
		p.printf("# API: %s\n\n%s\n\n", t.Title, t.Description)
		p.printf("For authentication, the response envelope, and errors, see the [API conventions](api.md). " +
			"This page is generated from the server's routes and types by `scripts/generate`.\n\n")
		entries := entriesOf(t)
		p.printf("| Endpoint | Summary |\n|---|---|\n")
		for _, e := range entries {
			p.printf("| %s | %s. |\n", linkTo(e[0]), e[0].Summary)
		}
		p.printf("\n## Endpoints\n")
		for _, e := range entries {
			p.entry(e[0], e[1:])
			p.printf("%s", examples[e[0].route.Methods+" "+e[0].route.Path])
		}
		p.objects()
		pages[t.Name+".md"] = manualLink.ReplaceAllString(p.String(), "[$1](../$2$3)")
	}
	return pages
}

// entriesOf returns one entry for each route: its operation, followed by those that do the same at other paths.
func entriesOf(t *tag) (entries [][]*operation) {
	for _, op := range t.operations {
		r := op.route
		if methods := methodsOf(r); slices.Contains(methods, "POST") && op.method != "POST" ||
			!slices.Contains(methods, "POST") && op.method != methods[0] {
			continue
		}
		i := slices.IndexFunc(entries, func(e []*operation) bool {
			first := e[0].route
			return first.Methods == r.Methods && first.Summary == r.Summary && sameOperation(first, r)
		})
		if i < 0 {
			entries = append(entries, []*operation{op})
		} else {
			entries[i] = append(entries[i], op)
		}
	}
	return entries
}

// sameOperation reports whether two routes do the same.
func sameOperation(a, b *rest.Route) bool {
	return a.Operation == cmp.Or(b.DocumentedWith, b.Operation)
}

// page is a page of the reference while it is printed.
type page struct {
	strings.Builder
	doc      *Document
	listedAt map[*schema]string // object → link to the endpoint that lists its fields
	linked   []string           // names of the objects that fields refer to
	tables   []printedTable
}

func (p *page) printf(format string, args ...any) { fmt.Fprintf(p, format, args...) }

// heading returns a title such as "POST jwt/sign/:issuer/:profile".
func heading(op *operation) string {
	return strings.NewReplacer(" PUT", "", "{", ":", "}", "").Replace(op.route.Methods + " " + op.route.Path)
}

var notInAnchor = regexp.MustCompile(`[^\w -]`)

func anchor(title string) string {
	return "#" + strings.ReplaceAll(notInAnchor.ReplaceAllString(strings.ToLower(title), ""), " ", "-")
}

func linkTo(op *operation) string { return fmt.Sprintf("[`%s`](%s)", heading(op), anchor(heading(op))) }

func (p *page) entry(op *operation, aliases []*operation) {
	p.printf("\n### `%s`\n\n%s\n", heading(op), op.text)
	if len(aliases) > 0 {
		var paths []string
		for _, alias := range aliases {
			paths = append(paths, strings.NewReplacer("{", ":", "}", "").Replace(alias.route.Path))
		}
		p.printf("\nThis endpoint is also available at %s.\n", quoted(paths))
	}
	if op.query != nil {
		p.printf("\n**Query parameters:**\n")
		p.table(op.query, "the query of "+linkTo(op))
	}
	if op.Body != nil {
		for name := range op.Body.Content {
			if name == mediaJSON {
				p.part(op, "**Request:** JSON.", op.body)
			} else {
				p.part(op, "**Request:** `"+name+"`.", op.body)
			}
		}
	}
	label := "**Response:**"
	for _, f := range op.forms {
		what := "`" + f.media + "`"
		switch {
		case f.media == "":
			what = "no body"
		case f.within != "":
			what = "the result in `" + f.within + "`"
		case f.media == mediaJSON:
			what = "JSON that has no envelope"
		}
		status := strings.Replace(f.status, "default", "Another status", 1)
		p.part(op, sentences(label, status+", with "+what+".", f.meaning), f.schema)
		label = "**Or:**"
	}
}

// part prints a request or response. It lists the fields of each object only once on a page.
func (p *page) part(op *operation, lead string, s *schema) {
	if s == nil {
		p.printf("\n%s\n", lead)
		return
	}
	switch object := p.doc.resolve(s); {
	case object.Properties == nil:
		p.printf("\n%s Type: %s.\n", lead, p.typeOf(s))
	case p.listedAt[object] == linkTo(op):
		p.printf("\n%s The fields are the same as above.\n", lead)
	case p.listedAt[object] != "":
		p.printf("\n%s The fields are the same as for %s.\n", lead, p.listedAt[object])
	default:
		p.listedAt[object] = linkTo(op)
		p.printf("\n%s\n", lead)
		if object.direction == inRequest {
			p.table(object, "the request of "+linkTo(op))
		} else {
			p.table(object, "the response of "+linkTo(op))
		}
	}
}

// objects prints the objects that fields have referred to, which may refer to more.
func (p *page) objects() {
	for i := 0; i < len(p.linked); i++ {
		if i == 0 {
			p.printf("\n## Objects\n")
		}
		object := p.doc.Components.Schemas[p.linked[i]]
		p.printf("\n### %s\n", p.linked[i])
		if object.Description != "" {
			p.printf("\n%s\n", object.Description)
		}
		p.table(object, fmt.Sprintf("[%s](%s)", p.linked[i], anchor(p.linked[i])))
	}
}

// typeOf describes a schema in a few words, with links to the objects in it.
func (p *page) typeOf(s *schema) string {
	if len(s.AllOf) == 1 { // see addDefaultKeyword
		s = s.AllOf[0]
	}
	var choices []string
	for _, choice := range s.AnyOf {
		choices = append(choices, p.typeOf(choice))
	}
	types, _ := s.Type.([]string)
	for _, typ := range types {
		choice := *s
		choice.Type = typ
		choices = append(choices, p.typeOf(&choice))
	}
	switch name := strings.TrimPrefix(s.Ref, schemaPrefix); {
	case choices != nil:
		return strings.Join(choices, " or ")
	case name != "" && p.doc.resolve(s).Properties == nil:
		return strings.ToLower(name) // a duration
	case name != "":
		if !slices.Contains(p.linked, name) {
			p.linked = append(p.linked, name)
		}
		return fmt.Sprintf("[%s](%s)", name, anchor(name))
	case s.Type == "array":
		return "list of " + p.typeOf(s.Items)
	case s.Type == "object" && s.Values != nil && (s.Values.Type != nil || s.Values.Ref != "" || s.Values.AnyOf != nil):
		return "map of " + p.typeOf(s.Values)
	case s.Type == "string":
		return cmp.Or(s.Encoding, map[string]string{"date-time": "time", "password": "secret string"}[s.Format], "string")
	case s.Type == nil:
		return "JSON"
	}
	return fmt.Sprint(s.Type)
}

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
