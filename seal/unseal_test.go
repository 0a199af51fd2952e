package seal

import (
	"encoding/hex"
	"errors"
	"strings"
	"sync"
	"testing"

	"pgregory.net/rapid"

	"github.com/signet-kms/signet/seal/barrier"
)

func TestCeremony(t *testing.T) {
	t.Parallel()
	r, shares, b := create(t, 5, 3)
	sealed, err := b.Seal(barrier.Name{Kind: "k"}, []byte("before"))
	if err != nil {
		t.Fatal(err)
	}
	u := NewUnsealing(r)
	if p := u.Progress(); p != (Progress{Threshold: 3, Shares: 5, Generation: 1}) {
		t.Fatalf("fresh: %+v", p)
	}
	var nonces []string
	for round := range 2 { // the second round reuses u, as if the node had been sealed again
		p1, none1 := submit(t, u, shares[4])
		p2, none2 := submit(t, u, shares[0])
		if p1.Submitted != 1 || p2.Submitted != 2 || none1 != nil || none2 != nil {
			t.Fatalf("round %d: %+v %+v", round, p1, p2)
		}
		if len(p1.Nonce) != 32 || p1.Nonce != p2.Nonce || u.Progress() != p2 {
			t.Fatalf("round %d: nonces %q %q", round, p1.Nonce, p2.Nonce)
		}
		p3, opened := submit(t, u, shares[2])
		if p3.Submitted != 3 || p3.Nonce != p1.Nonce || opened == nil {
			t.Fatalf("round %d: %+v", round, p3)
		}
		if got, err := opened.Open(barrier.Name{Kind: "k"}, sealed); err != nil || string(got) != "before" {
			t.Fatalf("round %d: %q, %v", round, got, err)
		}
		if p := u.Progress(); p != (Progress{Threshold: 3, Shares: 5, Generation: 1}) {
			t.Fatalf("after: %+v", p)
		}
		nonces = append(nonces, p1.Nonce)
		opened.Wipe()
	}
	if nonces[0] == nonces[1] {
		t.Error("two ceremonies have one nonce")
	}
}

func TestTextForms(t *testing.T) {
	t.Parallel()
	r, shares, _ := create(t, 5, 3)
	s := shares[3]
	for desc, text := range map[string]string{
		"hex":         s.Hex(),
		"upper case":  strings.ToUpper(s.Hex()),
		"mixed case":  s.Hex()[:40] + strings.ToUpper(s.Hex()[40:]),
		"base64":      s.Base64(),
		"white space": " \t" + s.Hex() + "\r\n",
		"newlines":    "\n\n" + s.Base64() + "\n",
	} {
		info, err := r.Check(text)
		if err != nil || info != (ShareInfo{Index: 4, Generation: 1}) {
			t.Errorf("%s: %+v, %v", desc, info, err)
		}
		u := NewUnsealing(r)
		if p, _, err := u.Submit(text); err != nil || p.Submitted != 1 {
			t.Errorf("%s: %+v, %v", desc, p, err)
		}
		for again, text := range map[string]string{"hex": s.Hex(), "base64": s.Base64()} {
			if p, _, err := u.Submit(text); !errors.Is(err, ErrShareRepeated) || p.Submitted != 1 {
				t.Errorf("%s, then %s: %+v, %v", desc, again, p, err)
			}
		}
	}
}

type badShare struct {
	text string
	want error
	says string
}

