package jose

import (
	"testing"
)

// TestAttacksOnClaims covers known attacks on other JWT implementations.
func TestAttacksOnClaims(t *testing.T) {
	t.Parallel()
	t.Run("aud", attackAudience)
	t.Run("dates", attackDates)
	t.Run("a parse error and a validation error make a valid token", attackErrors)
	t.Run("a truncated token is accepted", attackTruncated)
}

func attackAudience(t *testing.T) {
	demand := &Requirements{Issuer: "i", Audience: "api", Now: 1}
	for name, c := range map[string]struct {
		aud  string
		want Reason
	}{
		"string":                    {`"api"`, ReasonNone},
		"array":                     {`["x","api"]`, ReasonNone},
		"another case":              {`"API"`, ReasonWrongAudience},
		"another case in an array":  {`["API"]`, ReasonWrongAudience},
		"a prefix":                  {`"ap"`, ReasonWrongAudience},
		"longer":                    {`"apis"`, ReasonWrongAudience},
		"a space behind":            {`"api "`, ReasonWrongAudience},
		"a NUL behind":              {`"api\u0000"`, ReasonWrongAudience},
		"a list in a string":        {`"x api"`, ReasonWrongAudience},
		"a list with commas":        {`"x,api"`, ReasonWrongAudience},
		"JSON in a string":          {`"[\"api\"]"`, ReasonWrongAudience},
		"look-alike":                {`"аpi"`, ReasonWrongAudience},
		"empty array":               {`[]`, ReasonWrongAudience},
		"empty string":              {`""`, ReasonMalformed},
		"array of the empty string": {`[""]`, ReasonMalformed},
		"null":                      {`null`, ReasonMalformed},
		"array with null":           {`["api",null]`, ReasonMalformed},
		"number":                    {`1`, ReasonMalformed},
		"true":                      {`true`, ReasonMalformed},
		"object":                    {`{"api":1}`, ReasonMalformed},
		"nested array":              {`[["api"]]`, ReasonMalformed},
		"twice":                     {`"x","aud":"api"`, ReasonMalformed},
	} {
		t.Run(name, func(t *testing.T) {
			if got := verdict(`{"iss":"i","exp":9,"aud":`+c.aud+`}`, demand); got != c.want {
				t.Errorf("%q, want %q", got, c.want)
			}
		})
	}
	t.Run("absent", func(t *testing.T) {
		if got := verdict(`{"iss":"i","exp":9}`, demand); got != ReasonWrongAudience {
			t.Errorf("%q", got)
		}
	})
}

func verdict(payload string, d *Requirements) Reason {
	c, err := ParseClaims([]byte(payload))
	if err != nil {
		return ReasonMalformed
	}
	return c.Check(d)
}

func attackDates(t *testing.T) {
	const now = 1790000000
	d := &Requirements{Issuer: "i", Now: now, Leeway: 1 << 60}
	for name, c := range map[string]struct {
		claims string
		want   Reason
	}{
		"exp missing":               {`"iat":1`, ReasonMalformed},
		"exp null":                  {`"exp":null`, ReasonMalformed},
		"exp as a string":           {`"exp":"1790001000"`, ReasonMalformed},
		"exp as a bool":             {`"exp":true`, ReasonMalformed},
		"exp negative":              {`"exp":-1`, ReasonMalformed},
		"exp negative zero":         {`"exp":-0`, ReasonMalformed},
		"exp 1e400":                 {`"exp":1e400`, ReasonMalformed},
		"exp that wraps int64":      {`"exp":18446744075499551616`, ReasonMalformed},
		"exp beyond 2^53":           {`"exp":9007199254740993`, ReasonMalformed},
		"exp as text of a date":     {`"exp":"2026-01-01T00:00:00Z"`, ReasonMalformed},
		"exp with an empty array":   {`"exp":[]`, ReasonMalformed},
		"exp twice":                 {`"exp":1,"exp":1790001000`, ReasonMalformed},
		"exp in another case":       {`"Exp":1790001000`, ReasonMalformed},
		"exp zero":                  {`"exp":0`, ReasonExpired},
		"exp as a float":            {`"exp":1790001000.5`, ReasonNone},
		"exp with an exponent":      {`"exp":1.790001e9`, ReasonNone},
		"exp in year 9999":          {`"exp":253402300799`, ReasonNone},
		"exp within the skew":       {`"exp":1789999941`, ReasonNone},
		"exp beyond the skew":       {`"exp":1789999940`, ReasonExpired},
		"nbf as a string":           {`"exp":1790001000,"nbf":"1"`, ReasonMalformed},
		"nbf null":                  {`"exp":1790001000,"nbf":null`, ReasonMalformed},
		"nbf in milliseconds":       {`"exp":1790001000,"nbf":1790000000000`, ReasonNotYetValid},
		"nbf beyond the skew":       {`"exp":1790001000,"nbf":1790000061`, ReasonNotYetValid},
		"iat as a string":           {`"exp":1790001000,"iat":"1"`, ReasonMalformed},
		"iat in the future":         {`"exp":1790001000,"iat":1790000061`, ReasonNotYetValid},
		"iat negative":              {`"exp":1790001000,"iat":-1`, ReasonMalformed},
		"exp hidden by an escape":   {`"exp":1,"\u0065\u0078\u0070":1790001000`, ReasonMalformed},
		"exp only in another claim": {`"x":{"exp":1790001000}`, ReasonMalformed},
	} {
		t.Run(name, func(t *testing.T) {
			if got := verdict(`{"iss":"i",`+c.claims+`}`, d); got != c.want {
				t.Errorf("%q, want %q", got, c.want)
			}
		})
	}
}

// CVE-2024-51744: a parse error must not come with claims that a caller might trust.
func attackErrors(t *testing.T) {
	for _, payload := range []string{`{"iss":"i","exp":99,"aud":5}`, `{"iss":"i","exp":99`, `{"iss":"i","exp":99,"a":1,"a":1}`, `{"iss":"i","exp":99}x`} {
		c, err := ParseClaims([]byte(payload))
		if err == nil || c != nil {
			t.Errorf("%s: %+v", payload, c)
		}
	}
}

func attackTruncated(t *testing.T) {
	whole := head + tail + `,"role":["clerk"]}`
	for n := range len(whole) {
		if c, err := ParseClaims([]byte(whole[:n])); err == nil || c != nil {
			t.Fatalf("%s is accepted", whole[:n])
		}
	}
	parsed(t, whole)
}
