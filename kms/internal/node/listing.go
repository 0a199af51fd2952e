package node

import (
	"slices"
	"strconv"

	"github.com/go-json-experiment/json"
	"github.com/go-json-experiment/json/jsontext"

	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/gate"
	"github.com/signet-kms/signet/kms/policy"
)

// maxPageBytes ends a page of details early. One entry has no small bound: an issuer's has all
// versions of its key.
const maxPageBytes = 4 << 20

// Listing tells ListDetails how to list and describe one kind of object. It serves one call.
type Listing struct {
	List Operation // the same as for the list without details

	// Names returns the first limit names that are greater than after, in string order.
	Names func(c *Call, after string, limit int) ([]string, error)
	// Describe returns the data of the object's own endpoint, or nil if that would not find it.
	Describe func(c *Call, name string) any

	// LookupPath is set if the objects are read by a POST to this path. Otherwise they are read by a
	// GET of the list's path followed by their name.
	LookupPath string
}

// mayRead reports whether the gate would admit the caller to the object's own endpoint, if that
// request asked for the same response wrapping as c.
func (l *Listing) mayRead(c *Call, name string) bool {
	if l.LookupPath != "" {
		return gate.Allows(&c.Caller, l.LookupPath, policy.Update, c.WrapTTL)
	}
	return gate.Allows(&c.Caller, c.Path+"/"+name, policy.Read, c.WrapTTL)
}

// ListDetails returns up to limit names that are greater than after, and describes the objects that
// the caller may read. limit must be positive. Confirm withholds the page if the caller has lost the
// right to any entry. The audit record has the page's range and its number of entries.
//
// Errors: errs.NotFound for an empty page, and those of l.Names.
func (n *Node) ListDetails(c *Call, l Listing, after string, limit int) (*wire.DetailedList[jsontext.Value], error) {
	page := &wire.DetailedList[jsontext.Value]{KeyInfo: map[string]jsontext.Value{}}
	err := n.Read(c, l.List, func(a *gate.Admission) error {
		a.Note("detail", "true")
		names, err := l.Names(c, after, limit+1) // the extra name shows that there is another page
		if err != nil {
			return err
		}
		if len(names) == 0 {
			return errs.NotFound
		}
		described, err := l.fill(c, page, names, limit)
		if err != nil {
			return err
		}
		a.Note("first", page.Keys[0])
		a.Note("last", page.Keys[len(page.Keys)-1])
		a.Note("described", strconv.Itoa(len(described)))
		c.Require(func(now *Call) error {
			if slices.ContainsFunc(described, func(name string) bool { return !l.mayRead(now, name) }) {
				return errs.PermissionDenied
			}
			return nil
		})
		return nil
	})
	if err != nil {
		return nil, err
	}
	return page, nil
}

// fill adds names to page until it is full, and returns those that got an entry.
func (l *Listing) fill(c *Call, page *wire.DetailedList[jsontext.Value], names []string, limit int) (described []string, err error) {
	size := 0
	for i, name := range names {
		if i == limit || size >= maxPageBytes {
			page.Next = names[i-1]
			break
		}
		page.Keys = append(page.Keys, name)
		if !l.mayRead(c, name) {
			continue
		}
		if data := l.Describe(c, name); data != nil {
			if page.KeyInfo[name], err = json.Marshal(data); err != nil {
				return nil, err
			}
			described, size = append(described, name), size+len(page.KeyInfo[name])
		}
	}
	return described, nil
}