// refusals returns invalid inputs and their errors, for a 3-of-5 seal with share 1 already
// submitted.
func refusals(t testing.TB, r *Record, shares []Share) map[string]badShare {
	_, foreign, _, err := Create(Params{ClusterID: "another-cluster", Shares: 5, Threshold: 3})
	if err != nil {
		t.Fatal(err)
	}
	s, h, b := shares[1], shares[1].Hex(), shares[1].Base64()
	generation := func(g byte) string {
		return rewrite(s, func(raw *shareBytes) { raw[offGeneration+3] = g }).Hex()
	}
	index := func(i byte) string { return rewrite(s, func(raw *shareBytes) { raw[offIndex] = i }).Hex() }
	swapped := []byte(h)
	for i := 30; ; i++ {
		if swapped[i] != swapped[i+1] {
			swapped[i], swapped[i+1] = swapped[i+1], swapped[i]
			break
		}
	}
	return map[string]badShare{
		"repeated":             {shares[0].Hex(), ErrShareRepeated, "(share 1)"},
		"repeated in base64":   {shares[0].Base64(), ErrShareRepeated, "(share 1)"},
		"nothing":              {"", ErrShareLength, "no share was given"},
		"white space":          {" \n\t", ErrShareLength, "no share was given"},
		"hex cut by one":       {h[:95], ErrShareLength, "it has 95 characters; a share has 96 in hex, 64 in base64"},
		"hex cut by a byte":    {h[:94], ErrShareLength, "it has 94 characters"},
		"hex cut to 64":        {h[:64], ErrShareLength, "it has 64 characters"},
		"hex cut in front":     {h[2:], ErrShareLength, "it has 94 characters"},
		"hex too long":         {h + "00", ErrShareLength, "it has 98 characters"},
		"hex twice":            {h + h, ErrShareLength, "it has 192 characters"},
		"base64 cut by one":    {b[:63], ErrShareLength, "it has 63 characters"},
		"base64 cut by four":   {b[:60], ErrShareLength, "it has 60 characters"},
		"base64 too long":      {b + "AAAA", ErrShareLength, "it has 68 characters"},
		"a flood":              {strings.Repeat("a", 1<<20), ErrShareLength, "it has 1048576 bytes"},
		"stray in hex":         {h[:16] + "g" + h[17:], ErrShareEncoding, "(character 17 of 96)"},
		"O for 0":              {h[:1] + "O" + h[2:], ErrShareEncoding, "(character 2 of 96)"},
		"stray and short":      {h[:16] + "g" + h[17:90], ErrShareEncoding, "(character 17 of 90)"},
		"stray in base64":      {b[:16] + "!" + b[17:], ErrShareEncoding, "(character 17 of 64)"},
		"url-safe base64":      {b[:16] + "_" + b[17:], ErrShareEncoding, "(character 17 of 64)"},
		"padded base64":        {b + "==", ErrShareEncoding, "(character 65 of 66)"},
		"broken line":          {h[:48] + "\n" + h[48:], ErrShareEncoding, "(character 49 of 97)"},
		"broken base64 line":   {b[:32] + "\n" + b[32:], ErrShareEncoding, "(character 33 of 65)"},
		"not ASCII":            {h[:16] + "é" + h[17:], ErrShareEncoding, "(character 17 of 96)"},
		"invisible":            {h[:16] + "\u200b" + h[16:], ErrShareEncoding, "is invisible (U+200B)"},
		"wrapped":              {h[:80] + "\n" + h[80:], ErrShareEncoding, "is a line break"},
		"root token":           {"sgt." + strings.Repeat("x", 43), ErrShareEncoding, "this is an auth token, not a share"},
		"join token":           {"sgj1.id." + strings.Repeat("x", 43), ErrShareEncoding, "this is a join token"},
		"nonce":                {"9f6afff9-24fc-410b-b51e-6ecbd0b10352", ErrShareEncoding, "this is a nonce"},
		"encrypted, base64":    {"wV4D" + b + b, ErrShareLength, "decrypt it first"},
		"encrypted, hex":       {"c15e03" + h + h, ErrShareLength, "decrypt it first"},
		"Vault's":              {b[:44], ErrShareLength, "Vault's unseal keys have this length"},
		"prefix":               {"0x" + h, ErrShareEncoding, "(character 2 of 98)"},
		"swapped characters":   {string(swapped), ErrShareDamaged, "it is labeled as share 2"},
		"implausible index":    {h[:22] + "00" + h[24:], ErrShareDamaged, "the original"},
		"noise":                {strings.Repeat("5a", 48), ErrShareDamaged, ""},
		"newer layout":         {rewrite(s, func(raw *shareBytes) { raw[0] = 2 }).Hex(), ErrShareVersion, "share version 2"},
		"another cluster":      {foreign[1].Hex(), ErrShareForeign, "this cluster's is " + hex.EncodeToString(clusterTag(testCluster))},
		"older generation":     {generation(0), ErrShareGeneration, "share 2 is from generation 0, expected 1"},
		"newer generation":     {generation(2), ErrShareNewer, "share 2 is from generation 2, expected 1"},
		"unverified rekey":     {generation(2), ErrShareGeneration, "the old shares are still the valid ones"},
		"abandoned rekey":      {rewrite(s, func(raw *shareBytes) { raw[offValue] ^= 2 }).Hex(), ErrShareWrong, "left over from a canceled or unfinished rekey"},
		"long label":           {"Alice (2026): " + h, ErrShareEncoding, "remove any label"},
		"joined hex":           {h + h + h, ErrShareLength, "line breaks between them are missing"},
		"joined base64":        {b + b, ErrShareLength, "line breaks between them are missing"},
		"joined with labels":   {h + "share 2: " + h, ErrShareEncoding, "each share on its own line"},
		"index 0":              {index(0), ErrShareIndex, "share 0, but there are only 5"},
		"index n+1":            {index(6), ErrShareIndex, "share 6, but there are only 5"},
		"index 255":            {index(255), ErrShareIndex, "share 255, but there are only 5"},
		"another's index":      {index(3), ErrShareWrong, "it is labeled as share 3"},
		"forged value":         {rewrite(s, func(raw *shareBytes) { raw[offValue] ^= 1 }).Hex(), ErrShareWrong, "it is labeled as share 2"},
		"forged repeated":      {rewrite(shares[0], func(raw *shareBytes) { raw[offValue] ^= 1 }).Hex(), ErrShareWrong, "share 1"},
		"value not canonical":  {rewrite(s, func(raw *shareBytes) { raw[offSum-1] |= 0xf0 }).Hex(), ErrShareWrong, "share 2"},
		"a share of only zero": {strings.Repeat("0", 96), ErrShareDamaged, ""},
	}
}

