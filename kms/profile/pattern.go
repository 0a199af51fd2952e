package profile

import (
	"errors"
	"fmt"
	"regexp"
	"regexp/syntax"
)

// Limits on a regular expression's length, in bytes, and on the size of its compiled program, in
// instructions. Matching time is proportional to program size times input length. Limiting the
// expression's length is not enough, because a short expression with repetition counts can compile
// to a large program.
const (
	maxPattern      = 1024
	maxPatternSteps = 2048
)

// pattern is a compiled regular expression from the claim rules of a JWT profile.
type pattern struct {
	*regexp.Regexp
	steps int
}

var (
	errPatternLong  = errors.New("must be a regular expression of at most 1024 bytes")
	errPatternSteps = fmt.Errorf("is too large a regular expression: use fewer repetitions, so that it compiles to at most %d steps", maxPatternSteps)
)

// compilePattern compiles an RE2 expression. Matching is unanchored and takes linear time.
func compilePattern(expr string) (*pattern, error) {
	if len(expr) > maxPattern {
		return nil, errPatternLong
	}
	parsed, err := syntax.Parse(expr, syntax.Perl)
	if err != nil {
		return nil, regexpError(err)
	}
	prog, err := syntax.Compile(parsed.Simplify())
	if err != nil {
		return nil, regexpError(err)
	}
	if len(prog.Inst) > maxPatternSteps {
		return nil, errPatternSteps
	}
	re, err := regexp.Compile(expr)
	if err != nil {
		return nil, regexpError(err)
	}
	return &pattern{re, len(prog.Inst)}, nil
}

// regexpError reports a syntax error without quoting the untrusted expression.
func regexpError(err error) error {
	var syntaxErr *syntax.Error
	if errors.As(err, &syntaxErr) {
		return fmt.Errorf("is not a valid RE2 regular expression: %s", syntaxErr.Code)
	}
	return errors.New("is not a valid RE2 regular expression")
}
