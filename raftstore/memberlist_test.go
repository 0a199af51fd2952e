package raftstore

import (
	"slices"
	"strings"
	"testing"
)

// A member list with an older version or epoch is ignored.
func TestOldMemberListsAreIgnored(t *testing.T) {
	t.Parallel()
	c := newMesh(t, 1)
	old := *c.memberList
	old.Version--
	must(t, c.stores[0].SetMemberList(&old))
	if got := c.stores[0].MemberList().Version; got != c.memberList.Version {
		t.Errorf("version %d, want %d", got, c.memberList.Version)
	}
	// A list with the same version but different content replaces the stored list.
	same := *c.memberList
	same.Members = slices.Clone(same.Members)
	same.Members[0].APIAddress = "https://elsewhere:1"
	must(t, c.stores[0].SetMemberList(&same))
	if got := c.stores[0].MemberList().Members[0].APIAddress; got != "https://elsewhere:1" {
		t.Errorf("the committed list did not replace the stored one: %q", got)
	}
	later := old
	later.Epoch++
	must(t, c.stores[0].SetMemberList(&later))
	must(t, c.stores[0].SetMemberList(c.memberList))
	if got := c.stores[0].MemberList(); got.Epoch != 2 || got.Version != old.Version {
		t.Errorf("epoch %d, version %d", got.Epoch, got.Version)
	}
	must(t, c.stores[0].Close())
	c.open(0)
	if got := c.stores[0].MemberList(); got.Epoch != 2 {
		t.Errorf("after a restart: epoch %d", got.Epoch)
	}
}

func TestBadMemberListsAreRefused(t *testing.T) {
	t.Parallel()
	good := `{"cluster_id":"c","epoch":1,"version":2,"ca":"","members":[{"node_id":"a","incarnation":"i","tls_key":"AA==","address":"h:1","suffrage":"voter","removed":false}]}`
	r, err := ParseMemberList([]byte(good))
	must(t, err)
	again, err := r.Marshal()
	must(t, err)
	if _, err := ParseMemberList(again); err != nil {
		t.Error(err)
	}
	if _, err := ParseMemberList([]byte(`[{"node_id":"a","incarnation":"i","tls_key":"AA==","address":"","suffrage":"voter","removed":false}]`)); err != nil {
		t.Errorf("of a cluster before 0.4.0: %v", err)
	}
	for name, change := range map[string][2]string{
		"two of one id":    {`"members":[`, `"members":[{"node_id":"a","incarnation":"i","tls_key":"AA==","address":"h:1","suffrage":"voter","removed":false},`},
		"no id":            {`"node_id":"a"`, `"node_id":""`},
		"unknown suffrage": {`"suffrage":"voter"`, `"suffrage":"king"`},
		"no key":           {`"tls_key":"AA=="`, `"tls_key":""`},
		"invalid CA":       {`"ca":""`, `"ca":"AAAA"`},
		"unknown member":   {`"epoch":1`, `"epoch":1,"more":1`},
		"cut short":        {`]}`, `]`},
		"data after it":    {`]}`, `]}{}`},
	} {
		if _, err := ParseMemberList([]byte(strings.Replace(good, change[0], change[1], 1))); err == nil {
			t.Errorf("%s: taken", name)
		}
	}
}

func FuzzParseRoster(f *testing.F) {
	f.Add([]byte(`[]`))
	f.Add([]byte(`{"cluster_id":"c","epoch":1,"version":2,"ca":"","members":[]}`))
	f.Fuzz(func(t *testing.T, b []byte) {
		r, err := ParseMemberList(b)
		if err != nil {
			return
		}
		out, err := r.Marshal()
		if err != nil {
			t.Fatal(err)
		}
		if _, err := ParseMemberList(out); err != nil {
			t.Fatal(err)
		}
	})
}

func TestAddressesOfClusterPorts(t *testing.T) {
	t.Parallel()
	for _, good := range []string{"10.0.0.1:8201", "node-a.example:8201", "[::1]:1"} {
		must(t, CheckAddress(good))
	}
	for _, bad := range []string{"", "x", ":8201", "0.0.0.0:8201", "[::]:8201", "https://a:1", "a:0", "a b:1"} {
		if CheckAddress(bad) == nil {
			t.Errorf("%q is taken", bad)
		}
	}
}