func TestBadSharesGetSpecificErrorsAndDoNotCount(t *testing.T) {
	t.Parallel()
	r, shares, _ := create(t, 5, 3)
	u := NewUnsealing(r)
	before, _ := submit(t, u, shares[0])
	for desc, c := range refusals(t, r, shares) {
		p, b, err := u.Submit(c.text)
		if !errors.Is(err, c.want) || !named(err) {
			t.Errorf("%s: %v", desc, err)
			continue
		}
		if !strings.Contains(err.Error(), c.says) {
			t.Errorf("%s does not say %q: %v", desc, c.says, err)
		}
		if p != before || b != nil {
			t.Errorf("%s changed the progress: %+v", desc, p)
		}
		// The rejected text may be a real unseal share, so the error must not quote even 8
		// consecutive characters of it.
		for i := 0; i+8 <= len(c.text) && len(c.text) < 200; i++ {
			if run := c.text[i : i+8]; strings.Contains(strings.ToLower(err.Error()), strings.ToLower(run)) && desc != "another cluster" {
				t.Errorf("%s echoes the share: %v", desc, err)
			}
		}
		if c.want == ErrShareRepeated {
			continue
		}
		if info, err := r.Check(c.text); !errors.Is(err, c.want) || info != (ShareInfo{}) {
			t.Errorf("Check, %s: %v", desc, err)
		}
	}
	submit(t, u, shares[3])
	if _, b := submit(t, u, shares[4]); b == nil {
		t.Error("the right shares do not unseal any more")
	}
}

// Replacing or removing any character of a share, in hex or base64, gets the share rejected.
func TestShareWithAnyAlteredCharacterIsRejected(t *testing.T) {
	t.Parallel()
	r, shares, _ := create(t, 5, 3)
	u := NewUnsealing(r)
	before, _ := submit(t, u, shares[0])
	for form, c := range map[string]struct{ text, alphabet string }{
		"hex":    {shares[1].Hex(), "0123456789abcdefABCDEFgOl -=\n\x00"},
		"base64": {shares[1].Base64(), "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/-_= !\n\x00"},
	} {
		for i := range c.text {
			for _, other := range c.alphabet {
				if string(other) == c.text[i:i+1] || form == "hex" && strings.EqualFold(string(other), c.text[i:i+1]) {
					continue
				}
				bad := c.text[:i] + string(other) + c.text[i+1:]
				p, b, err := u.Submit(bad)
				if !named(err) || p != before || b != nil {
					t.Fatalf("%s, character %d as %q: %+v, %v", form, i+1, other, p, err)
				}
			}
			cut := c.text[:i] + c.text[i+1:]
			if p, _, err := u.Submit(cut); !errors.Is(err, ErrShareLength) || p != before {
				t.Fatalf("%s without character %d: %+v, %v", form, i+1, p, err)
			}
			cut = c.text[:i]
			if p, _, err := u.Submit(cut); !errors.Is(err, ErrShareLength) || p != before {
				t.Fatalf("%s cut to %d: %+v, %v", form, i, p, err)
			}
		}
	}
}

