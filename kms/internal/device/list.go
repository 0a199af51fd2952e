package device

import (
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/signet-kms/signet/kms/errs"
)

const (
	// A page of keys ends at this size or after this time, because the device describes them one by one.
	maxPage     = 50
	maxPageTime = 2 * time.Second
)

// A Page is a part of the list of a device's keys.
type Page struct {
	Keys  []Listed // sorted by label
	Next  string   // if more keys follow, the label after which the next page begins
	Stale string   // why recently created keys may be missing, or ""
}

// Listed is one of a device's keys. Either Public or Problem is set.
type Listed struct {
	Label   string
	Public  []byte // a DER SubjectPublicKeyInfo
	Problem string // why the key can't be used
}

// List returns the named device's first keys whose labels begin with its key prefix, and sort after the given label.
// With fresh, it first replaces the program, whose library may not show the keys that were created after it started.
//
// Errors: errs.NotFound, errs.BadRequest, errs.DeviceUnavailable, errs.Busy, errs.ClientLeft, errs.Sealed.
func (s *Set) List(ctx context.Context, name, after string, fresh bool) (*Page, error) {
	d := s.find(name)
	if d == nil {
		return nil, errs.Errorf(errs.NotFound, "this node has no device with this name; "+
			"run 'signet device status' to list the devices")
	}
	if len(after) > maxLabel {
		return nil, errs.Invalid("after", "must be a label of at most %d bytes", maxLabel)
	}

	page := &Page{}
	if fresh {
		if reason := d.refresh(ctx); reason != nil {
			page.Stale = reason.message
		}
	}
	labels, more, err := d.labels(ctx, after)
	if err != nil {
		return nil, err
	}

	began := time.Now()
	for i, label := range labels {
		key, err := d.listed(ctx, label)
		if err != nil {
			return nil, err
		}
		page.Keys = append(page.Keys, key)

		isLast := i == len(labels)-1
		isFull := len(page.Keys) == maxPage || time.Since(began) > maxPageTime
		if isLast || isFull {
			if more || !isLast {
				page.Next = label
			}
			break
		}
	}
	return page, nil
}

// labels returns the first labels that have the key prefix and sort after the given one, and whether more follow.
func (d *device) labels(ctx context.Context, after string) (labels []string, more bool, err error) {
	release, err := d.acquireListSlot(ctx)
	if err != nil {
		return nil, false, err
	}
	response, reason := d.perform(Request{Op: OpList, Prefix: d.KeyPrefix, After: after}, release)
	if reason != nil {
		return nil, false, d.listError(reason)
	}

	for _, label := range response.Labels {
		if label <= after || len(label) > maxLabel || !strings.HasPrefix(label, d.KeyPrefix) {
			return nil, false, d.listError(failuref(Failed, "its program sent an invalid list"))
		}
		after = label
	}
	return response.Labels, response.More, nil
}

// acquireListSlot gives a slot to only one list at a time. A list can take much longer than a signature, so an auditor
// could otherwise occupy every slot. Errors: errs.Busy, errs.ClientLeft.
func (d *device) acquireListSlot(ctx context.Context) (release func(), _ error) {
	select {
	case d.listing <- struct{}{}:
	case <-time.After(d.Timeout):
		return nil, errs.Errorf(errs.Busy, "the device %q is still listing its keys for another request; "+
			"try again shortly", d.Name)
	case <-ctx.Done():
		return nil, errs.ClientLeft
	}

	if err := d.acquireSlot(Wait{Canceled: ctx.Done()}); err != nil {
		<-d.listing
		return nil, err
	}
	return func() {
		d.queue.release()
		<-d.listing
	}, nil
}

// listed describes a key. It returns an error only if the failure isn't about that key.
func (d *device) listed(ctx context.Context, label string) (Listed, error) {
	if printable(label, maxLabel) != label {
		return Listed{Label: label, Problem: "its label has control characters or surrounding spaces"}, nil
	}

	response, reason, err := d.ask(ctx, Request{Op: OpDescribe, Key: label})
	switch {
	case err != nil:
		return Listed{}, err
	case reason == nil && response.Key == nil:
		return Listed{}, unavailable(d.Name, ProtocolError)
	case reason == nil:
		return Listed{Label: label, Public: response.Key.Public}, nil
	}

	keyCauses := []Cause{KeyNotFound, KeyAmbiguous, KeyUnusable, Unsupported}
	if slices.Contains(keyCauses, reason.cause) || reason.unexplained() {
		return Listed{Label: label, Problem: reason.message}, nil
	}
	return Listed{}, d.listError(reason)
}

func (d *device) listError(reason *failure) error {
	const format = "can't list the keys of the device %q (%s): %s"

	switch reason.cause {
	case causeSealed:
		return errs.Sealed
	case Throttled:
		return busy(d.Name)
	case Unsupported:
		return errs.Errorf(errs.BadRequest, format, d.Name, reason.cause, reason.message)
	case ProtocolError: // a program of release 0.7.0 doesn't know the operation
		return errs.Errorf(errs.DeviceUnavailable, format+"; check that the program is from the same release as "+
			"the server", d.Name, reason.cause, reason.message)
	}
	return errs.Errorf(errs.DeviceUnavailable, format, d.Name, reason.cause, reason.message)
}

// labelsHint returns the end of the message for a missing key. It is "" if the device can't list its keys.
func (d *device) labelsHint(ctx context.Context) string {
	labels, more, err := d.labels(ctx, "")
	if err != nil {
		return ""
	}
	if len(labels) == 0 {
		return fmt.Sprintf("; the device has no keys whose labels begin with %q", d.KeyPrefix)
	}

	var quoted []string
	for _, label := range labels[:min(len(labels), errs.MaxNamed)] {
		quoted = append(quoted, strconv.Quote(label))
	}
	hint := "; the device has these labels: " + strings.Join(quoted, ", ")
	if more || len(labels) > len(quoted) {
		hint += fmt.Sprintf(", and more that 'signet device keys %s' lists", d.Name)
	}
	return hint
}
