package audit

// Term is an indexed value: a record's type, request ID, Trace, OperationName, accessor, display name,
// application, Address, KeyName, issuer, kid, Encryption key or kid, outcome or summary name, or a
// jti, code, hash or claim value of a record or of its items. An alarm has those of WithSample.
// The functions in facet.go return the terms for other properties of a record.
type Term struct {
	Value string
	Field string // JSON name, if only one field can have the value; it speeds up the search

	// Respelled is set if a line may spell the value differently, so that only the index can help.
	Respelled bool
	// Skip is the length of a prefix of Value that a line may spell differently.
	Skip int

	facet facet // zero for a plain value
}

// appendTerms appends the hashes of a record's terms. Any change to them needs a new indexMagic,
// or existing indexes would hide records. To index something new, add a facet instead.
func appendTerms(hashes []uint64, r *Record) []uint64 {
	add := func(claims []Claim, values ...string) {
		for _, v := range values {
			if v != "" {
				hashes = append(hashes, hashValue(v))
			}
		}
		for _, c := range claims {
			hashes = append(hashes, hashValue(c.Value))
		}
	}
	r = r.WithSample()
	add(r.Claims, r.Type, r.RequestID, r.OperationName(), r.Accessor, r.DisplayName, r.Application, r.KeyName(), r.Issuer,
		r.KID, r.Outcome, r.JTI, r.Code, r.Input, r.Output)
	key, kid, _ := r.Encryption()
	add(nil, key, kid, r.Fields[FieldTraceID], r.Fields[FieldCorrelationID])
	if r.Remote != "" {
		add(nil, r.Address().String())
	}
	for i := range r.Hashes {
		it := &r.Hashes[i]
		add(it.Claims, it.JTI, it.Code, it.Input, it.Output)
		if it.Code != "" {
			add(nil, OutcomeRefused)
		}
	}
	if r.Type == TypeSummary {
		for name := range r.Fields {
			add(nil, name)
		}
	}
	return hashes
}