func TestAnyKSharesUnseal(t *testing.T) {
	t.Parallel()
	type made struct {
		r      *Record
		shares []Share
		b      *barrier.Barrier
	}
	seals := map[[2]int]made{}
	for n := 2; n <= 6; n++ {
		for k := 2; k <= n; k++ {
			r, s, b := create(t, n, k)
			seals[[2]int{n, k}] = made{r, s, b}
		}
	}
	rapid.Check(t, func(t *rapid.T) {
		n := rapid.IntRange(2, 6).Draw(t, "n")
		k := rapid.IntRange(2, n).Draw(t, "k")
		m := seals[[2]int{n, k}]
		order := rapid.Permutation(m.shares).Draw(t, "order")
		u := NewUnsealing(m.r)
		for i, s := range order[:k] {
			text := s.Hex()
			if rapid.Bool().Draw(t, "base64") {
				text = s.Base64()
			}
			if rapid.Bool().Draw(t, "repeat") && i > 0 {
				if p, b, err := u.Submit(order[0].Hex()); !errors.Is(err, ErrShareRepeated) || b != nil || p.Submitted != i {
					t.Fatalf("repeated: %+v, %v", p, err)
				}
			}
			p, b, err := u.Submit(text)
			if err != nil || p.Submitted != i+1 {
				t.Fatalf("share %d: %+v, %v", s.Index(), p, err)
			}
			if (b != nil) != (i == k-1) {
				t.Fatalf("%d of %d shares: opened %v", i+1, k, b != nil)
			}
			if b == nil {
				continue
			}
			x, err1 := b.Barrier().Derive("x")
			y, err2 := m.b.Derive("x")
			if err1 != nil || err2 != nil || string(x) != string(y) {
				t.Fatal("another barrier")
			}
		}
	})
}

// One share fewer than the threshold cannot unseal, even if the record is edited to lower the
// threshold.
func TestKMinusOneSharesCannotUnseal(t *testing.T) {
	t.Parallel()
	r, shares, _ := create(t, 5, 3)
	u := NewUnsealing(r)
	for range 4 {
		for _, s := range shares[:2] {
			if p, b, _ := u.Submit(s.Hex()); b != nil || p.Submitted > 2 {
				t.Fatalf("two shares: %+v", p)
			}
		}
	}
	weaker := r.clone()
	weaker.Threshold = 2
	u = NewUnsealing(weaker)
	submit(t, u, shares[0])
	p, b, err := u.Submit(shares[1].Hex())
	if !errors.Is(err, ErrRecordDamaged) || b != nil {
		t.Fatalf("with a lower threshold: %v", err)
	}
	if p.Submitted != 0 || p.Nonce != "" {
		t.Errorf("progress after a damaged record: %+v", p)
	}
}

func TestSharesAreOverwritten(t *testing.T) {
	t.Parallel()
	r, shares, _ := create(t, 3, 2)
	u := NewUnsealing(r)
	collect := func() (held []*shareBytes) {
		for _, raw := range u.hidden().values {
			held = append(held, raw)
		}
		return held
	}
	wiped := func(desc string, held []*shareBytes) {
		t.Helper()
		if len(held) != 1 || *held[0] != (shareBytes{}) {
			t.Errorf("%s left a share in memory", desc)
		}
	}
	submit(t, u, shares[0])
	held := collect()
	u.Reset()
	wiped("Reset", held)
	if p := u.Progress(); p.Submitted != 0 || p.Nonce != "" {
		t.Errorf("after Reset: %+v", p)
	}
	submit(t, u, shares[0])
	held = collect()
	submit(t, u, shares[1])
	wiped("success", held)

	text := shares[2].Hex()
	shares[2].Wipe()
	if shares[2].Hex() != strings.Repeat("0", 96) || shares[2].Index() != 0 || shares[2].Hex() == text {
		t.Error("Wipe left the share")
	}
	var zero Share
	zero.Wipe()
	if zero.Index() != 0 {
		t.Error("the zero Share has an index")
	}
}

// When every share is submitted twice concurrently, the record opens exactly once.
func TestConcurrentShareSubmissions(t *testing.T) {
	t.Parallel()
	r, shares, _ := create(t, 6, 6)
	u := NewUnsealing(r)
	var wg sync.WaitGroup
	var mu sync.Mutex
	opened := 0
	for _, s := range shares {
		for range 2 {
			wg.Go(func() {
				_, b, err := u.Submit(s.Hex())
				if err != nil && !errors.Is(err, ErrShareRepeated) {
					t.Error(err)
				}
				u.Progress()
				if b != nil {
					mu.Lock()
					opened++
					mu.Unlock()
				}
			})
		}
	}
	wg.Wait()
	if opened != 1 {
		t.Errorf("opened %d times", opened)
	}
}
