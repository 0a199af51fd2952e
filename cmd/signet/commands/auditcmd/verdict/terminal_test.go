package verdict

import (
	"fmt"
	"os"
	"regexp"
	"strconv"
	"strings"
	"testing"

	"github.com/signet-kms/signet/client/wire"
)

func TestOnlyTerminalsGetTheNewWording(t *testing.T) {
	l := &Log{Verdict: Whole}
	l.Compared = &wire.AuditSeqs{From: 3, To: 88}

	if got := l.headline(formatterFor(new(strings.Builder))); got != "whole up to seq 88" {
		t.Errorf("in a pipe: %q", got)
	}
	if got := l.headline(terminalSprintf); got != "records 3 to 88 are intact" {
		t.Errorf("at a terminal: %q", got)
	}
}

func TestTerminalTextsMatchTheirOriginals(t *testing.T) {
	var source []byte
	for _, name := range []string{"print.go", "since.go", "../verify.go", "../../offline/audit_trees_unix.go"} {
		text, err := os.ReadFile(name)
		if err != nil {
			t.Fatal(err)
		}
		source = append(source, text...)
	}

	verb := regexp.MustCompile(`%[sd]`)
	for piped, terminal := range terminalText {
		if !strings.Contains(string(source), strconv.Quote(piped)) {
			t.Errorf("nothing prints %q", piped)
		}

		want := fmt.Sprint(verb.FindAllString(strings.Replace(piped, "%[2]d", "%d%d", 1), -1))
		if got := fmt.Sprint(verb.FindAllString(terminal, -1)); got != want {
			t.Errorf("%q has the verbs %s, want %s", terminal, got, want)
		}
	}
}
